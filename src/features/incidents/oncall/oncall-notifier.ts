/**
 * Sends the notifications ("pages") of open incidents: direct messages, push notifications and reminders in the
 * channels.
 *
 * Every worker runs this each second. Which pages are due follows from the incident and the time alone (`pagesDue`), so
 * there are no timers to lose. A page is marked as sent only after it is queued. After a crash in between, or in two
 * workers at once, it is queued again under the same key, made of incident, alert, step and person, which adds no
 * second message to the queue.
 *
 * A person can have several chat accounts. If Slack has not accepted the message after 30 seconds, for example, their
 * Discord account is tried. The result is recorded in the incident's timeline.
 */
import type { Outbox } from '../../../core/cards/outbox.ts'
import { interpolate } from '../../../core/language.ts'
import { buttonId } from '../../../core/message.ts'
import type { Identity } from '../../../core/roles.ts'
import type { CardStore } from '../../../engine/messaging/outbox.ts'
import type { Keyspace } from '../../../engine/store/record-crypto.ts'
import { nameClusterInTitle } from '../../../orders/name-cluster.ts'
import { incidentCard } from '../cards/incident-card.ts'
import type { RenderContext } from '../cards/incident-lines.ts'
import { incidentTitle } from '../cards/incident-title.ts'
import { cardKey, type IncidentChannel } from '../cards/post-incident.ts'
import type { Incident, Incidents } from '../incidents.ts'
import { findButtonCluster } from '../power-cut.ts'
import type { Oncall } from './oncall.ts'
import { addPageCard, keepPagesSeconds, type PageCard, readPageCards } from './page-cards.ts'
import { type OncallContext, type Page, pagesDue, readOncallContext } from './paging.ts'
import type { PushService } from './push/push.ts'
import type { PushQueue } from './push/push-queue.ts'

interface Options extends Keyspace {
  incidents: Incidents
  oncall: Oncall
  outbox: Outbox
  cards: CardStore
  /** With several, each notification names its cluster. */
  clusterNames?: readonly string[]
  /** A person's accounts, in the order in which to try them. A person who cannot be reached has none. */
  accountsOf(person: string): readonly Identity[]
  /** Without it, people get only direct messages. */
  push?: { queue: PushQueue; servicesOf(person: string): readonly PushService[] }
  /** The person's language and time zone. */
  renderContextOf(person: string, account: Identity): Promise<RenderContext>
  posts(cluster: string): readonly IncidentChannel[]
  /** Sends changes of an incident to the pager, if one is configured. Returns whether none is left to send. */
  updatePager?: ((incident: Incident, context: OncallContext) => Promise<boolean>) | undefined
}

/** A direct message that the platform has not accepted yet. */
interface PendingPage {
  incident: string
  page: string
  person: string
  /** Milliseconds: when the first account was tried. */
  at: number
  /** How many of the person's accounts were tried. */
  tried: number
  /** All accounts were tried, and the incident says so. */
  failed?: true
}

/** The next account is tried if the platform of the previous one has not accepted the message within this time. */
export const acceptTimeoutMs = 30_000
const giveUpAfterMs = 24 * 3600_000
/** Direct messages about a resolved incident are updated for this long. */
const updateResolvedForMs = 24 * 3600_000
const changesPerRead = 200
/** Discord refuses a whole message for one longer id, and the key of a direct message contains the person's name. */
const maxButtonIdLength = 100

/** Keeps the open incidents in memory. A new process rebuilds that list from the log of changed incidents. */
export class OncallNotifier {
  readonly #options: Options
  /** Incidents that are open, or resolved and the pager does not know it yet. */
  readonly #incidents = new Map<string, Incident>()
  /** Incidents whose direct messages do not show their last change yet. */
  readonly #outdatedIds = new Set<string>()
  /** How far the log of changed incidents has been read. */
  #changeSeq = 0

  constructor(options: Options) {
    this.#options = options
  }

