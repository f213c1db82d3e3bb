/**
 * Builds the sentences about an incident's guests for its chat message, such as "web1 is not running. db1 has started
 * on pve2 (downtime 2 min 56 s)." Guests in the same situation share a sentence.
 *
 * We only claim what we have seen. A guest is only described as not running if its node has said so. A guest on an
 * unresponsive node is "down or unreachable", since it may still be running.
 */

import { joinFewNames, joinInSentence } from '../../../core/cards/name-list.ts'
import { interpolate, interpolateUnchecked } from '../../../core/language.ts'
import type { Placeholders, Template, Unchecked, ValueArguments, Values } from '../../../core/placeholders.ts'
import { guestsStillDown } from '../affected.ts'
import { describeMoment, formatGuestDowntime } from '../faults/time-ranges.ts'
import type { AffectedGuest, Incident } from '../incidents.ts'
import { cephOutageOf } from '../outage.ts'
import { affectedTitle, plural, type RenderContext } from './incident-lines.ts'

export const getGuestName = (guest: Pick<AffectedGuest, 'guest' | 'name'>): string => guest.name ?? affectedTitle(guest)

/** The type of a text template whose `{guests}` placeholder has already been filled in. */
type WithoutGuests<Text> = Template<Exclude<Placeholders<Text>, 'guests'>> | Unchecked<Text>

/**
 * Builds a sentence about some guests, or returns an empty string if there are none.
 *
 * @param texts The text for one guest, followed by the text for several.
 */
export function formatGuestSentence<Text extends string>(
  texts: readonly Text[],
  guests: readonly Pick<AffectedGuest, 'guest' | 'name'>[],
  context: RenderContext,
  ...[values]: ValueArguments<WithoutGuests<NoInfer<Text>>>
): string {
  if (guests.length === 0) return ''
  const names = joinFewNames(guests.map(getGuestName), context.language)
  return interpolateUnchecked(plural(texts, guests.length), { ...(values as Values | undefined), guests: names })
}

/** Formats a number of guests as `2 VMs`, `1 container` or, for a mix of both, `3 guests`. */
export function countGuests(guests: readonly Pick<AffectedGuest, 'guest'>[], { strings }: RenderContext): string {
  const { vm, ct, guests: mixed } = strings.incidents.counts
  const types = new Set(guests.map(({ guest }) => guest.split(':')[0]))
  const count = guests.length
  if (types.size > 1) return interpolate(mixed, { count })
  return interpolate(plural(types.has('ct') ? ct : vm, count), { count })
}

export const joinSentences = (sentences: readonly (string | false | undefined)[]): string =>
  sentences.filter(Boolean).join(' ')

/** Describes which of an incident's guests are stopped, not working, unreachable or running. */
export function describeGuests(incident: Incident, context: RenderContext): string {
  const { notRunning, stillRunning } = context.strings.incidents
  const down = guestsStillDown(incident)
  const stopped = down.filter(isKnownStopped)
  const runningOnCutOffNode = down.filter(({ cutOff }) => cutOff === 'runs')
  const unknown = down.filter((guest) => !isKnownStopped(guest) && !guest.trouble && guest.cutOff !== 'runs')
  return joinSentences([
    formatGuestSentence(stillRunning, runningOnCutOffNode, context),
    formatGuestSentence(notRunning, stopped, context),
    ...describeTroubles(down, context),
    ...describeUnreachable(unknown, incident, context),
    ...describeRunning(incident, context),
  ])
}

/** Returns one sentence for each distinct reason why guests that aren't stopped count as down. */
function describeTroubles(guests: readonly AffectedGuest[], context: RenderContext): string[] {
  const { troubles } = context.strings.incidents
  const distinct = new Map(guests.map(({ trouble }) => [JSON.stringify(trouble), trouble]))
  return [...distinct].flatMap(([key, trouble]) => {
    if (!trouble) return []
    const guestsWithTrouble = guests.filter((guest) => JSON.stringify(guest.trouble) === key)
    if (trouble.kind === 'state') return formatGuestSentence(troubles.state, guestsWithTrouble, context, trouble)
    return formatGuestSentence(troubles[trouble.kind], guestsWithTrouble, context)
  })
}

const isoMinuteLength = '2026-01-01T00:00'.length

/** Returns one sentence for each minute in which guests went down, earliest first. */
function describeUnreachable(guests: readonly AffectedGuest[], incident: Incident, context: RenderContext): string[] {
  const { openedAt } = incident
  const toDownMinute = ({ downSince = openedAt }: AffectedGuest): string => downSince.slice(0, isoMinuteLength)
  const minutes = [...new Set(guests.map(toDownMinute))].sort()
  return minutes.map((minute) => {
    const guestsInMinute = guests.filter((guest) => toDownMinute(guest) === minute)
    const [since] = guestsInMinute.map(({ downSince = openedAt }) => downSince).sort()
    return formatGuestSentence(context.strings.incidents.unreachable, guestsInMinute, context, {
      since: describeMoment(since!, incident, context),
    })
  })
}

export const isKnownStopped = ({ isSeenStopped, stopped }: AffectedGuest): boolean => Boolean(isSeenStopped ?? stopped)

const sightings = ['answers', 'started', 'running', 'agentSilent'] as const

/**
 * Returns how much we know about a running guest. After a downtime, we only claim that it has `started` unless its
 * agent or probe has responded.
 */
export function findSighting({ signal, downSeconds }: AffectedGuest): (typeof sightings)[number] {
  if (signal === 'agent-silent') return 'agentSilent'
  if (downSeconds === undefined) return 'running'
  return signal === 'answers' ? 'answers' : 'started'
}

/** The most running guests that are each shown with their node and downtime. The thread has those of all guests. */
const maxDetailedGuests = 3

/**
 * Returns one sentence per node and `findSighting` result, such as `web1 has started on pve2 (downtime 2 min 56 s).`
 * Many guests share their sentences across nodes.
 */
function describeRunning(incident: Incident, context: RenderContext): string[] {
  const { mayHang, runningNow, withDowntime } = context.strings.incidents
  const running = incident.affected.filter(({ state, node }) => state === 'running' && node !== undefined)
  if (cephOutageOf(incident)) return [formatGuestSentence(mayHang, running, context)]

  if (running.length > maxDetailedGuests) {
    return sightings.map((sighting) => {
      const guests = running.filter((guest) => findSighting(guest) === sighting)
      const place = joinFewNames([...new Set(guests.map(({ node }) => node!))].sort(), context.language)
      return formatGuestSentence(runningNow[sighting], guests, context, { place })
    })
  }

  const addDowntime = (text: string, guest: AffectedGuest): string => {
    if (guest.downSeconds === undefined) return text
    return interpolate(withDowntime, { guest: text, down: formatGuestDowntime(guest, incident) })
  }
  const describe = (node: string, sighting: (typeof sightings)[number]): string => {
    const guests = running.filter((guest) => guest.node === node && findSighting(guest) === sighting)
    const [first, second] = guests
    if (!first) return ''

    // With several guests, each name gets its own downtime. With one, the downtime follows the node's name.
    const names = guests.map((guest) => (second ? addDowntime(getGuestName(guest), guest) : getGuestName(guest)))
    const place = second ? node : addDowntime(node, first)
    return interpolate(plural(runningNow[sighting], guests.length), {
      guests: joinInSentence(names, context.language),
      place,
    })
  }

  const nodes = [...new Set(running.map(({ node }) => node!))].sort()
  return nodes.flatMap((node) => sightings.map((sighting) => describe(node, sighting)))
}
