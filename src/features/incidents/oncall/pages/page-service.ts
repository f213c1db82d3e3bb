/**
 * Delivers the urgent notifications that users send each other with the `page` command, and keeps their chat messages
 * up to date. A page can also be a handover, which asks the recipient to take over an incident.
 *
 * The bot process queues the first direct message itself, so that it arrives even if no worker process is running.
 * Workers do the rest in `follow`: they send the push notifications (only they have the secrets for that) and try the
 * recipient's other chat accounts.
 *
 * The key of every message and push notification is derived from the page's ID, and messages are rendered from the
 * stored page. Repeating a call after a crash, or in several workers at once, therefore never creates a duplicate.
 */

import type { WriteAudit } from '../../../../core/audit.ts'
import { type Card, CardStage, type Outbox } from '../../../../core/cards/outbox.ts'
import { directTargetOf } from '../../../../core/direct-messages.ts'
import type { Language } from '../../../../core/language.ts'
import type { Target } from '../../../../core/message.ts'
import type { Strings } from '../../../../core/ports.ts'
import type { Identity } from '../../../../core/roles.ts'
import { clockSlackMs } from '../../../../core/time.ts'
import type { CardStore } from '../../../../engine/messaging/card-store.ts'
import { awaitsTaker } from '../../../../orders/flow/role-request-cards.ts'
import type { RenderContext } from '../../cards/incident-lines.ts'
import { judgeHandover } from '../../handover.ts'
import type { Incidents, Notification } from '../../incidents.ts'
import type { Alerted } from '../alerted.ts'
import { acceptTimeoutMs } from '../oncall-notifier.ts'
import { type Recipients, receiptTarget } from '../push/incident-subject.ts'
import type { PushQueue } from '../push/push-queue.ts'
import type { PushSubject } from '../push/push-steps.ts'
import { isResponder, mayBeAlerted } from '../responders.ts'
import { writeSenderNotice } from './handover-messages.ts'
import { writeDirectMessage, writePushMessage, writeStatusCard } from './page-messages.ts'
import type { PageStore } from './page-store.ts'
import {
  countFacts,
  handoverReminderMinutes,
  isRecent,
  needsAnswer,
  type PageAck,
  type PageAdmission,
  type PageOutcome,
  type PageRequest,
  type PageState,
  type Pages,
  type Reach,
  toPageCardKey,
} from './pages.ts'

interface Options extends Recipients {
  store: PageStore
  incidents: Pick<Incidents, 'get'>
  outbox: Outbox
  cards: Pick<CardStore, 'get'>
  audit: WriteAudit
  strings: Record<Language, Strings>
  /** Returns the language and time zone in which to format messages for the person. */
  renderContextOf(person: string, account?: Identity): Promise<RenderContext>
  now(): number
}

export class PageService implements Pages {
  readonly #options: Options

  constructor(options: Options) {
    this.#options = options
  }

  reachOf(person: string): Reach {
    return this.#options.directory.pages.reachOf(person)
  }

  get(id: string): Promise<PageState | undefined> {
    return this.#options.store.get(id)
  }

  /** Stores the page and queues its first direct message, unless it is a duplicate or exceeds the rate limit. */
  async send(request: PageRequest): Promise<PageAdmission> {
    const admission = await this.#options.store.admit(request)
    if (admission.kind !== 'admitted') return admission

    await this.#noteAlerted(request, [...request.accounts.slice(0, 1), ...request.services])
    await this.#updateMessages(request.id)
    return admission
  }

