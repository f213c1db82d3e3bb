/**
 * Notifies the on-call team about open incidents, through direct messages, push notifications and reminders in the chat
 * channels. Each such notification is called a page.
 *
 * Every worker process runs this once a second. `pagesDue` computes the due pages from the incident and the current
 * time, so there are no timers that a crash could lose. We mark a page as sent only after queueing it. If we crash in
 * between, or two workers race, the page is queued again under the same key, and the queue ignores the duplicate.
 *
 * Only people who can acknowledge the incident are paged, or told what became of it: see `responders.ts`. Everybody who
 * was paged is told when the incident ends: see `alerted.ts`.
 *
 * A person can have several chat accounts, which we try in turn. For example, if Slack hasn't accepted the message
 * after 30 seconds, we try their Discord account. The result is recorded in the incident's timeline.
 */

import type { Outbox } from '../../../core/cards/outbox.ts'
import { directTargetOf } from '../../../core/direct-messages.ts'
import { interpolate } from '../../../core/language.ts'
import { buttonId } from '../../../core/message.ts'
import type { Identity } from '../../../core/roles.ts'
import type { CardStore } from '../../../engine/messaging/card-store.ts'
import type { Keyspace } from '../../../engine/store/record-crypto.ts'
import { nameClusterInTitle } from '../../../orders/name-cluster.ts'
import { incidentCard } from '../cards/incident-card.ts'
import type { RenderContext } from '../cards/incident-lines.ts'
import { incidentTitle } from '../cards/incident-title.ts'
import { cardKey, type IncidentChannel } from '../cards/post-incident.ts'
import { type Incident, type Incidents, isOngoing } from '../incidents.ts'
import { findButtonCluster } from '../power-cut.ts'
import { type Alerted, addAlerted, readAlerted, writeEndMessage } from './alerted.ts'
import type { FirstLook } from './first-look.ts'
import type { Oncall } from './oncall.ts'
import { addPageCard, keepPagesSeconds, type PageCard, readPageCards } from './page-cards.ts'
import { type OncallContext, type Page, pagesDue, readOncallContext } from './paging.ts'
import { isPushService } from './push/push.ts'
import type { PushQueue } from './push/push-queue.ts'
import { type Directory, findOwner, findResponder, listResponders, mayBeAlerted, type Responder } from './responders.ts'
import { listEscalationOrder } from './rotation.ts'

interface Options extends Keyspace {
  incidents: Incidents
  oncall: Oncall
  outbox: Outbox
  cards: CardStore
  /** The configured clusters. If there are several, each message mentions its cluster in the title. */
  clusterNames?: readonly string[]
  directory: Directory
  /** Holds back alerts after a start. If omitted, they are sent as soon as they are due. */
  firstLook?: FirstLook
  /** Sends push notifications to phones. If omitted, people only get direct messages. */
  pushQueue?: PushQueue
  /** Returns the language and time zone in which to format messages for the person. */
  renderContextOf(person: string, account: Identity): Promise<RenderContext>
  /** Returns the chat channels in which the cluster's incidents are posted. */
  posts(cluster: string): readonly IncidentChannel[]
  /** Syncs an incident to the external pager, if one is configured. Returns whether the pager is up to date. */
  updatePager?: ((incident: Incident, context: OncallContext) => Promise<boolean>) | undefined
}

/** A page whose direct message no chat platform has accepted yet. Stored in Redis. */
interface PendingPage {
  incident: string
  page: string
  person: string
  /** When the first account was tried, in milliseconds since the epoch. */
  at: number
  /** How many of the person's accounts have been tried so far. */
  tried: number
  /** Set once all accounts have been tried and the failure is recorded in the incident's timeline. */
  failed?: true
}

/** How long we wait for a chat platform to accept a direct message before we try the person's next account. */
export const acceptTimeoutMs = 30_000
const giveUpAfterMs = 24 * 3600_000
/** How long after an incident is resolved we still update its direct messages. */
const updateResolvedForMs = 24 * 3600_000
const changesPerRead = 200
/**
 * Discord rejects the whole message if any button ID is longer than this. That can happen because the ID contains the
 * message's key, which includes the person's name.
 */
