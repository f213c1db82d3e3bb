/** What the screen of a running VM shows, and how its system reacts to keys. */
import { bootAgain, getSystemState } from '../model/guest-system.ts'
import type { GuestProcess } from '../model/guests.ts'
import { fillPicture, type Picture } from './pictures.ts'

const BOOT_SECONDS = 8
const COLORS = { booting: 0x202020, 'no-boot-device': 0x404040, panic: 0x800000, up: 0x000080 }

export const measureScreen = (_process: GuestProcess) => ({ width: 720, height: 400 })

export const drawScreen = (process: GuestProcess, now: number): Picture | undefined =>
  fillPicture(720, 400, COLORS[getSystemState(process, now, BOOT_SECONDS)])

export const drawSerialTerminal = (): Picture => fillPicture(744, 400, 0)

export function pressKey(process: GuestProcess, key: string, now: number): void {
  if (key === 'ctrl-alt-delete' && process.trouble !== 'panic') bootAgain(process, now)
}
