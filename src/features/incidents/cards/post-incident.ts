/**
 * Posts an incident to the chat: a card in each of its cluster's channels, and replies in the card's thread for the
 * entries in its timeline. Call `postIncident` after storing a change to an incident.
 *
 * Posting is idempotent. The outbox posts one message per key and edits that message from then on, and our keys depend
 * only on the incident, the channel and the reply's `line` number in the thread. If two processes race, the outbox
 * keeps the message with the higher `order`.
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

/** A channel in which a cluster's incidents are posted, with the language and time zone to render them in. */
export interface IncidentChannel {
  target: Target
  renderContext: RenderContext
}

/** Posts or updates the incident's card in every channel, along with replies for the timeline entries not yet shown. */
export async function postIncident(
  incident: Incident,
  { posts: channels, outbox, store }: { posts: readonly IncidentChannel[]; outbox: Outbox; store: IncidentStore },
): Promise<void> {
  const lastPostedSeq = await store.shownUpTo(incident.id)
  const newEntries = incident.timeline.filter(({ seq }) => seq > lastPostedSeq)
  // Only the buttons of a power cut need the cluster to be stored with the card. Other buttons get it from the
  // incident.
  const cluster = findButtonCluster(incident)
  const audience = { cluster: incident.cluster }

  for (const channel of channels) {
    const { target, renderContext } = channel
    const message = incidentCard(incident, renderContext)
    // Queue the card first, because the replies go into its thread.
    await outbox.put({ key: cardKey(incident.id, target), target, cluster, audience, message, order: incident.version })
    for (const reply of buildReplies(incident, newEntries, channel)) await outbox.put({ ...reply, audience })
  }

  // Do this last. After a crash above, the incident is still marked as not shown, so a worker posts it again.
  await store.markShown(incident)
}

/** Builds the outbox items for the thread replies that report these timeline entries in one channel. */
function buildReplies(incident: Incident, entries: TimelineEntry[], { target, renderContext }: IncidentChannel) {
  const thread = cardKey(incident.id, target)
  return threadLines(incident, entries, renderContext).flatMap(({ line, message, order }) => {
    // A burst of similar events, such as the recovery of 50 guests, shares one `line` number and therefore one reply,
    // which is edited as more events arrive.
    const entry = entries.findLast((candidate) => candidate.line === line)!
    const isSharedLine = entry.crowd !== undefined
    // Skip a reply that another one implies, such as "A vote is back" next to "pve1 is back". The timeline keeps it.
    if (entry.event && !isSharedLine && isImplied(entry.event)) return []

    const reply: Reply = { ...message, thread }

    // Give the start and end of one process the same topic, so that "pve1 is fenced" replaces "Fencing pve1" in the
    // chat.
    const firstLine = findFirstLine(entry, incident.timeline)
    if (firstLine !== undefined) reply.topic = `${thread}.${firstLine}`

    const key = `${thread}.${line}`
    // A reply's `order` is the `seq` of its newest entry, so an edit always wins over an earlier version.
    return routeReply({ key, target, thread, message: reply, order: CardStage.final + order })
  })
}

/**
 * Returns the outbox key of an incident's card in a channel, such as `i-4f2a9c01.web.ops`. Don't change the format:
 * keys are stored, so every open incident would get a second card.
 */
export const cardKey = (id: string, target: Target): string => `${id}.${target.replace(':', '.')}`

/** Extracts the incident ID from the key of a card that a user clicked or replied to. Other cards give `undefined`. */
export const parseIncidentId = (card: string): string | undefined => /^(i-[a-z0-9]+)\./.exec(card)?.[1]