const maxButtonIdLength = 100

/**
 * Sends the pages that are due. Caches the open incidents in memory; a new process rebuilds that cache from the log of
 * changed incidents.
 */
export class OncallNotifier {
  readonly #options: Options
  /** Open and acknowledged incidents, plus resolved ones that the pager doesn't know about yet. Keyed by ID. */
  readonly #incidents = new Map<string, Incident>()
  /** IDs of the incidents that have changed since we last updated their direct messages. */
  readonly #outdatedIds = new Set<string>()
  /** The sequence number up to which we have read the log of changed incidents. */
  #changeSeq = 0

  constructor(options: Options) {
    this.#options = options
  }

  /** Sends everything that is due now. Call it every second. */
  async notify(): Promise<void> {
    const { oncall, updatePager, redis, directory, firstLook } = this.#options
    await firstLook?.update()
    await this.#readChanges()
    const context = await readOncallContext(oncall)

    // Look up each cluster's responders at most once in a round.
    const order = listEscalationOrder(context.now, context.plan, context.swaps)
    const respondersByCluster = new Map<string, Responder[]>()
    const sendDuePages = async (incident: Incident): Promise<void> => {
      const { cluster, id } = incident
      const responders = respondersByCluster.get(cluster) ?? (await listResponders(order, cluster, directory))
      respondersByCluster.set(cluster, responders)

      const names = responders.map(({ person }) => person)
      const owner = await findOwner(incident, directory)
      // Keep the rotation's name for the owner, which may be one of their accounts.
      const isOwner = ({ accounts }: Responder) => accounts.some((account) => owner?.accounts.includes(account))
      const ownerName = (responders.find(isOwner) ?? owner)?.person
      const recipients = owner ? [...responders, owner] : responders
      for (const page of pagesDue(incident, context, names, ownerName)) await this.#send(page, id, recipients)
    }

    // An error in one incident must not block the others, so remember the first error and throw it at the end.
    let failure: Error | undefined
    for (const incident of this.#incidents.values()) {
      try {
        if (this.#outdatedIds.has(incident.id)) await this.#updateMessages(incident)
        this.#outdatedIds.delete(incident.id)
        if (incident.state === 'resolved') await this.#tellEnd(incident)
        if (firstLook?.isAwaitedFor(incident)) continue

        const isPagerDone = !updatePager || (await updatePager(incident, context))
        if (incident.state === 'open') await sendDuePages(incident)
        if (incident.state === 'resolved' && isPagerDone) this.#incidents.delete(incident.id)
      } catch (cause) {
        failure ??= new Error(`incident ${incident.id}`, { cause })
      }
    }

    // Follow up on the direct messages that haven't been delivered yet.
    for (const [page, sealed] of Object.entries(await redis.hgetall(this.#key('pending')))) {
      await this.#checkPage(page, sealed).catch((cause) => {
        failure ??= new Error(`page ${page}`, { cause })
      })
    }
    if (failure) throw failure
  }

  /** Refreshes the cache with the incidents that have changed since the last call. */
  async #readChanges(): Promise<void> {
    const { incidents, oncall } = this.#options
    for (;;) {
      const { seq, incidents: changed } = await incidents.changed(this.#changeSeq, changesPerRead)
      for (const incident of changed) {
        const { id, resolved } = incident
        const isLongResolved = resolved !== undefined && oncall.now() - Date.parse(resolved.at) > updateResolvedForMs
        if (isLongResolved) continue

        this.#outdatedIds.add(id)
        this.#incidents.set(id, incident)
      }

      if (seq === this.#changeSeq) return
      this.#changeSeq = seq
    }
  }

  #key = (name: string) => `${this.#options.prefix}:oncall:${name}`

  /**
   * Edits the direct messages that were already sent for an incident, so that they show its current state. Skips those
   * whose recipient has since lost the role.
   */
  async #updateMessages(incident: Incident): Promise<void> {
    const { directory } = this.#options
    const cards = await readPageCards(incident.id, this.#options)
    const verdicts = await Promise.all(cards.map(({ identity }) => mayBeAlerted(identity, incident.cluster, directory)))
    for (const card of cards.filter((_, i) => verdicts[i])) await this.#putMessage(card, incident)
  }

  /** Queues a new direct message about the incident, or an edit if a message with this key exists. */
  async #putMessage({ key, person, identity }: PageCard, incident: Incident): Promise<void> {
    const { renderContextOf, outbox, clusterNames = [] } = this.#options
    const context = await renderContextOf(person, identity)
    const card = incidentCard(incident, context)
    const message = { ...card, title: nameClusterInTitle(card.title, incident.cluster, clusterNames) }
    if (card.actions && identity.startsWith('discord:')) {
      message.actions = card.actions.filter((action) => buttonId(action, key).length <= maxButtonIdLength)
    }

    const cluster = findButtonCluster(incident)
    const target = directTargetOf(identity)
    await outbox.put({ key, target, cluster, message, stage: incident.version, language: context.language })
  }

  /** Tells its owner and everybody who was alerted that the incident has ended, except the person who resolved it. */
  async #tellEnd(incident: Incident): Promise<void> {
    const { directory } = this.#options
    const resolver = incident.resolved?.by
    for (const alerted of await this.#listConcerned(incident)) {
      const { page, person, way } = alerted
      const endId = `${page}.end.${way.replace(':', '.')}`
      const isResolver = resolver !== undefined && directory.access.accountsOf(person).includes(resolver)
      if (isResolver || (await this.#isSent(endId, incident.id))) continue

      await this.#sendEnd(endId, alerted, incident)
      await this.#markSent(endId, incident.id)
    }
  }

  /** Returns those who were alerted, plus the owner, who may have acknowledged in the channel without an alert. */
  async #listConcerned({ id, ack, alerts }: Incident): Promise<Alerted[]> {
    const { access } = this.#options.directory
    const alerted = await readAlerted(id, this.#options)
    if (!ack || alerted.some(({ way }) => !isPushService(way) && access.samePerson(way, ack.by))) return alerted

    return [...alerted, { person: access.person(ack.by)?.name ?? ack.by, way: ack.by, page: `${id}.owner${alerts}` }]
  }

  async #sendEnd(key: string, { person, way }: Alerted, incident: Incident): Promise<void> {
    const { pushQueue, directory, renderContextOf, outbox, clusterNames = [] } = this.#options
    if (isPushService(way))
      return pushQueue?.add({ cause: { kind: 'end', id: incident.id }, person, service: way }, key)
    if (!(await mayBeAlerted(way, incident.cluster, directory))) return

    const context = await renderContextOf(person, way)
    const end = writeEndMessage(incident, context)
    const message = { ...end, title: nameClusterInTitle(end.title, incident.cluster, clusterNames) }
    await outbox.put({ key: `end.${key}`, target: directTargetOf(way), message, stage: 0, language: context.language })
  }

  async #isSent(page: string, incidentId: string): Promise<boolean> {
    return (await this.#options.redis.sismember(this.#key(`paged:${incidentId}`), page)) === 1
  }

  async #markSent(page: string, incidentId: string): Promise<void> {
    const sentPagesKey = this.#key(`paged:${incidentId}`)
    await this.#options.redis.multi().sadd(sentPagesKey, page).expire(sentPagesKey, keepPagesSeconds).exec()
  }

