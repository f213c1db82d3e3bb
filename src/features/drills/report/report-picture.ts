/**
 * Turns reports of drills into the data of two charts: the timeline of one drill, and the trend of several.
 *
 * This file decides what is shown, independently of the chart library; ../picture/options.ts lays it out. Reports have
 * times in seconds on Proxmox's clock, which become milliseconds since the start of the drill.
 */
import type { DrillKind } from '../../../cluster/ha/prediction/impact.ts'
import type { Strings } from '../../../core/ports.ts'
import { formatDay } from '../../../core/time.ts'
import { nameFaultTarget } from '../order.ts'
import type { DrillGuest, DrillReport } from './report.ts'
import { findSlowestGuest, formatDowntime, type ReportContext, reportHeading } from './report-card.ts'

export type Picture = { kind: 'bands'; bands: Bands } | { kind: 'trend'; trend: Trend }

/** A timeline: one row for each node and guest, coloured by its state. Times are milliseconds since its start. */
export interface Bands {
  title: string
  to: number
  rows: BandRow[]
  /** Vertical lines. */
  marks: { at: number; label: string }[]
  legend: Record<BandState, string>
  /** The label of the time axis. */
  axis: string
}

export interface BandRow {
  name: string
  /** At the end of the row, such as the downtime. */
  note?: string
  spans: { from: number; to: number; state: BandState }[]
}

export type BandState = 'up' | 'leaving' | 'down' | 'unknown'

/** One bar for each drill. */
export interface Trend {
  title: string
  axis: string
  /** A label may have several lines. */
  bars: { label: string; seconds: number; ok: boolean }[]
}

export const drillPicture = (report: DrillReport, strings: Strings): Picture => ({
  kind: 'bands',
  bands: drillBands(report, strings),
})

/** The timeline of a drill: the node, or the storage that it lost, above its guests. */
export function drillBands(report: DrillReport, strings: Strings): Bands {
  const { startedAt, endedAt, lostAt, backAt, guests, kind, storage } = report
  const target = nameFaultTarget(report)

  const toMs = (at: number) => Math.max(0, Math.round((at - startedAt) * 1000))
  const endMs = toMs(endedAt)
  const lostMs = lostAt === undefined ? endMs : toMs(lostAt)
  const backMs = Math.max(lostMs, backAt === undefined ? endMs : toMs(backAt))
  const faultTimes = [0, lostMs, backMs, endMs]

  const isSudden = kind === 'power' || kind === 'network' || kind === 'storage'
  const stateBeforeLoss = isSudden ? 'up' : 'leaving'
  const rows: BandRow[] = [{ name: target, spans: buildSpans(faultTimes, [stateBeforeLoss, 'down', 'up']) }]
  for (const guest of guests) {
    const isHanging = guest.predicted.outcome === 'stalls'
    rows.push(isHanging ? buildHangingRow(guest, faultTimes) : buildGuestRow(guest, toMs, endMs))
  }

  const { axis, legend, storageStates } = strings.ha.drill.picture
  const { offline, online } = storage === undefined ? strings.nodeStates : storageStates
  const marks: Bands['marks'] = []
  if (lostAt !== undefined) marks.push({ at: lostMs, label: `${target} ${offline}` })
  if (backAt !== undefined) marks.push({ at: backMs, label: `${target} ${online}` })

  return { title: reportHeading('timeline', report, strings), axis, legend, to: endMs, rows, marks }
}

/** Each state lasts from one time to the next. Empty spans are left out. */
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

/** A probe says for how long a guest hung, but not when: it is drawn as long as its storage was lost. */
function buildHangingRow(guest: DrillGuest, faultTimes: readonly number[]): BandRow {
  const spans = buildSpans(faultTimes, ['up', stateWithoutStorage(guest), 'up'])
  return buildRow(guest, spans, guest.probeSeconds)
}

function stateWithoutStorage({ probeSeconds, verdict }: DrillGuest): BandState {
  if (probeSeconds === undefined) return 'unknown'
  return verdict === 'went-on' ? 'up' : 'down'
}

function buildRow({ name, sid }: DrillGuest, spans: BandRow['spans'], downSeconds: number | undefined): BandRow {
  const row: BandRow = { name: `${name} (${sid})`, spans }
  if (downSeconds !== undefined) row.note = formatDowntime(downSeconds)
  return row
}

/** The picture in words, for people who cannot see it: each guest and its downtime. */
export const describePicture = ({ guests }: DrillReport): string =>
  guests
    .map(({ name, downSeconds, probeSeconds }) => {
      const seconds = downSeconds ?? probeSeconds
      return `${name}: ${seconds === undefined ? '–' : formatDowntime(seconds)}`
    })
    .join('; ')

/** More bars could not be read on a phone. */
const maxBars = 8

/** The longest downtime of each of the last drills, oldest first. There is no trend until a drill has measured one. */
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
