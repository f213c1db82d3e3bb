/**
 * Formats times and durations as ranges when Quorum wasn't watching at the moment something happened.
 *
 * An event carries the time at which we noticed it. If that was our first look after a gap in monitoring, the change
 * may have happened at any point during the gap. For example, a node that we find offline at 09:00 has been off "since
 * some time between 06:00 and 09:00".
 */
import { defineTexts, interpolate, type Locale } from '../../../core/language.ts'
import { formatDuration, timestampMarkup } from '../../../core/time.ts'
import type { UncertainPeriod } from '../../watch/monitoring-gap.ts'
import type { AffectedGuest, Incident, TimeSpan } from '../incidents.ts'
import { isClusterOutage } from '../outage.ts'
import { msBetween } from '../timeline.ts'

const en = {
  between: 'some time between {from} and {until}',
  began: 'It began at {range}, while Quorum was not watching.',
} as const
const texts = defineTexts({
  en,
  es: {
    between: 'algún momento entre el {from} y el {until}',
    began: 'Empezó en {range}, mientras Quorum no vigilaba.',
  },
})

type History = Pick<Incident, 'timeline' | 'gaps'>

/** Records a gap in monitoring that overlaps the incident. Returns the same object if there is nothing new. */
export function noteGap(incident: Incident, gap: UncertainPeriod | undefined): Incident {
  const { gaps = [], openedAt } = incident
  if (!gap || gap.untilMs < Date.parse(openedAt)) return incident
  if (gaps.some(({ fromMs, untilMs }) => fromMs === gap.fromMs && untilMs === gap.untilMs)) return incident

  // The end of a gap changes while the watcher catches up, so replace an earlier version.
  return { ...incident, gaps: [...gaps.filter(({ fromMs }) => fromMs !== gap.fromMs), gap] }
}

/** Returns the recorded gaps, and those that events tell of. An event can end an incident before any is recorded. */
function listGaps({ timeline, gaps = [] }: History): UncertainPeriod[] {
  const eventGaps = timeline.flatMap(({ event }) => {
    const fromMs = event?.values?.unwatchedSinceMs
    return event && typeof fromMs === 'number' ? { fromMs, untilMs: Date.parse(event.at) } : []
  })
  return [...gaps, ...eventGaps]
}

/** Returns the earliest time, in milliseconds, at which something that we noticed at `at` may have happened. */
function findEarliestMs(at: string, incident: History): number {
  const atMs = Date.parse(at)
  const isTimeOfTask = incident.timeline.some(({ event }) => event?.at === at && event.upid !== undefined)
  if (isTimeOfTask) return atMs

  const gaps = listGaps(incident).filter(({ untilMs }) => atMs <= untilMs)
  return Math.min(atMs, ...gaps.map(({ fromMs }) => fromMs))
}

const findUncertainSeconds = (at: string, incident: History): number =>
  (Date.parse(at) - findEarliestMs(at, incident)) / 1000

/** Returns whether nobody was watching at this time, or it is when we first looked afterwards. */
export const isInGap = (at: string, incident: History): boolean => findUncertainSeconds(at, incident) > 0

/** Returns the times during which a problem occurred, such as `node pve1`. */
export function listProblemPeriods({ timeline, problems }: Incident, problemKey: string): TimeSpan[] {
  return problems
    .filter(({ key }) => key === problemKey)
    .map(({ kind, at, over }) => {
      // Prefer the event's `since`, which is set if the problem began before it could be reported.
      const since = timeline.find(({ event }) => event?.kind === kind && event.at === at)?.event?.since
      return { at: since ?? at, over }
    })
}

/** Returns whether two times lie in the same gap. */
export const isSameGap = (a: string, b: string, incident: History): boolean =>
  isInGap(a, incident) && findEarliestMs(a, incident) === findEarliestMs(b, incident)

/** Formats a time, or the range in which it lies, for use after the word "since". */
export function describeMoment(at: string, incident: History, locale: Locale): string {
  const until = timestampMarkup(Date.parse(at), locale)
  if (findUncertainSeconds(at, incident) === 0) return until
  return interpolate(texts[locale.language].between, {
    from: timestampMarkup(findEarliestMs(at, incident), locale),
    until,
  })
}

/**
 * Returns a sentence saying that the incident began while we weren't watching, or an empty string if we saw it begin.
 */
export function describeUnseenBeginning(incident: Incident, locale: Locale): string {
  if (findUncertainSeconds(incident.openedAt, incident) === 0) return ''
  return interpolate(texts[locale.language].began, { range: describeMoment(incident.openedAt, incident, locale) })
}

interface DurationRange {
  leastSeconds: number
  mostSeconds: number
}

/**
 * Formats the `seconds` that were measured in all of the periods together, as `5 min` or, if the beginning or end of
 * any is uncertain, as `5 min – 3 h 5 min`.
 * @param doubtfulPeriods Further periods that weren't measured, but may have been part of it.
 */
export function formatSpan(
  seconds: number,
  periods: readonly TimeSpan[],
  incident: History,
  doubtfulPeriods: readonly TimeSpan[] = [],
): string {
  const range = measureRange(seconds, periods, incident)
  for (const { at, over = at } of doubtfulPeriods)
    range.mostSeconds += (Date.parse(over) - findEarliestMs(at, incident)) / 1000
  return formatRange(range)
}

export function formatGuestDowntime(guest: AffectedGuest, incident: Incident): string {
  const { downSeconds = 0, downSince = incident.openedAt, downtimes = [{ at: downSince }] } = guest
  const range = measureRange(downSeconds, downtimes, incident)
  if (!isClusterOutage(incident)) return formatRange(range)

  // A guest can run for a while on a node without quorum, until that node resets itself. In a gap, nobody saw that.
  const watchedSeconds = Math.max(0, downSeconds - countUnwatchedSeconds(downtimes, incident))
  return formatRange({ ...range, leastSeconds: Math.min(range.leastSeconds, watchedSeconds) })
}

/** Widens the measured `seconds` by the uncertainty of each period's beginning and end. */
function measureRange(seconds: number, periods: readonly TimeSpan[], incident: History): DurationRange {
  let leastSeconds = seconds
  let mostSeconds = seconds
  for (const { at, over } of periods) {
    mostSeconds += findUncertainSeconds(at, incident)
    if (over !== undefined) leastSeconds -= Math.min(findUncertainSeconds(over, incident), msBetween(at, over) / 1000)
  }
  return { leastSeconds, mostSeconds }
}

/** Returns how much of the periods lies in the incident's gaps. A period without an end counts as empty. */
function countUnwatchedSeconds(periods: readonly TimeSpan[], { gaps = [] }: History): number {
  const overlapsMs = periods.flatMap(({ at, over = at }) =>
    gaps.map(({ fromMs, untilMs }) => Math.min(untilMs, Date.parse(over)) - Math.max(fromMs, Date.parse(at))),
  )
  return overlapsMs.filter((ms) => ms > 0).reduce((sum, ms) => sum + ms, 0) / 1000
}

function formatRange({ leastSeconds, mostSeconds }: DurationRange): string {
  const shortest = formatDuration(leastSeconds)
  const longest = formatDuration(mostSeconds)
  return shortest === longest ? shortest : `${shortest} – ${longest}`
}
