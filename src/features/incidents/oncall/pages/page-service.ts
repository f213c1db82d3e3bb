/**
 * Delivers a page, with which one person wakes another, and keeps its chat messages up to date.
 *
 * The bot sends the first direct message itself, so that it arrives even while no worker runs. Workers do the rest in
 * `follow`: push notifications, for which only they have the secrets, and the person's other chat accounts.
 *
 * Messages and pushes have keys that are derived from the page's id, and each message is rendered from the stored page.
 * So after a crash, or in several workers at once, the same calls update what exists and queue nothing twice.
 */
import type { WriteAudit } from '../../../../core/audit.ts'
import { CardStage, type Outbox } from '../../../../core/cards/outbox.ts'
import type { Language } from '../../../../core/language.ts'
import type { Target } from '../../../../core/message.ts'
import type { Strings } from '../../../../core/ports.ts'
import type { Identity } from '../../../../core/roles.ts'
import { clockSlackMs } from '../../../../core/time.ts'
import type { CardStore } from '../../../../engine/messaging/outbox.ts'
import type { RenderContext } from '../../cards/incident-lines.ts'
import { judgeHandover } from '../../handover.ts'
import type { Incidents, Notification } from '../../incidents.ts'
import { acceptTimeoutMs } from '../oncall-notifier.ts'
import { type Recipients, receiptTarget } from '../push/incident-subject.ts'
import type { PushQueue } from '../push/push-queue.ts'
import type { PushSubject } from '../push/push-steps.ts'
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
  reachOf(person: string): Reach
  renderContextOf(person: string, account?: Identity): Promise<RenderContext>
  now(): number
}

/** Used by both the bot and the workers. */
export class PageService implements Pages {
  readonly #options: Options

  constructor(options: Options) {
    this.#options = options
  }

  reachOf(person: string): Reach {
    return this.#options.reachOf(person)
  }

  get(id: string): Promise<PageState | undefined> {
    return this.#options.store.get(id)
  }

  async send(request: PageRequest): Promise<PageAdmission> {
    const admission = await this.#options.store.admit(request)
    if (admission.kind === 'admitted') await this.#updateMessages(request.id)
    return admission
  }