  /** Sends a page to its person, or to the channels if it has no person. Skips a page that was already sent. */
  async #send({ id: page, person }: Page, incidentId: string, responders: readonly Responder[]): Promise<void> {
    const { incidents } = this.#options
    if (await this.#isSent(page, incidentId)) return

    // Reload the incident, because someone may have acknowledged it a moment ago.
    const incident = await incidents.get(incidentId)
    if (incident?.state !== 'open') return

    const responder = responders.find((candidate) => candidate.person === person)
    if (responder) await this.#notifyPerson(page, responder, incident)
    else await this.#notifyChannels(page, incident)
    await this.#markSent(page, incidentId)
  }

  /** Queues a push notification for each of the person's services, and a direct message unless they only have push. */
  async #notifyPerson(page: string, { person, accounts, services }: Responder, incident: Incident): Promise<void> {
    const { pushQueue, oncall } = this.#options
    const { id, alerts } = incident
    const cause = { kind: 'incident', id, alerts } as const
    for (const service of services) {
      await addAlerted(id, { person, way: service, page }, this.#options)
      await pushQueue?.add({ cause, person, service }, page)
    }

    const hasOnlyPush = accounts.length === 0 && services.length > 0
    const pending = { incident: id, page, person, at: oncall.now(), tried: 0 }
    if (!hasOnlyPush) await this.#tryNextAccount(pending, accounts, incident)
  }

