/**
 * Decides what the screen of a running simulated VM shows, and how the VM reacts to keys. The texts are made up.
 *
 * The picture follows the state of the VM's operating system (see `model/guest-system.ts`). Once booted, a VM shows a
 * login prompt, or an installer if it has an ISO image and nothing on its disks. Pressing Enter shows a new prompt or
 * the installer's next page.
 */
import { MIB } from '../base/sizes.ts'
import { isCdrom, isDisk, isVolume, listDrives } from '../model/drives.ts'
import { bootAgain, getSystemState, type SystemState } from '../model/guest-system.ts'
import type { GuestProcess } from '../model/guests.ts'
import type { NodeContext } from '../model/model.ts'
import { COLORS, DESKTOP_SIZE, drawConsole, drawDesktop, type Picture, type Size, TEXT_SIZE } from './pictures.ts'

const BOOT_SECONDS = 8
const HUGE_SIZE: Size = { width: 16_384, height: 16_384 }
const SERIAL_TERMINAL_SIZE: Size = { width: 744, height: 400 }

const FIRMWARE_LINES = ['Firmware of a simulated VM', '']

const LINES_BY_STATE: Record<Exclude<SystemState, 'up'>, string[]> = {
  booting: [...FIRMWARE_LINES, 'Booting...', 'Loading the kernel...', 'Starting services...'],
  'no-boot-device': [
    ...FIRMWARE_LINES,
    'Booting from Hard Disk...',
    'Boot failed: not a bootable disk',
    '',
    'No bootable device.',
  ],
  panic: [
    'BUG: kernel NULL pointer dereference, address: 00000008',
    'Oops: 0002 [#1] SMP',
    'CPU: 0 PID: 0 Comm: swapper/0',
    'Call Trace:',
    ' <IRQ>',
    '  handle_irq_event+0x38/0x80',
    '  common_interrupt+0x42/0xa0',
    ' </IRQ>',
    '',
    'Kernel panic - not syncing: Fatal exception in interrupt',
    '---[ end Kernel panic ]---',
  ],
}

const INSTALLER_PAGES = [
  ['Select a language', '', '> English', '  Spanish'],
  ['Select a keyboard', '', '> American English', '  Spanish'],
  ['Select a disk', '', '> Use the entire disk', '  Partition it yourself'],
  ['This VM is simulated, so nothing is installed.', '', '> Start again'],
]

export function measureScreen({ screenFault }: GuestProcess): Size {
  if (screenFault === 'huge') return HUGE_SIZE
  return screenFault === 'desktop' ? DESKTOP_SIZE : TEXT_SIZE
}

/** Draws the VM's current screen. Returns `undefined` if a fault prevents the console from sending pixels. */
export function drawScreen(place: NodeContext, process: GuestProcess): Picture | undefined {
  const { screenFault, enterCount = 0 } = process
  if (screenFault === 'stalled' || screenFault === 'huge') return undefined

  const state = getSystemState(process, process.pausedAt ?? place.sim.clock.now(), BOOT_SECONDS)
  if (state !== 'up') return drawConsole(LINES_BY_STATE[state])
  if (screenFault === 'asleep') return drawConsole([])

  const name = String(process.keys.name ?? `vm${process.vmid}`)
  if (screenFault === 'desktop') return drawDesktop(name, listLoginLines(name, enterCount))

  const image = findBootImage(place, process)
  if (image === undefined) return drawConsole(listLoginLines(name, enterCount))

  const page = INSTALLER_PAGES[enterCount % INSTALLER_PAGES.length]!
  const lines = ['', `Installer of ${image}`, '', '', ...page, '', '', 'Press Enter to continue.']
  return drawConsole(lines.map(indent), COLORS.blue)
}

const indent = (line: string): string => `  ${line}`

function listLoginLines(name: string, enterCount: number): string[] {
  const prompt = `${name} login:`
  const oldPrompts = Array.from({ length: enterCount }, () => prompt)
  return [`Simulated Linux ${name} tty1`, '', ...oldPrompts, `${prompt} _`]
}

/**
 * Returns the file name of the ISO image that the VM boots from, or `undefined` if it has none or a disk has a system.
 */
function findBootImage({ sim, node }: NodeContext, { keys, vmid }: GuestProcess): string | undefined {
  const drives = listDrives(keys).map(({ drive }) => drive)
  const image = drives.find((drive) => isCdrom(drive) && isVolume(drive) && !isDisk(drive))
  if (!image) return undefined

  const volumes = [...node.local.values(), ...sim.shared.values()].flatMap((backing) => backing.volumes)
  const disks = volumes.filter((volume) => volume.vmid === vmid && volume.content === 'images')
  // Assume a system on a linked clone, or on a disk with over 1 MiB used. Even an empty qcow2 file has some metadata.
  const hasSystem = disks.some(({ parent, used = 0 }) => parent !== undefined || used > MIB)
  return hasSystem ? undefined : image.file.split('/').at(-1)
}

/** Draws the serial terminal. Each viewer gets a new terminal, which is still empty in its first picture. */
export const drawSerialTerminal = (): Picture => drawConsole(['_'], COLORS.black, SERIAL_TERMINAL_SIZE)

export function pressKey(process: GuestProcess, key: string, now: number): void {
  const state = getSystemState(process, now, BOOT_SECONDS)
  if (state === 'panic') return

  if (process.screenFault === 'asleep') process.screenFault = undefined
  if (key === 'ctrl-alt-delete') bootAgain(process, now)
  if (key === 'ret' && state === 'up') process.enterCount = (process.enterCount ?? 0) + 1
}
