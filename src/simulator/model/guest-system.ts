/**
 * The operating system inside a running guest. Proxmox cannot see it, and calls the guest `running` in every state here.
 *
 * It shows only in the guest's agent, its services and its screen. A VM with the tag `no-boot` has nothing to boot
 * from. A backup keeps the tag, so the copy that is restored from it does not boot either.
 */
import { bootTimeOf, type GuestProcess } from './guests.ts'

export type SystemState = 'booting' | 'no-boot-device' | 'panic' | 'up'

/** @param bootSeconds how long the part that is asked about takes to start, such as the agent */
export function getSystemState(process: GuestProcess, now: number, bootSeconds: number): SystemState {
  if (process.trouble === 'panic') return 'panic'

  const tags = String(process.keys.tags ?? '').split(/[;, ]/)
  if (tags.includes('no-boot')) return 'no-boot-device'
  return now >= bootTimeOf(process) + bootSeconds ? 'up' : 'booting'
}

/** After a reset, or a reboot from inside, the same process boots again. */
export function bootAgain(process: GuestProcess, now: number): void {
  process.bootedAt = now
  process.trouble = undefined
  process.screenFault = undefined
  process.enterCount = undefined
}
