/**
 * Formats a guest's state and load for tables and chat messages. A `Tone` determines the colour of a value.
 *
 * Proxmox reports every guest that has a process as `running`, even if its start failed or it hangs on its storage. So
 * we don't colour a guest by that status, but by its condition: our own assessment (from `judgeGuest`) of whether it
 * works.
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

/** Translates a guest's status. Returns it unchanged if there is no translation. */
export function describeStatus(status: string, { guestStates }: Pick<Strings, 'guestStates'>): string {
  return Object.hasOwn(guestStates, status) ? guestStates[status as keyof typeof guestStates] : status
}

/** Describes a guest's state. Unlike the plain status, it mentions backups, failed starts and unavailable storage. */
export function describeCondition(guest: ConditionFacts, strings: Strings): string {
  const condition = judgeGuest(guest)
  if (condition === 'in-backup')
    return interpolate(strings.ha.outlook.inBackup, { state: describePower(guest, strings) })
  if (condition === 'start-failed') return strings.ha.outlook.startFailed
  if (condition === 'storage-unavailable') return strings.ha.outlook.storageUnavailable
  return condition === 'starting' ? strings.guestStates.prelaunch : describePower(guest, strings)
}

/** Translates the guest's status, but says "stopped" for a VM whose process was only started to back it up. */
const describePower = (guest: ConditionFacts, strings: Strings): string =>
  describeStatus(isSwitchedOff(guest) ? 'stopped' : guest.status, strings)

export function guestStateCell(guest: ConditionFacts & Pick<Guest, 'template'>, strings: Strings): Cell {
  if (guest.template) return { text: strings.guestStates.template, tone: 'off' }

  return { text: describeCondition(guest, strings), tone: conditionTones[judgeGuest(guest)] }
}

export function haTone(state: string): Tone {
  if (state === 'started') return 'good'
  if (['stopped', 'disabled', 'ignored'].includes(state)) return 'off'
  if (['error', 'fence', 'recovery', 'not found'].includes(state)) return 'bad'
  // `ignored` above is a setting of one guest, whereas `ignore` means that HA is disarmed for the whole cluster.
  if (['freeze', 'ignore'].includes(state)) return 'warning'
  return isFamiliarHaState(state) ? 'busy' : 'unknown'
}

/** Returns a working guest's CPU and memory use. It is `unknown` for the first few seconds, until statistics arrive. */
export function describeLoad(guest: Guest): { cpuPercent: number; memory: Cell } | 'unknown' {
  const { cpu, memory, maxMemory } = guest
  if (!isWorking(guest)) return 'unknown'
  if (cpu === undefined || !memory || maxMemory === 0) return 'unknown'

  // `cpu` is a fraction from 0 to 1.
  return { cpuPercent: percentOf(cpu, 1), memory: usageCell(memory, maxMemory) }
}

/** Builds a cell with the guest's memory size, and for a running guest also how much of it is in use. */
export function guestMemoryCell(guest: Guest): Cell {
  const load = describeLoad(guest)
  if (load !== 'unknown') return load.memory

  // Proxmox reports a size of 0 for a guest that was created seconds ago.
  return { text: guest.maxMemory === 0 ? '' : formatSize(guest.maxMemory) }
}