  async acknowledge(id: string, ack: Omit<PageAck, 'atMs'>, target: Target): Promise<void> {
    const { store, audit, now } = this.#options
    const page = await store.get(id)
    if (page && !page.ack) {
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

  /** Copies the end of a handover from its incident to its page. */
  async #recordOutcome(id: string): Promise<void> {
    const { store, incidents } = this.#options
    const page = await store.get(id)
    if (!page?.request.isHandover || !page.request.incident || page.outcome) return

    const incident = await incidents.get(page.request.incident.id)
    const outcome = incident ? judgeHandover(incident, id) : 'pending'
    if (outcome !== 'pending') await store.addOutcome(id, outcome)
  }

  /** Does what is due for the recent pages. Every worker calls it every second, and nothing is sent twice. */
  async follow(pushes: Pick<PushQueue, 'add'>): Promise<void> {
    const { store, now } = this.#options
    for (const id of await store.listRecent(now())) {
      const page = await store.get(id)
      if (!page) continue

      const { person, services } = page.request
      const pendingServices = services.filter((service) => !page.notifications.some(({ how }) => how === service))
      for (const service of pendingServices) await pushes.add({ cause: { kind: 'page', id }, person, service }, id)

      await this.#followDirectMessage(page)
      if (page.request.isHandover) await this.#recordOutcome(id)
      await this.#updateMessages(id)
    }
  }

  async readSubject(id: string): Promise<PushSubject | undefined> {
    const { store, renderContextOf, identityOf, now } = this.#options
    const page = await store.get(id)
    if (!page) return undefined

    return {
      isWaiting: needsAnswer(page) && isRecent(page, now()),
      write: async (person) => writePushMessage(page.request, (await renderContextOf(person)).language),
      record: (notification) => store.addNotification(id, notification).then(() => this.#updateMessages(id)),
      acknowledge: (person) => this.acknowledge(id, { by: identityOf(person), via: 'pushover' }, receiptTarget),
    }
  }

  /** Records that a platform has accepted the message. Until then it tries the person's accounts in turn, as alerts do. */
  async #followDirectMessage(page: PageState): Promise<void> {
    const { store, cards, now } = this.#options
    const { id, accounts, personName, atMs } = page.request
    const isDelivered = page.notifications.some(({ how, result }) => how === 'person' && result === 'delivered')
    if (isDelivered || accounts.length === 0) return

    const record = (result: Notification['result'], to: string): Promise<void> =>
      store.addNotification(id, { how: 'person', to, result, once: `person.${result}` })

    for (const account of accounts) {
      const card = await cards.get(toPageCardKey(id, account))
      if (card?.posted) return record('delivered', `${personName} (${account.split(':')[0]})`)
    }
    if (!needsAnswer(page)) return

    // After the clock was set back, nobody knows how long the page has waited, so every account is tried.
    const wasClockSetBack = atMs > now() + clockSlackMs
    const dueCount = wasClockSetBack ? accounts.length : Math.floor((now() - atMs) / acceptTimeoutMs) + 1
    for (const account of accounts.slice(0, dueCount)) await this.#putDirectMessage(page, account)
    if (dueCount > accounts.length) await record('failed', personName)
  }

  async #updateMessages(id: string): Promise<void> {
    const { store, cards } = this.#options
    const page = await store.get(id)
    if (!page) return

    for (const [index, account] of page.request.accounts.entries()) {
      const isTried = index === 0 || (await cards.get(toPageCardKey(id, account))) !== undefined
      if (isTried) await this.#putDirectMessage(page, account)
    }
    await this.#updateStatusCard(page)
    if (page.request.isHandover) await this.#notifySender(page)
  }

  /**
   * Tells the sender of an acceptance or a long silence in a direct message, because an edited card notifies nobody.
   */
  async #notifySender(page: PageState): Promise<void> {
    const { outbox, cards, renderContextOf, now } = this.#options
    const { id, by, atMs } = page.request
    const put = async (key: string): Promise<void> => {
      const { language } = await renderContextOf(by, by)
      const message = writeSenderNotice(page, language)
      await outbox.put({ key, target: by, message, language, order: getCardOrder(page) })
    }

    const reminderKey = `handover.${id}.unanswered`
    const isOverdue = !page.outcome && now() - atMs >= handoverReminderMinutes * 60_000
    if (isOverdue || (await cards.get(reminderKey))) await put(reminderKey)
    if (page.outcome === 'accepted') await put(`handover.${id}.accepted`)
  }

  async #putDirectMessage(page: PageState, account: Identity): Promise<void> {
    const { outbox, renderContextOf } = this.#options
    const context = await renderContextOf(page.request.person, account)
    await outbox.put({
      key: toPageCardKey(page.request.id, account),
      target: account,
      message: writeDirectMessage(page, context),
      language: context.language,
      order: getCardOrder(page),
    })
  }

  /** The command's own answer says where the card is and who asked, so nothing is shown before that is stored. */
  async #updateStatusCard(page: PageState): Promise<void> {
    const { outbox, cards, strings } = this.#options
    const answer = await cards.get(page.request.id)
    if (!answer?.message.request) return

    const { key, target, thread, language = 'en' } = answer
    const message = {
      ...writeStatusCard(page, { language, strings: strings[language] }),
      request: answer.message.request,
    }
    const card = { key, target, language, message, order: getCardOrder(page) }
    await outbox.put(thread === undefined ? card : { ...card, thread, message: { ...message, thread } })
  }
}

const getCardOrder = (page: PageState): number => CardStage.final + countFacts(page)
