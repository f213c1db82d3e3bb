/**
 * Simulates the state of the operating system inside a running guest. Proxmox can't see this state, and reports the
 * guest as `running` in all of them. It shows only through the guest's agent, its services and its screen.
 *
 * To simulate a VM that has nothing to boot from, give it the tag `no-boot`. A backup keeps the tag, so a VM that is
 * restored from it doesn't boot either.
 */
import { bootTimeOf, type GuestProcess } from './guests.ts'

export type SystemState = 'booting' | 'no-boot-device' | 'panic' | 'up'

/**
 * Returns the state of the guest's operating system at the time `now`.
 *
 * @param bootSeconds How long after boot the component of interest, such as the guest agent, is up.
 */
export function getSystemState(process: GuestProcess, now: number, bootSeconds: number): SystemState {
  if (process.trouble === 'panic') return 'panic'

  const tags = String(process.keys.tags ?? '').split(/[;, ]/)
  if (tags.includes('no-boot')) return 'no-boot-device'
  return now >= bootTimeOf(process) + bootSeconds ? 'up' : 'booting'
}

/** Restarts the operating system within the same process, as after a reset or a reboot from inside the guest. */
export function bootAgain(process: GuestProcess, now: number): void {
  process.bootedAt = now
  process.trouble = undefined
  process.screenFault = undefined
  process.enterCount = undefined
}
