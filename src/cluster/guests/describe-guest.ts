/**
 * Describes the state and the load of a guest for tables and cards. A tone is the colour of a value.
 *
 * Proxmox calls every guest with a process `running`, even one whose start has failed or that hangs on its storage. So
 * the colour follows the guest's "condition", our own verdict on whether it works, and not that status.
 */
import { percentOf, usageCell } from '../../core/cards/marks.ts'
import {
  type ConditionFacts,
  type GuestCondition,
  isSwitchedOff,
  isWorking,
  judgeGuest,
} from '../../core/evidence/guest-condition.ts'
import { isFamiliarHaState } from '../../core/evidence/ha-protection.ts'
import { interpolate } from '../../core/language.ts'
import type { Tone } from '../../core/message.ts'
import type { Strings } from '../../core/ports.ts'
import type { Cell } from '../../core/table.ts'
import { formatSize } from '../../core/values/args.ts'
import type { Guest } from '../../proxmox/port.ts'

const conditionTones: Record<GuestCondition, Tone> = {
  works: 'good',
  stopped: 'off',
  paused: 'warning',
  frozen: 'bad',
  halted: 'bad',
  starting: 'busy',
  busy: 'busy',
  'in-backup': 'busy',
  'start-failed': 'bad',
  'storage-unavailable': 'bad',
  unfamiliar: 'unknown',
  unknown: 'unknown',
}

/** Translates the status of a guest. A word without a translation is shown as Proxmox has sent it. */
export function describeStatus(status: string, { guestStates }: Pick<Strings, 'guestStates'>): string {
  return Object.hasOwn(guestStates, status) ? guestStates[status as keyof typeof guestStates] : status
}

/** Like its status, but a process whose start has not succeeded is not called running. */
export function describeCondition(guest: ConditionFacts, strings: Strings): string {
  const condition = judgeGuest(guest)
  if (condition === 'in-backup')
    return interpolate(strings.ha.outlook.inBackup, { state: describePower(guest, strings) })
  if (condition === 'start-failed') return strings.ha.outlook.startFailed
  if (condition === 'storage-unavailable') return strings.ha.outlook.storageUnavailable
  return condition === 'starting' ? strings.guestStates.prelaunch : describePower(guest, strings)
}

export const describePower = (guest: ConditionFacts, strings: Strings): string =>
  describeStatus(isSwitchedOff(guest) ? 'stopped' : guest.status, strings)

export function guestStateCell(guest: ConditionFacts & Pick<Guest, 'template'>, strings: Strings): Cell {
  if (guest.template) return { text: strings.guestStates.template, tone: 'off' }

  const condition = judgeGuest(guest)
  const cell = { text: describeCondition(guest, strings), tone: conditionTones[condition] }
  // Programs compare the text with the plain state.
  return condition === 'in-backup' ? { ...cell, text: describePower(guest, strings), short: cell.text } : cell
}

export function haTone(state: string): Tone {
  if (state === 'started') return 'good'
  if (['stopped', 'disabled', 'ignored'].includes(state)) return 'off'
  if (['error', 'fence', 'recovery', 'not found'].includes(state)) return 'bad'
  if (['freeze', 'ignore'].includes(state)) return 'warning'
  return isFamiliarHaState(state) ? 'busy' : 'unknown'
}

/** What a running guest uses now. Unknown in its first seconds, until the cluster has its statistics. */
export function describeLoad(guest: Guest): { cpuPercent: number; memory: Cell } | 'unknown' {
  const { cpu, memory, maxMemory } = guest
  if (!isWorking(guest)) return 'unknown'
  if (cpu === undefined || !memory || maxMemory === 0) return 'unknown'

  return { cpuPercent: percentOf(cpu, 1), memory: usageCell(memory, maxMemory) }
}

/** The size of the memory. People also see how much of it a running guest uses. */
export function guestMemoryCell(guest: Guest): Cell {
  // Proxmox has no sizes yet for a guest that was created seconds ago.
  const text = guest.maxMemory === 0 ? '' : formatSize(guest.maxMemory)
  const load = describeLoad(guest)
  return load === 'unknown' ? { text } : { ...load.memory, text }
}
