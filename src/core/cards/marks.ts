/** Table cells and fields that many cards show in the same way: usage, states and times. */

import type { Locale } from '../language.ts'
import type { Field, Tone } from '../message.ts'
import type { Cell } from '../table.ts'
import { formatDay, type TimestampStyle, timestampMarkup } from '../time.ts'
import { formatSize } from '../values/args.ts'
import type { JobView } from '../worker.ts'

/** From this percent of usage on, a storage is called nearly full. */
export const nearlyFullPercent = 85

/** `total` must be above 0. A VM can report more memory than it has, so the result is at most 100. */
export const percentOf = (used: number, total: number): number => Math.min(100, Math.round((used / total) * 100))

/** `3 GiB / 16 GiB`, with a bar. People see a unit only once: `3 / 16 GiB`. */
export function usageCell(usedBytes: number, totalBytes: number): Cell {
  const text = `${formatSize(usedBytes)} / ${formatSize(totalBytes)}`
  const short = text.replace(/^(\S+) (\S+) \/ (\S+) \2$/, '$1 / $3 $2')
  return { text, short, percent: percentOf(usedBytes, totalBytes) }
}

export const cellToField = (name: string, { text, ...mark }: Cell): Field => ({ name, value: text, ...mark })

export const asDetail = (field: Field): Field => ({ ...field, weight: 'detail' })

/** For the results of checks. */
export const verdictTones = { pass: 'good', warn: 'warning', fail: 'bad', unknown: 'unknown' } as const

export const jobTones: Record<JobView['state'], Tone> = {
  queued: 'busy',
  'waiting-for-lock': 'busy',
  running: 'busy',
  retrying: 'busy',
  ok: 'good',
  warning: 'warning',
  failed: 'bad',
  cancelled: 'off',
}

/** The times of a table's rows, in their order. People see the date only in the first row of each day. */
export function timeCells(timesMs: readonly number[], reader: Locale, style: TimestampStyle = 'minute'): Cell[] {
  const days = timesMs.map((ms) => formatDay(ms, reader))
  return timesMs.map((ms, index) => {
    const cell: Cell = { text: timestampMarkup(ms, reader, style) }
    if (days[index] === days[index - 1]) cell.short = timestampMarkup(ms, reader, 'time')
    return cell
  })
}
