/**
 * Converts the reports of drills (node failures caused on purpose) into the data for two charts: the timeline of one
 * drill, and the trend across several.
 *
 * This file decides what is shown, independently of the chart library, and `../picture/options.ts` lays it out. Reports
 * have times in seconds on Proxmox's clock, which we convert to milliseconds since the start of the drill.
 */
import type { DrillKind } from '../../../cluster/ha/prediction/impact.ts'
import { interpolate } from '../../../core/language.ts'
import type { Strings } from '../../../core/ports.ts'
import { formatDay } from '../../../core/time.ts'
import { nameFaultTarget } from '../order.ts'
import type { DrillGuest, DrillReport } from './report.ts'
import { findSlowestGuest, formatDowntime, type ReportContext, reportHeading } from './report-card.ts'

export type Picture = { kind: 'bands'; bands: Bands } | { kind: 'trend'; trend: Trend }

/** A timeline with a row of coloured bands for the node and for each guest. Times are milliseconds since its start. */
export interface Bands {
  title: string
  /** The end of the timeline. */
  to: number
  rows: BandRow[]
  /** Labelled vertical lines, such as the moment when the node went offline. */
  marks: { at: number; label: string }[]
  legend: Record<BandState, string>
  /** The label of the time axis. */
  axis: string
}

export interface BandRow {
  name: string
  /** A text at the end of the row, such as the downtime. */
  note?: string
  spans: { from: number; to: number; state: BandState }[]
}

export type BandState = 'up' | 'leaving' | 'down' | 'unknown'

/** A bar chart with one bar for each drill. */
export interface Trend {
  title: string
  axis: string
  /** A `label` may have several lines. `ok` means that the drill passed. */
  bars: { label: string; seconds: number; ok: boolean }[]
}

export const drillPicture = (report: DrillReport, strings: Strings): Picture => ({
  kind: 'bands',
  bands: drillBands(report, strings),
})

/** Builds the timeline of a drill. The first row is the node, or the storage that it lost, followed by its guests. */
export function drillBands(report: DrillReport, strings: Strings): Bands {
  const { startedAt, endedAt, lostAt, backAt, guests, kind, storage } = report
  const target = nameFaultTarget(report)

  const toMs = (at: number) => Math.max(0, Math.round((at - startedAt) * 1000))
  const endMs = toMs(endedAt)
  const lostMs = lostAt === undefined ? endMs : toMs(lostAt)
  const backMs = Math.max(lostMs, backAt === undefined ? endMs : toMs(backAt))
  // The node's row has three bands: until the loss, until its return, and the rest. A missing time counts as the end.
  const faultTimes = [0, lostMs, backMs, endMs]

  const isSudden = kind === 'power' || kind === 'network' || kind === 'storage'
  const stateBeforeLoss = isSudden ? 'up' : 'leaving'
  const rows: BandRow[] = [{ name: target, spans: buildSpans(faultTimes, [stateBeforeLoss, 'down', 'up']) }]
  const shownGuests = selectGuests(guests)
  for (const guest of shownGuests) {
    const isHanging = guest.predicted.outcome === 'stalls'
    rows.push(isHanging ? buildHangingRow(guest, faultTimes) : buildGuestRow(guest, toMs, endMs))
  }

  const { axis, legend, storageStates, longest } = strings.ha.drill.picture
  const { offline, online } = storage === undefined ? strings.nodeStates : storageStates
  const marks: Bands['marks'] = []
  if (lostAt !== undefined) marks.push({ at: lostMs, label: `${target} ${offline}` })
  if (backAt !== undefined) marks.push({ at: backMs, label: `${target} ${online}` })

  const titleLines = [reportHeading('timeline', report, strings)]
  if (shownGuests !== guests) titleLines.push(interpolate(longest, { shown: maxGuestRows, count: guests.length }))
  return { title: titleLines.join('\n'), axis, legend, to: endMs, rows, marks }
}

