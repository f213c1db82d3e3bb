import { formatSize } from '../../core/args.ts'
import { percentOf, usageCell } from '../../core/cards/marks.ts'
import type { Tone } from '../../core/message.ts'
import type { Words } from '../../core/ports.ts'
import type { Cell } from '../../core/table.ts'
import type { Guest } from '../../proxmox/port.ts'

const statusTones: Record<Guest['status'], Tone> = {
  running: 'good',
  stopped: 'off',
  paused: 'warning',
  suspended: 'warning',
  prelaunch: 'busy',
  unknown: 'unknown',
}

export function guestStateCell({ status, template }: Pick<Guest, 'status' | 'template'>, { guestStates }: Words): Cell {
  if (template) return { text: guestStates.template, tone: 'off' }
  return { text: guestStates[status], tone: statusTones[status] }
}

/** For the state of a guest in HA, in Proxmox's own word. */
export function haTone(state: string): Tone {
  if (state === 'started') return 'good'
  if (['stopped', 'disabled', 'ignored'].includes(state)) return 'off'
  if (['error', 'fence', 'recovery', 'not found'].includes(state)) return 'bad'
  if (['freeze', 'ignore'].includes(state)) return 'warning'
  return 'busy'
}

/** What a running guest uses now. Unknown in its first seconds, until the cluster has its statistics. */
export function describeLoad({
  status,
  cpu,
  memory,
  maxMemory,
}: Guest): { cpuPercent: number; memory: Cell } | 'unknown' {
  if (status !== 'running' || cpu === undefined || !memory || maxMemory === 0) return 'unknown'
  return { cpuPercent: percentOf(cpu, 1), memory: usageCell(memory, maxMemory) }
}

/** The size of the memory. People also see how much of it a running guest uses. */
export function guestMemoryCell(guest: Guest): Cell {
  // Proxmox has no sizes yet for a guest that was created seconds ago.
  const text = guest.maxMemory === 0 ? '' : formatSize(guest.maxMemory)
  const load = describeLoad(guest)
  return load === 'unknown' ? { text } : { ...load.memory, text }
}
