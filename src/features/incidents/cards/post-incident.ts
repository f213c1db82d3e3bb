/**
 * Shows an incident in the chat: a card in each channel of its cluster, and a reply in the card's thread for each thing
 * that happened. Call this after storing a change of an incident.
 *
 * It is idempotent. The outbox posts a message once for each key and edits it from then on, and keys depend only on
 * incident, channel and line. If two processes race, the outbox keeps the message with the higher `order`.
 */
import { CardStage, type Outbox } from '../../../core/cards/outbox.ts'
import { type Reply, routeReply } from '../../../core/cards/replies.ts'
import type { Target } from '../../../core/message.ts'
import type { IncidentStore } from '../incident-store.ts'
import type { Incident, TimelineEntry } from '../incidents.ts'
import { findButtonCluster } from '../power-cut.ts'
import { findFirstLine, isImplied } from './event-steps.ts'
import { incidentCard } from './incident-card.ts'
import { type RenderContext, threadLines } from './incident-lines.ts'

/** A channel that gets the incidents of a cluster, with its language and time zone. */
export interface IncidentChannel {
  target: Target
  renderContext: RenderContext
}

export async function postIncident(
  incident: Incident,
  { posts: channels, outbox, store }: { posts: readonly IncidentChannel[]; outbox: Outbox; store: IncidentStore },
): Promise<void> {
  const lastPostedSeq = await store.shownUpTo(incident.id)
  const newEntries = incident.timeline.filter(({ seq }) => seq > lastPostedSeq)
  // Only a power cut's buttons need a cluster on the card. All others take it from the incident.
  const cluster = findButtonCluster(incident)

  for (const channel of channels) {
    const { target, renderContext } = channel
    const message = incidentCard(incident, renderContext)
    // The card comes first, because its replies need its thread.
    await outbox.put({ key: cardKey(incident.id, target), target, cluster, message, order: incident.version })
    for (const reply of buildReplies(incident, newEntries, channel)) await outbox.put(reply)
  }

  // This comes last: after a crash above, the incident is still marked as not shown, and a worker process posts it again.
  await store.markShown(incident)
}

function buildReplies(incident: Incident, entries: TimelineEntry[], { target, renderContext }: IncidentChannel) {
  const thread = cardKey(incident.id, target)
  return threadLines(incident, entries, renderContext).flatMap(({ line, message, order }) => {
    // Many similar events, such as the recovery of 50 guests, share one line, whose reply is edited as they arrive.
    const entry = entries.findLast((candidate) => candidate.line === line)!
    const isSharedLine = entry.crowd !== undefined
    const reply: Reply = { ...message, thread }

    // "Fencing pve1" and "pve1 is fenced" get the same topic, so that people see the second in place of the first.
    const firstLine = findFirstLine(entry, incident.timeline)
    if (firstLine !== undefined) reply.topic = `${thread}.${firstLine}`
    // "A vote is back" tells people nothing beside "pve1 is back". `routeReply` drops it except for the web chat's API.
    if (entry.event && !isSharedLine && isImplied(entry.event)) reply.isForPrograms = true

    const key = `${thread}.${line}`
    return routeReply({ key, target, thread, message: reply, order: CardStage.final + order }) ?? []
  })
}

/** `i-4f2a9c01.web.ops`. Keys are stored, so with another format each open incident would get a second card. */
export const cardKey = (id: string, target: Target): string => `${id}.${target.replace(':', '.')}`

/** Leads from a click or a reply in a thread to its incident, by the key of the card. Other cards have none. */
export const parseIncidentId = (card: string): string | undefined => /^(i-[a-z0-9]+)\./.exec(card)?.[1]
