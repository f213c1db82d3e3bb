/** Builders for the table cells and fields that many cards share: resource usage, colored states and times. */

import type { Locale } from '../language.ts'
import type { Field, Tone } from '../message.ts'
import type { Cell } from '../table.ts'
import { formatDay, type TimestampStyle, timestampMarkup } from '../time.ts'
import { formatSize } from '../values/args.ts'
import type { JobView } from '../worker.ts'

/** The usage, in percent, at which a storage is reported as nearly full. */
export const nearlyFullPercent = 85

/**
 * Returns `used` as a percentage of `total`, which must be above 0. The result is capped at 100, because a VM can
 * report using more memory than it has.
 */
export const percentOf = (used: number, total: number): number => Math.min(100, Math.round((used / total) * 100))

/** Returns a cell such as `3 GiB / 16 GiB` with a usage bar. Users see a repeated unit only once: `3 / 16 GiB`. */
export function usageCell(usedBytes: number, totalBytes: number): Cell {
  const text = `${formatSize(usedBytes)} / ${formatSize(totalBytes)}`
  const short = text.replace(/^(\S+) (\S+) \/ (\S+) \2$/, '$1 / $3 $2')
  return { text, short, percent: percentOf(usedBytes, totalBytes) }
}

export const cellToField = (name: string, { text, ...mark }: Cell): Field => ({ name, value: text, ...mark })

export const asDetail = (field: Field): Field => ({ ...field, weight: 'detail' })

/** The color for each result of a check. */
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

/** Returns a time cell for each row of a table. Users only see the date when it differs from the previous row's. */
export function timeCells(timesMs: readonly number[], reader: Locale, style: TimestampStyle = 'minute'): Cell[] {
  const days = timesMs.map((ms) => formatDay(ms, reader))
  return timesMs.map((ms, index) => {
    const cell: Cell = { text: timestampMarkup(ms, reader, style) }
    if (days[index] === days[index - 1]) cell.short = timestampMarkup(ms, reader, 'time')
    return cell
  })
}
