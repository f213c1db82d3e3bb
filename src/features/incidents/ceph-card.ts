/**
 * Builds the text about Ceph in an incident's chat message (its card): the title, and the "outlook", which says what is
 * broken, what happens next and what to do.
 *
 * One incident can collect several Ceph problems, and its message leads with the worst one that is still open.
 *
 * Ceph also appears in the incident of a failed node whose disks held copies of the data. There the advice about the
 * node normally comes first, unless Ceph isn't serving any data at all.
 */

import { shortenList } from '../../core/cards/name-list.ts'
import { interpolate, interpolateUnchecked } from '../../core/language.ts'
import { formatDay, formatDuration } from '../../core/time.ts'
import { type CephProblemKind, endKinds } from '../watch/ceph/findings.ts'
import { cephEventTexts } from '../watch/ceph/texts.ts'
import { guestsStillDown } from './affected.ts'
import { joinSentences } from './cards/guest-sentences.ts'
import { eventText, getEventTemplateValues, type RenderContext } from './cards/incident-lines.ts'
import type { Situation } from './cards/incident-situation.ts'
import type { Incident, IncidentEvent } from './incidents.ts'
import { cephOutageOf, hasProblem, newestEvent } from './outage.ts'
import { msBetween } from './timeline.ts'

const maxSentences = 5

export const isCephIncident = ({ kind }: Incident): boolean => kind in endKinds

/** Returns the events that began a Ceph problem which hasn't ended yet, worst first. */
function listOpenEvents({ timeline }: Incident): IncidentEvent[] {
  const events = timeline.flatMap(({ event }) => event ?? [])
  return Object.entries(endKinds).flatMap(([beginKind, endKind]) => {
    const related = events.filter(({ kind }) => kind === beginKind || kind === endKind)
    // Track each item, such as an OSD, separately. Its problem is open if its newest event is a beginning.
    const newestByItem = new Map(related.map((event) => [event.values?.item, event]))
    return [...newestByItem.values()].filter(({ kind }) => kind === beginKind)
  })
}

/** Returns the title of a Ceph incident: its worst open problem or, if there is none, an event that ended one. */
export function cephTitle(incident: Incident, context: RenderContext): string {
  const endEvents = Object.values(endKinds).flatMap((kind) => newestEvent(incident, kind) ?? [])
  const event = listOpenEvents(incident)[0] ?? newestEvent(incident, 'ceph.recovered') ?? endEvents[0]
  const line = event ? eventText(event, incident, context) : 'Ceph'
  return incident.state === 'resolved' ? interpolate(context.strings.incidents.resolvedTitle, { line }) : line
}

/** Returns a sentence about how long the data was degraded, or an empty string if it never was or still is. */
export function describeDegradedTime(incident: Incident, { language }: RenderContext): string {
  const since = newestEvent(incident, 'ceph.degraded')?.since
  const until = newestEvent(incident, 'ceph.recovered')?.at
  if (!since || !until || hasProblem(incident, 'ceph.degraded')) return ''
  return interpolate(cephEventTexts[language].degradedFor, { time: formatDuration(msBetween(since, until) / 1000) })
}

/** Adds the Ceph problems that a failed node has caused to the outlook of the node's incident. */
export function withCeph(outlook: Situation, incident: Incident, context: RenderContext): Situation {
  const outage = cephOutageOf(incident)
  if (outage) return leadWithOutage(outlook, outage, incident, context)

  const [worst] = listOpenEvents(incident)
  if (!worst) return outlook

  const ceph = cephOutlook(incident, context)
  const broken = joinSentences([outlook.broken, `${eventText(worst, incident, context)}.`, ceph.broken])
  const commands = [...outlook.commands, ...ceph.commands]
  // The fix is to bring the node back, so only give Ceph's advice once the node and its guests are up again.
  const isOnlyCephLeft = !hasProblem(incident, `node ${incident.node}`) && guestsStillDown(incident).length === 0
  return isOnlyCephLeft ? { ...ceph, broken } : { ...outlook, broken, commands }
}

/** Puts a Ceph outage first in the outlook. While Ceph serves no data, no restart can bring its guests back. */
function leadWithOutage(
  outlook: Situation,
  outage: IncidentEvent,
  incident: Incident,
  context: RenderContext,
): Situation {
  const { next, action } = chooseAdvice(outage, context)
  const hasNodeAction = outlook.action !== context.strings.ha.outlook.nothingToDo
  return {
    broken: joinSentences([`${eventText(outage, incident, context)}.`, outlook.broken]),
    next: outlook.next || next,
    action: joinSentences([action, hasNodeAction && outlook.action]),
    commands: [{ line: 'ceph status', label: cephEventTexts[context.language].statusButton }, ...outlook.commands],
  }
}

function chooseAdvice({ kind, values }: IncidentEvent, { language }: RenderContext): { next: string; action: string } {
  const { advice, startMonitors } = cephEventTexts[language]
  const defaultAdvice = advice[kind as CephProblemKind]
  return values?.monitors === 'no-quorum' ? { ...defaultAdvice, action: startMonitors } : defaultAdvice
}

/** Builds the outlook for an incident's Ceph problems. It advises on the worst one and lists the others. */
export function cephOutlook(incident: Incident, context: RenderContext): Situation {
  const texts = cephEventTexts[context.language]
  const commands = [{ line: 'ceph status', label: texts.statusButton }]
  const [worst, ...others] = listOpenEvents(incident)
  if (!worst) return { broken: '', next: '', action: '', commands }

  const otherEvents = others.map((event) => `${eventText(event, incident, context)}.`)
  const sentences = shortenList(otherEvents, context.language, maxSentences)

  const degradedTime = describeDegradedTime(incident, context)
  // If the data was degraded earlier and has recovered, say so, unless Ceph is now serving no data at all.
  if (degradedTime && worst.kind !== 'ceph.unavailable') {
    sentences.push(`${texts.lines['ceph.recovered']}.`, degradedTime)
  }

  const fullAtMs = worst.values?.fullAtMs
  if (fullAtMs) sentences.push(interpolate(texts.fullOn, { day: formatDay(Number(fullAtMs), context) }))

  const { next, action } = chooseAdvice(worst, context)
  return {
    broken: sentences.join(' '),
    next,
    action: interpolateUnchecked(action, getEventTemplateValues(worst, incident, context)),
    commands,
  }
}
