import type { DrillKind } from '../../../cluster/ha/prediction/impact.ts'
import type { Words } from '../../../core/ports.ts'
import { formatDay } from '../../../core/time.ts'
import { nameFaultTarget } from '../order.ts'
import type { DrillGuest, DrillReport } from './report.ts'
import { formatDowntime, longestDown, type ReportReader, reportHeading } from './report-card.ts'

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

export const drillPicture = (report: DrillReport, words: Words): Picture => ({
  kind: 'bands',
  bands: drillBands(report, words),
})

/** The timeline of a drill: the node, or the storage that it lost, above its guests. */
export function drillBands(report: DrillReport, words: Words): Bands {
  const { startedAt, endedAt, lostAt, backAt, guests, kind, storage } = report
  const target = nameFaultTarget(report)
  const toMs = (at: number) => Math.max(0, Math.round((at - startedAt) * 1000))
  const end = toMs(endedAt)
  const lost = lostAt === undefined ? end : toMs(lostAt)
  const back = Math.max(lost, backAt === undefined ? end : toMs(backAt))
  const isSudden = kind === 'power' || kind === 'network' || kind === 'storage'
  const [off, on] = storage === undefined ? ['offline', 'online'] : ['inactive', 'active']
  return {
    title: reportHeading('timeline', report, words),
    ...words.ha.drill.picture,
    to: end,
    rows: [
      { name: target, spans: spansOf([0, lost, back, end], [isSudden ? 'up' : 'leaving', 'down', 'up']) },
      ...guests.map((guest) =>
        guest.predicted.outcome === 'stalls' ? hangingRow(guest, [0, lost, back, end]) : guestRow(guest, toMs, end),
      ),
    ],
    marks: [
      ...(lostAt === undefined ? [] : [{ at: lost, label: `${target} ${off}` }]),
      ...(backAt === undefined ? [] : [{ at: back, label: `${target} ${on}` }]),
    ],
  }
}

/** The states between consecutive times, without empty spans. */
const spansOf = (times: readonly number[], states: readonly BandState[]): BandRow['spans'] =>
  states.map((state, i) => ({ from: times[i]!, to: times[i + 1]!, state })).filter(({ from, to }) => to > from)

function guestRow({ name, sid, downAt, upAt, downSeconds }: DrillGuest, toMs: (at: number) => number, end: number) {
  const note = downSeconds === undefined ? {} : { note: formatDowntime(downSeconds) }
  const row = { name: `${name} (${sid})`, ...note }
  if (downAt === undefined) return { ...row, spans: spansOf([0, end], ['up']) }
  const times = [0, toMs(downAt), upAt === undefined ? end : toMs(upAt), end]
  return { ...row, spans: spansOf(times, ['up', 'down', 'up']) }
}

/** A probe says for how long a guest hung, but not when: it is drawn as long as its storage was lost. */
function hangingRow({ name, sid, probeSeconds, verdict }: DrillGuest, times: readonly number[]): BandRow {
  const state = probeSeconds === undefined ? 'unknown' : verdict === 'went-on' ? 'up' : 'down'
  const note = probeSeconds === undefined ? {} : { note: formatDowntime(probeSeconds) }
  return { name: `${name} (${sid})`, ...note, spans: spansOf(times, ['up', state, 'up']) }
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

/** The longest downtime of each of the last drills, oldest first. Undefined: no drill has measured one. */
export function drillTrend(reports: readonly DrillReport[], { words, language, tz }: ReportReader): Trend | undefined {
  const { title, axis } = words.ha.drill.trend
  const bars = reports.toReversed().flatMap((report) => {
    const longest = longestDown(report)
    if (!longest) return []
    const day = formatDay(report.startedAt * 1000, { language, tz })
    const label = `${day}\n${report.node}\n${words.ha.impact.kinds[report.kind as DrillKind]}`
    return [{ label, seconds: longest.downSeconds, ok: report.verdict === 'passed' }]
  })
  if (bars.length === 0) return undefined
  return { title, axis, bars: bars.slice(-maxBars) }
}

/** The trend in words. */
export const describeTrend = ({ bars }: Trend): string =>
  bars.map(({ label, seconds }) => `${label.replaceAll('\n', ' ')}: ${seconds} s`).join('; ')
