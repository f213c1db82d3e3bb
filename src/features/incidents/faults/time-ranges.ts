/**
 * Formats times and durations as ranges when Quorum wasn't watching at the moment something happened.
 *
 * An event carries the time at which we noticed it. If that was our first look after a gap in monitoring, the change
 * may have happened at any point during the gap. For example, a node that we find offline at 09:00 has been off "since
 * some time between 06:00 and 09:00".
 */
import { defineTexts, interpolate, type Locale } from '../../../core/language.ts'
import { formatDuration, timestampMarkup } from '../../../core/time.ts'
import type { AffectedGuest, Incident } from '../incidents.ts'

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

type History = Pick<Incident, 'timeline'>

/** Returns the earliest time, in milliseconds, at which something that we noticed at `at` may have happened. */
function findEarliestMs(at: string, { timeline }: History): number {
  for (const { event } of timeline) {
    const sinceMs = event?.values?.unwatchedSinceMs
    if (typeof sinceMs === 'number' && (event?.at === at || event?.since === at)) return sinceMs
  }
  return Date.parse(at)
}

const findUncertainSeconds = (at: string, incident: History): number =>
  (Date.parse(at) - findEarliestMs(at, incident)) / 1000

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

/** Formats the `seconds` measured from `at` to `over`, as `5 min` or, if either is uncertain, `5 min – 3 h 5 min`. */
export function formatSpan(
  seconds: number,
  { at, over }: { at: string; over?: string | undefined },
  incident: History,
): string {
  const shortest = formatDuration(seconds - (over === undefined ? 0 : findUncertainSeconds(over, incident)))
  const longest = formatDuration(seconds + findUncertainSeconds(at, incident))
  return shortest === longest ? shortest : `${shortest} – ${longest}`
}

export const formatGuestDowntime = ({ downSeconds = 0, downSince }: AffectedGuest, incident: Incident): string =>
  formatSpan(downSeconds, { at: downSince ?? incident.openedAt }, incident)
