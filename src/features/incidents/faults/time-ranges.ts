/**
 * Gives a range for a time that Quorum did not see, and for a duration that begins or ends at one.
 *
 * An event has the time at which it was noticed. If that was the first look after a time in which nobody watched, the
 * change may be as old as that time: a node that is found off at 09:00 has been off "since some time between 06:00 and
 * 09:00".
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

/** Milliseconds: the earliest time of what was noticed at `at`. */
function findEarliestMs(at: string, { timeline }: History): number {
  for (const { event } of timeline) {
    const sinceMs = event?.values?.unwatchedSinceMs
    if (typeof sinceMs === 'number' && (event?.at === at || event?.since === at)) return sinceMs
  }
  return Date.parse(at)
}

const findUncertainSeconds = (at: string, incident: History): number =>
  (Date.parse(at) - findEarliestMs(at, incident)) / 1000

/** The moment or its range, to follow "since". */
export function describeMoment(at: string, incident: History, locale: Locale): string {
  const until = timestampMarkup(Date.parse(at), locale)
  if (findUncertainSeconds(at, incident) === 0) return until
  return interpolate(texts[locale.language].between, {
    from: timestampMarkup(findEarliestMs(at, incident), locale),
    until,
  })
}

/** A sentence, which is empty for an incident whose beginning was seen. */
export function describeUnseenBeginning(incident: Incident, locale: Locale): string {
  if (findUncertainSeconds(incident.openedAt, incident) === 0) return ''
  return interpolate(texts[locale.language].began, { range: describeMoment(incident.openedAt, incident, locale) })
}

/** `5 min`, or `5 min – 3 h 5 min`, for the seconds that were measured from the time `at` to the time `over`. */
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
