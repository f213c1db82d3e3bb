/**
 * Shows an incident in the chat: a card (one message that is edited) in each channel of its cluster, and a reply in the
 * card's thread for each thing that happened.
 *
 * Messages go through the outbox under keys that depend only on incident, channel and line. The incident is marked as
 * shown last, so after a crash all of this runs again and updates the same messages instead of posting new ones.
 */
import { CardStage, type Outbox } from '../../../core/cards/outbox.ts'
import { type Reply, routeReply } from '../../../core/cards/replies.ts'
import type { Target } from '../../../core/message.ts'
import type { IncidentStore } from '../incident-store.ts'
import type { Incident } from '../incidents.ts'
import { findButtonCluster } from '../power-cut.ts'
import { findFirstLine, isImplied } from './event-steps.ts'
import { incidentCard } from './incident-card.ts'
import { type RenderContext, threadLines } from './incident-lines.ts'

/** A channel that gets the incidents of a cluster, with its language and time zone. */
export interface IncidentChannel {
  target: Target
  renderContext: RenderContext
}

const separator = '.'

/** The key of an incident's card in one channel. */
export const cardKey = (id: string, target: Target): string => `${id}${separator}${target.replace(':', separator)}`

/** The incident id in a card's key. */
export const parseIncidentId = (card: string): string | undefined => /^(i-[a-z0-9]+)\./.exec(card)?.[1]

/** Posts the card, and the timeline entries that have not been shown yet. */
export async function postIncident(
  incident: Incident,
  posts: readonly IncidentChannel[],
  outbox: Outbox,
  store: IncidentStore,
): Promise<void> {
  const lastPostedSeq = await store.shownUpTo(incident.id)
  const entries = incident.timeline.filter(({ seq }) => seq > lastPostedSeq)
  const cluster = findButtonCluster(incident)

  for (const { target, renderContext } of posts) {
    const key = cardKey(incident.id, target)
    await outbox.put({ key, target, cluster, message: incidentCard(incident, renderContext), order: incident.version })
    for (const { line, message, order } of threadLines(incident, entries, renderContext)) {
      const entry = entries.findLast((candidate) => candidate.line === line)!
      const firstLine = findFirstLine(entry, incident.timeline)
      const reply: Reply = { ...message, thread: key }
      if (firstLine !== undefined) reply.topic = `${key}${separator}${firstLine}`
      if (entry.event && entry.crowd === undefined && isImplied(entry.event)) reply.isForPrograms = true

      const lineKey = `${key}${separator}${line}`
      const card = routeReply({ key: lineKey, target, thread: key, message: reply, order: CardStage.final + order })
      if (card) await outbox.put(card)
    }
  }
  await store.markShown(incident)
}