  async #notifyChannels(page: string, incident: Incident): Promise<void> {
    const { posts, outbox, clusterNames = [] } = this.#options
    const state = incident.severity === 'critical' ? 'failed' : 'warning'
    for (const { target, renderContext } of posts(incident.cluster)) {
      const reminder = interpolate(renderContext.strings.incidents.unanswered, {
        title: incidentTitle(incident, renderContext),
      })
      const title = nameClusterInTitle(reminder, incident.cluster, clusterNames)
      const message = { title, state, incident: incident.id } as const
      await outbox.put({
        key: cardKey(page, target),
        target,
        audience: { cluster: incident.cluster },
        message,
        stage: 0,
      })
    }
  }

  /** Sends the direct message to the next untried account, or records a failure if there is none left. */
  async #tryNextAccount(pending: PendingPage, accounts: readonly Identity[], incident: Incident): Promise<void> {
    const { person, page, tried } = pending
    const identity = accounts[tried]
    if (identity === undefined) return this.#recordFailure(pending)

    const card = { key: cardKey(page, identity), person, identity }
    await addPageCard(incident.id, card, this.#options)
    await addAlerted(incident.id, { person, way: identity, page }, this.#options)
    await this.#putMessage(card, incident)
    await this.#storePending({ ...pending, tried: tried + 1 })
  }

  async #storePending(pending: PendingPage): Promise<void> {
    const { redis, recordCrypto } = this.#options
    await redis.hset(this.#key('pending'), pending.page, recordCrypto.wrap('oncall-pending', pending.page, pending))
  }

  async #recordFailure(pending: PendingPage): Promise<void> {
    const { page, person, incident, tried } = pending
    const notification = { how: 'person', to: person, result: 'failed', once: `${page}.failed` } as const
    await this.#options.incidents.recordNotification(incident, notification)

    // Keep tracking the page, so that we can still record it as delivered if a platform accepts it later.
    if (tried > 0) await this.#storePending({ ...pending, failed: true })
  }

  /**
   * Follows up on a pending page. Stops tracking it once it is delivered, a day old or unreadable. Otherwise tries the
   * person's next account when the previous one has timed out: the second after 30 s, the third after 60 s, and so on.
   */
  async #checkPage(page: string, sealed: string): Promise<void> {
    const { redis, recordCrypto, oncall, incidents, directory, firstLook } = this.#options
    const pending = recordCrypto.unwrap<PendingPage>('oncall-pending', page, sealed)
    const waitedMs = oncall.now() - (pending?.at ?? 0)
    const isFinished = !pending || waitedMs > giveUpAfterMs || (await this.#recordIfDelivered(pending))

    if (isFinished) {
      await redis.hdel(this.#key('pending'), page)
    } else if (!pending.failed && Math.abs(waitedMs) >= acceptTimeoutMs * pending.tried) {
      const incident = await incidents.get(pending.incident)
      if (incident?.state !== 'open' || !isOngoing(incident) || firstLook?.isAwaitedFor(incident)) return

      const responder = await findResponder(pending.person, incident.cluster, directory)
      await this.#tryNextAccount(pending, responder?.accounts ?? [], incident)
    }
  }

  /** Returns whether a platform has accepted the message, and if so records that in the incident's timeline. */
  async #recordIfDelivered({ page, person, incident }: PendingPage): Promise<boolean> {
    const { directory, cards, incidents } = this.#options
    for (const identity of directory.pages.reachOf(person).accounts) {
      const card = await cards.get(cardKey(page, identity))
      if (!card?.posted) continue

      const to = `${person} (${identity.split(':')[0]})`
      const notification = { how: 'person', to, result: 'delivered', once: `${page}.delivered` } as const
      await incidents.recordNotification(incident, notification)
      return true
    }
    return false
  }
}