  /** Has the recipient told when the page's incident ends, unless it has ended already. */
  async #noteAlerted(request: PageRequest, ways: readonly Alerted['way'][]): Promise<void> {
    const { store, incidents } = this.#options
    const incident = request.incident && (await incidents.get(request.incident.id))
    if (incident && incident.state !== 'resolved') await store.addAlerted(request, ways)
  }

  async acknowledge(id: string, ack: Omit<PageAck, 'atMs'>, target: Target): Promise<void> {
    const { store, audit, now } = this.#options
    const page = await store.get(id)
    if (page && !page.ack && (!page.outcome || (page.request.isHandover && page.outcome !== 'revoked'))) {
      const line = `page ${page.request.personName}`
      await audit({ kind: 'acknowledged', who: ack.by, target, card: id, path: 'page', line, action: 'ack' })
      await store.addAck(id, { ...ack, atMs: now() })
    }

    await this.#updateMessages(id)
  }

  async followHandover(id: string): Promise<void> {
    await this.#recordOutcome(id)
    await this.#updateMessages(id)
  }

  async followRoleRequest(id: string, card: string): Promise<void> {
    const { store } = this.#options
    // The page doesn't exist if its rate limit has rejected it.
    if (!(await store.get(id))) return

    await store.addRoleRequest(id, card)
    await this.#recordOutcome(id)
    await this.#updateMessages(id)
  }

  async revokePagesOf(accounts: readonly Identity[]): Promise<number> {
    const { store } = this.#options
    let count = 0
    for (const id of await store.listFollowed()) {
      const page = await store.get(id)
      if (!page || page.request.isHandover || !needsAnswer(page)) continue
      const parties = [page.request.by, ...page.request.accounts]
      if (!parties.some((account) => accounts.includes(account))) continue

      await store.addOutcome(page.request, 'revoked')
      await this.#updateMessages(id)
      count++
    }
    return count
  }

  /** Ends the page if what it asks for is over. */
  async #recordOutcome(id: string): Promise<void> {
    const { store } = this.#options
    const page = await store.get(id)
    if (!page || page.outcome) return

    const outcome = await (page.request.isHandover ? this.#judgeHandover(page) : this.#judgePage(page))
    if (outcome !== 'pending') await store.addOutcome(page.request, outcome)
  }

  async #judgeHandover({ request }: PageState): Promise<PageOutcome | 'pending'> {
    const incident = request.incident && (await this.#options.incidents.get(request.incident.id))
    // An incident is only deleted after it was resolved.
    return incident ? judgeHandover(incident, request.id) : 'resolved'
  }

  async #judgePage(page: PageState): Promise<PageOutcome | 'pending'> {
    const { incidents, now } = this.#options
    const roleRequest = (await this.#readRequestCard(page))?.roleRequest
    if (roleRequest) return awaitsTaker(roleRequest) ? 'pending' : 'taken'
    if (page.ack) return 'pending'

    const { incident } = page.request
    if (incident?.isOpen && (await incidents.get(incident.id))?.state === 'resolved') return 'resolved'
    return isRecent(page, now()) ? 'pending' : 'expired'
  }

  async #readRequestCard({ roleRequest }: PageState): Promise<Card | undefined> {
    return roleRequest === undefined ? undefined : this.#options.cards.get(roleRequest)
  }

  /**
   * Continues the delivery of all recent pages, and ends those that are over. Every worker calls this once a second. A
   * page is followed for an hour, and a handover until it has ended.
   */
  async follow(pushes: Pick<PushQueue, 'add'>): Promise<void> {
    const { store, now } = this.#options
    for (const id of await store.listFollowed()) {
      const page = await store.get(id)
      const isDeliverable = page !== undefined && isRecent(page, now())
      if (isDeliverable) await this.#deliver(page, pushes)

      await this.#recordOutcome(id)
      await this.#updateMessages(id)

      const isOpenHandover = page?.request.isHandover && !page.outcome
      if (!isDeliverable && !isOpenHandover) await store.stopFollowing(id)
    }
  }

  async #deliver(page: PageState, pushes: Pick<PushQueue, 'add'>): Promise<void> {
    const { id, person, services } = page.request
    const pendingServices = services.filter((service) => !page.notifications.some(({ how }) => how === service))
    // The page's ID is the deduplication key, so queueing the same push every second sends it only once.
    for (const service of pendingServices) await pushes.add({ cause: { kind: 'page', id }, person, service }, id)

    await this.#followDirectMessage(page)
  }

  /** Returns the callbacks through which the push queue renders this page, records results and acknowledges it. */
  async readSubject(id: string, person: string): Promise<PushSubject | undefined> {
    const { store, renderContextOf, identityOf, directory, now } = this.#options
    const page = await store.get(id)
    if (!page) return undefined

    const isCurrent = needsAnswer(page) && isRecent(page, now())
    return {
      isWaiting: isCurrent && (await isResponder(person, await this.#findCluster(page), directory)),
      write: async () => writePushMessage(page, (await renderContextOf(person)).language),
      record: (notification) => store.addNotification(id, notification).then(() => this.#updateMessages(id)),
      acknowledge: () => this.acknowledge(id, { by: identityOf(person), via: 'pushover' }, receiptTarget),
    }
  }

  /**
   * Records the page as delivered once a chat platform has accepted the direct message. Until then, tries one more of
   * the recipient's accounts every `acceptTimeoutMs`, and records a failure after the last.
   */
  async #followDirectMessage(page: PageState): Promise<void> {
    const { store, cards, now } = this.#options
    const { id, accounts, personName, atMs } = page.request
    // `how` is `person` for a direct message in chat, and the service's name for a push notification.
    const isDelivered = page.notifications.some(({ how, result }) => how === 'person' && result === 'delivered')
    if (isDelivered || accounts.length === 0) return

    const record = (result: Notification['result'], to: string): Promise<void> =>
      store.addNotification(id, { how: 'person', to, result, once: `person.${result}` })

    for (const account of accounts) {
      const card = await cards.get(toPageCardKey(id, account))
      if (card?.posted) return record('delivered', `${personName} (${account.split(':')[0]})`)
    }
    if (!needsAnswer(page)) return

    // If the clock was set back, we can't tell how long the page has been waiting, so try every account now.
    const wasClockSetBack = atMs > now() + clockSlackMs
    const dueAccountCount = wasClockSetBack ? accounts.length : Math.floor((now() - atMs) / acceptTimeoutMs) + 1
    if (dueAccountCount > 1) await this.#noteAlerted(page.request, accounts.slice(1, dueAccountCount))
    for (const account of accounts.slice(0, dueAccountCount)) await this.#putDirectMessage(page, account)
    if (dueAccountCount > accounts.length) await record('failed', personName)
  }

  /**
   * Re-renders the page's messages. The recipient's first account always gets one, the others only if already tried.
   */
  async #updateMessages(id: string): Promise<void> {
    const { store, cards } = this.#options
    const page = await store.get(id)
    if (!page) return

    for (const [index, account] of page.request.accounts.entries()) {
      const isTried = index === 0 || (await cards.get(toPageCardKey(id, account))) !== undefined
      if (isTried) await this.#putDirectMessage(page, account)
    }
    // Once a role request no longer waits, it shows its own state to the sender.
    const isReplacedByRequest = page.outcome === 'taken' && !page.request.isHandover
    if (!isReplacedByRequest) await this.#updateStatusCard(page)
    if (page.request.isHandover) await this.#notifySender(page)
  }

  /**
   * Sends the sender a direct message when a handover is accepted or overdue. Editing the status message isn't enough,
   * because an edit doesn't trigger a notification.
   */
  async #notifySender(page: PageState): Promise<void> {
    const { outbox, cards, renderContextOf, now } = this.#options
    const { id, by, atMs } = page.request
    const putNotice = async (key: string): Promise<void> => {
      if (!(await this.#mayReceive(page, by))) return

      const { language } = await renderContextOf(by, by)
      const message = writeSenderNotice(page, language)
      await outbox.put({ key, target: directTargetOf(by), message, language, stage: getCardStage(page) })
    }

    const reminderKey = `handover.${id}.unanswered`
    const isOverdue = !page.outcome && now() - atMs >= handoverReminderMinutes * 60_000
    // If a reminder already exists, keep updating it so that it shows the outcome.
    if (isOverdue || (await cards.get(reminderKey))) await putNotice(reminderKey)
    if (page.outcome === 'accepted') await putNotice(`handover.${id}.accepted`)
  }

  /** Returns the cluster of the page's incident, or `undefined` if the page is about no incident. */
  async #findCluster({ request }: PageState): Promise<string | undefined> {
    const incident = request.incident && (await this.#options.incidents.get(request.incident.id))
    return incident?.cluster
  }

  /** Returns whether an account may still get messages about the page. Its role may have changed since it was sent. */
  async #mayReceive(page: PageState, account: Identity): Promise<boolean> {
    return mayBeAlerted(account, await this.#findCluster(page), this.#options.directory)
  }

  /** Queues the direct message to one account, or an edit of it if the outbox already has its key. */
  async #putDirectMessage(page: PageState, account: Identity): Promise<void> {
    const { outbox, cards, renderContextOf } = this.#options
    const key = toPageCardKey(page.request.id, account)
    // Close the message of a person who has been removed too, or it would keep its buttons.
    const closesMessage = page.outcome !== undefined && (await cards.get(key))?.message.state === 'waiting'
    if (!closesMessage && !(await this.#mayReceive(page, account))) return

    const context = await renderContextOf(page.request.person, account)
    const requestCard = await this.#readRequestCard(page)
    // A revoked page no longer offers the request, which may still be open to others.
    const roleRequest = page.outcome === 'revoked' ? undefined : requestCard?.roleRequest
    await outbox.put({
      key,
      target: directTargetOf(account),
      message: writeDirectMessage(page, context, roleRequest),
      roleRequest,
      language: context.language,
      stage: getCardStage(page),
    })
  }

  /**
   * Replaces the `page` command's reply with the current status. Does nothing until that reply has been stored, because
   * we need its channel.
   */
  async #updateStatusCard(page: PageState): Promise<void> {
    const { outbox, cards, strings } = this.#options
    const commandReply = await cards.get(page.request.id)
    if (!commandReply?.message.request) return

    const { key, target, thread, audience, language = 'en' } = commandReply
    const message = writeStatusCard(page, { language, strings: strings[language] })
    const card = { key, target, audience, language, message, stage: getCardStage(page) }
    await outbox.put(thread === undefined ? card : { ...card, thread })
  }
}

/** Returns a version number that grows as the page progresses, so that the outbox can drop outdated updates. */
const getCardStage = (page: PageState): number => CardStage.final + countFacts(page)