/** More rows would push the card's buttons off a phone's screen. The report's table has every guest. */
const maxGuestRows = 5

/** Returns all guests if they fit, and otherwise those that were down longest. One that never came back is first. */
function selectGuests(guests: readonly DrillGuest[]): readonly DrillGuest[] {
  if (guests.length <= maxGuestRows) return guests

  const getDowntime = ({ downAt, upAt, downSeconds, probeSeconds }: DrillGuest): number => {
    const isStillDown = downAt !== undefined && upAt === undefined
    return isStillDown ? Number.MAX_SAFE_INTEGER : (downSeconds ?? probeSeconds ?? 0)
  }
  return guests.toSorted((a, b) => getDowntime(b) - getDowntime(a)).slice(0, maxGuestRows)
}

/** Builds the spans in which `states[i]` lasts from `times[i]` to `times[i + 1]`. Omits empty spans. */
function buildSpans(times: readonly number[], states: readonly BandState[]): BandRow['spans'] {
  const spans = states.map((state, i) => ({ from: times[i]!, to: times[i + 1]!, state }))
  return spans.filter(({ from, to }) => to > from)
}

function buildGuestRow(guest: DrillGuest, toMs: (at: number) => number, endMs: number): BandRow {
  const { downAt, upAt, downSeconds } = guest
  if (downAt === undefined) return buildRow(guest, buildSpans([0, endMs], ['up']), downSeconds)

  const upMs = upAt === undefined ? endMs : toMs(upAt)
  const spans = buildSpans([0, toMs(downAt), upMs, endMs], ['up', 'down', 'up'])
  return buildRow(guest, spans, downSeconds)
}

/** Draws a hang for as long as the storage was gone, because a probe only records how long a guest hung, not when. */
function buildHangingRow(guest: DrillGuest, faultTimes: readonly number[]): BandRow {
  const spans = buildSpans(faultTimes, ['up', stateWithoutStorage(guest), 'up'])
  return buildRow(guest, spans, guest.probeSeconds)
}

function stateWithoutStorage({ probeSeconds, verdict }: DrillGuest): BandState {
  if (probeSeconds === undefined) return 'unknown'
  return verdict === 'went-on' ? 'up' : 'down'
}

function buildRow({ name }: DrillGuest, spans: BandRow['spans'], downSeconds: number | undefined): BandRow {
  const row: BandRow = { name, spans }
  if (downSeconds !== undefined) row.note = formatDowntime(downSeconds)
  return row
}

/** Returns the picture's alt text, which lists each guest and its downtime. */
export const describePicture = ({ guests }: DrillReport): string =>
  guests
    .map(({ name, downSeconds, probeSeconds }) => {
      const seconds = downSeconds ?? probeSeconds
      return `${name}: ${seconds === undefined ? '–' : formatDowntime(seconds)}`
    })
    .join('; ')

/** More bars than this would be unreadable on a phone. */
const maxBars = 6

/**
 * Builds a chart of the longest downtime in each of the latest drills, oldest first. Returns `undefined` if no drill
 * has measured a downtime. `reports` must be sorted newest first.
 */
export function drillTrend(
  reports: readonly DrillReport[],
  { strings, language, tz }: ReportContext,
): Trend | undefined {
  const { title, axis } = strings.ha.drill.trend
  const bars = reports.toReversed().flatMap((report) => {
    const longest = findSlowestGuest(report)
    if (!longest) return []

    const day = formatDay(report.startedAt * 1000, { language, tz })
    const label = `${day}\n${report.node}\n${strings.ha.impact.kinds[report.kind as DrillKind]}`
    return [{ label, seconds: longest.downSeconds, ok: report.verdict === 'passed' }]
  })

  if (bars.length === 0) return undefined
  return { title, axis, bars: bars.slice(-maxBars) }
}

export const describeTrend = ({ bars }: Trend): string =>
  bars.map(({ label, seconds }) => `${label.replaceAll('\n', ' ')}: ${seconds} s`).join('; ')
