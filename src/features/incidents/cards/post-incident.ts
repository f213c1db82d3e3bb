/**
 * Posts an incident to the chat: a card in each of its cluster's channels, and replies in the card's thread for the
 * entries in its timeline. Call `postIncident` after storing a change to an incident.
 *
 * Posting is idempotent. The outbox posts one message per key and edits that message from then on, and our keys depend
 * only on the incident, the channel and the reply's number in the thread. If two processes race, the outbox keeps the
 * message with the later stage, which we derive from the incident's version or the reply's newest entry.
 */
import { type Card, CardStage, type Outbox } from '../../../core/cards/outbox.ts'
import { type Reply, routeReply } from '../../../core/cards/replies.ts'
import type { Target } from '../../../core/message.ts'
import { nameClusterInTitle } from '../../../orders/name-cluster.ts'
import type { IncidentStore } from '../incident-store.ts'
import type { Incident } from '../incidents.ts'
import { findButtonCluster } from '../power-cut.ts'
import { findFirstReplyNumber, isImplied } from './event-steps.ts'
import { incidentCard } from './incident-card.ts'
import { buildThreadReplies, type RenderContext, type ThreadReply } from './incident-lines.ts'

/** A channel in which a cluster's incidents are posted, with the language and time zone to render them in. */
export interface IncidentChannel {
  target: Target
  renderContext: RenderContext
  /** The clusters whose incidents are posted here. If there are several, each card names its cluster. */
  clusterNames?: readonly string[]
}

interface PostOptions {
  /** The channels to post in. */
  posts: readonly IncidentChannel[]
  outbox: Outbox
  store: IncidentStore
}

/** Posts or updates the incident's card in every channel, along with replies for the timeline entries not yet shown. */
export async function postIncident(incident: Incident, options: PostOptions): Promise<void> {
  const { posts: channels, outbox, store } = options
  const lastShownEntry = await store.shownUpTo(incident.id)
  const newEntries = incident.timeline.filter(({ seq }) => seq > lastShownEntry)

  for (const channel of channels) {
    // Queue the card first, because the replies go into its thread.
    const card = buildMainCard(incident, channel)
    await outbox.put(card)

    for (const reply of buildThreadReplies(incident, newEntries, channel.renderContext)) {
      if (!isRedundant(reply)) await outbox.put(buildReplyCard(incident, card, reply))
    }
  }

  // Do this last. After a crash above, the incident is still marked as not shown, so a worker posts it again.
  await store.markShown(incident)
}

function buildMainCard(incident: Incident, { target, renderContext, clusterNames = [] }: IncidentChannel): Card {
  const card = incidentCard(incident, renderContext)
  return {
    key: cardKey(incident.id, target),
    target,
    // Only the buttons of a power cut need the cluster to be stored with the card. Others get it from the incident.
    cluster: findButtonCluster(incident),
    audience: { cluster: incident.cluster },
    message: { ...card, title: nameClusterInTitle(card.title, incident.cluster, clusterNames) },
    stage: incident.version,
  }
}

/**
 * Returns whether another reply implies this one, as "pve1 is back" implies "A vote is back". The timeline still keeps
 * its entry.
 */
function isRedundant({ newestEntry, isShared }: ThreadReply): boolean {
  return !isShared && newestEntry.event !== undefined && isImplied(newestEntry.event)
}

function buildReplyCard(incident: Incident, mainCard: Card, reply: ThreadReply): Card {
  const thread = mainCard.key
  const message: Reply = { ...reply.message }

  // Give the start and end of one process the same topic, so that "pve1 is fenced" replaces "Fencing pve1" in the chat.
  const firstNumber = findFirstReplyNumber(reply.newestEntry, incident.timeline)
  if (firstNumber !== undefined) message.topic = `${thread}.${firstNumber}`

  return routeReply({
    key: `${thread}.${reply.number}`,
    target: mainCard.target,
    thread,
    audience: mainCard.audience,
    message,
    // Entries are numbered in sequence, so an edit for a newer entry always wins over an earlier state of the reply.
    stage: CardStage.final + reply.newestEntry.seq,
  })
}

/**
 * Returns the outbox key of an incident's card in a channel, such as `i-4f2a9c01.web.ops`. Don't change the format:
 * keys are stored, so every open incident would get a second card.
 */
export const cardKey = (id: string, target: Target): string => `${id}.${target.replace(':', '.')}`

/** Extracts the incident ID from the key of a card that a user clicked or replied to. Other cards give `undefined`. */
export const parseIncidentId = (card: string): string | undefined => /^(i-[a-z0-9]+)\./.exec(card)?.[1]