  /** Sends everything that is due now. Call it every second. */
  async notify(): Promise<void> {
    const { oncall, updatePager, redis } = this.#options
    await this.#readChanges()
    const context = await readOncallContext(oncall)

    // An error with one incident must not stop the notifications of the others, so it is thrown at the end.
    let failure: Error | undefined
    for (const incident of this.#incidents.values()) {
      try {
        if (this.#outdatedIds.has(incident.id)) await this.#updateMessages(incident)
        this.#outdatedIds.delete(incident.id)

        const isPagerDone = !updatePager || (await updatePager(incident, context))
        for (const page of pagesDue(incident, context)) await this.#send(page, incident.id)
        if (incident.state === 'resolved' && isPagerDone) this.#incidents.delete(incident.id)
      } catch (cause) {
        failure ??= new Error(`incident ${incident.id}`, { cause })
      }
    }

    for (const [page, sealed] of Object.entries(await redis.hgetall(this.#key('pending')))) {
      await this.#checkPage(page, sealed).catch((cause) => {
        failure ??= new Error(`page ${page}`, { cause })
      })
    }
    if (failure) throw failure
  }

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

  /** Direct messages show the same card as the channels, so they change with the incident. */
  async #updateMessages(incident: Incident): Promise<void> {
    for (const card of await readPageCards(incident.id, this.#options)) await this.#putMessage(card, incident)
  }

  async #putMessage({ key, person, identity }: PageCard, incident: Incident): Promise<void> {
    const { renderContextOf, outbox, clusterNames = [] } = this.#options
    const context = await renderContextOf(person, identity)
    const card = incidentCard(incident, context)
    const message = { ...card, title: nameClusterInTitle(card.title, incident.cluster, clusterNames) }
    if (card.actions && identity.startsWith('discord:')) {
      message.actions = card.actions.filter((action) => buttonId(action, key).length <= maxButtonIdLength)
    }

    const cluster = findButtonCluster(incident)
    await outbox.put({ key, target: identity, cluster, message, order: incident.version, language: context.language })
  }

  /** Sends a page once: to its person, or to the channels if it has none. */
  async #send({ id: page, person }: Page, incidentId: string): Promise<void> {
    const { redis, incidents } = this.#options
    const sentPagesKey = this.#key(`paged:${incidentId}`)
    const isSent = (await redis.sismember(sentPagesKey, page)) === 1
    if (isSent) return

    // Somebody may have acknowledged it a moment ago.
    const incident = await incidents.get(incidentId)
    if (incident?.state !== 'open') return

    if (person === undefined) await this.#notifyChannels(page, incident)
    else await this.#notifyPerson(page, person, incident)
    await redis.multi().sadd(sentPagesKey, page).expire(sentPagesKey, keepPagesSeconds).exec()
  }

  async #notifyPerson(page: string, person: string, incident: Incident): Promise<void> {
    const { accountsOf, push, oncall } = this.#options
    const { id, alerts } = incident
    const services = push?.servicesOf(person) ?? []
    const cause = { kind: 'incident', id, alerts } as const
    for (const service of services) await push?.queue.add({ cause, person, service }, page)

    const hasOnlyPush = accountsOf(person).length === 0 && services.length > 0
    if (!hasOnlyPush) await this.#tryNextAccount({ incident: id, page, person, at: oncall.now(), tried: 0 }, incident)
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
      await outbox.put({ key: cardKey(page, target), target, message, order: 0 })
    }
  }

  async #tryNextAccount(pending: PendingPage, incident: Incident): Promise<void> {
    const { accountsOf } = this.#options
    const { person, page, tried } = pending
    const identity = accountsOf(person)[tried]
    if (identity === undefined) return this.#recordFailure(pending)

    const card = { key: cardKey(page, identity), person, identity }
    await addPageCard(incident.id, card, this.#options)
    await this.#putMessage(card, incident)
    await this.#storePending({ ...pending, tried: tried + 1 })
  }

  async #storePending(pending: PendingPage): Promise<void> {
    const { redis, recordCrypto } = this.#options
    await redis.hset(this.#key('pending'), pending.page, recordCrypto.wrap('oncall-pending', pending.page, pending))
  }

  async #recordFailure(pending: PendingPage): Promise<void> {
    const { page, person, incident, tried, failed } = pending
    if (failed) return

    const notification = { how: 'person', to: person, result: 'failed', once: `${page}.failed` } as const
    await this.#options.incidents.recordNotification(incident, notification)

    // The platform may still accept a message later, which is then recorded as delivered.
    if (tried > 0) await this.#storePending({ ...pending, failed: true })
  }

  async #checkPage(page: string, sealed: string): Promise<void> {
    const { redis, recordCrypto, oncall, incidents } = this.#options
    const pending = recordCrypto.unwrap<PendingPage>('oncall-pending', page, sealed)
    const waitedMs = oncall.now() - (pending?.at ?? 0)
    const isFinished = !pending || waitedMs > giveUpAfterMs || (await this.#recordIfDelivered(pending))

    if (isFinished) {
      await redis.hdel(this.#key('pending'), page)
    } else if (Math.abs(waitedMs) >= acceptTimeoutMs * pending.tried) {
      const incident = await incidents.get(pending.incident)
      if (incident?.state === 'open') await this.#tryNextAccount(pending, incident)
    }
  }

  /** Returns whether a platform has accepted the message, and if so adds that to the incident's timeline. */
  async #recordIfDelivered({ page, person, tried, incident }: PendingPage): Promise<boolean> {
    const { accountsOf, cards, incidents } = this.#options
    for (const identity of accountsOf(person).slice(0, tried)) {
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
