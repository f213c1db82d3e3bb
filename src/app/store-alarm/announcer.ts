/**
 * Sends the notices of the alarm that Redis takes no writes. They bypass the outbox, which is in Redis.
 *
 * This file therefore does the outbox's work in memory: it tries each recipient until the notice arrives, is refused
 * permanently, or is no longer true. The bot supplies the deliveries to chats, and a worker those to phones and the
 * pager.
 *
 * A restart forgets the retries but not the open alerts, so their end still reaches the people who were woken.
 */
import { backoffMs } from '../../core/backoff.ts'
import { Gone } from '../../core/cards/sending.ts'
import type { Language } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import { pause } from '../../core/pause.ts'
import { PagerRefused } from '../../features/incidents/oncall/pagerduty.ts'
import { PushError } from '../../features/incidents/oncall/push/push.ts'
import type { Runtime } from '../runtime.ts'
import type { AlarmMemory, Contact, OpenAlert } from './memory.ts'
import { describeNotice } from './notice-cards.ts'
import type { Notice } from './store-outage.ts'

export interface Announcement {
  /** The same in every process, so that platforms can recognize a second copy. */
  id: string
  /** Without one, it concerns all clusters. */
  cluster: string | undefined
  /** An alert wakes people. Any other notice ends the alerts in `ended`. */
  isAlert: boolean
  ended: readonly OpenAlert[]
  contacts: readonly Contact[]
  turn: AlarmMemory['turn']
  messageIn(language: Language): Message
}

export interface Delivery {
  /** For the log. */
  to: string
  delayMs?: number
  send(): Promise<unknown>
}

/** Lists the deliveries that one kind of process can make with its secrets. */
export type ListDeliveries = (announcement: Announcement) => Delivery[]

/** Pushover asks for this pause after a failure. */
const minRetryDelayMs = 5000

export class Announcer {
  readonly #runtime: Runtime
  readonly #memory: AlarmMemory
  readonly #listDeliveries: ListDeliveries
  readonly #sendingById = new Map<string, AbortController>()

  constructor(runtime: Runtime, memory: AlarmMemory, listDeliveries: ListDeliveries) {
    this.#runtime = runtime
    this.#memory = memory
    this.#listDeliveries = listDeliveries
  }

  announce(notice: Notice): void {
    const announcement = this.#toAnnouncement(notice)
    const { id, isAlert, ended, contacts } = announcement
    this.#runtime.log.warn({ notice: notice.kind }, announcement.messageIn('en').title)

    const alerts = this.#memory.alerts.filter((alert) => alert.id !== id && !ended.includes(alert))
    if (isAlert) alerts.push({ id, contact: contacts[0] })
    this.#memory.setAlerts(alerts)

    // What no longer holds must not arrive late, least of all "shut down by hand".
    for (const alert of ended) this.#sendingById.get(alert.id)?.abort()

    const sending = new AbortController()
    this.#sendingById.set(id, sending)
    const deliveries = this.#listDeliveries(announcement).map((delivery) => this.#deliver(delivery, sending.signal))
    void Promise.all(deliveries).then(() => this.#sendingById.delete(id))
  }

  stop(): void {
    for (const sending of this.#sendingById.values()) sending.abort()
  }

  #toAnnouncement(notice: Notice): Announcement {
    const { recordCrypto, nodes } = this.#runtime
    const { outageId, alerts, turn } = this.#memory
    const { cluster, cut } = 'cluster' in notice ? notice : { cluster: undefined, cut: 0 }
    const idOf = (kind: Notice['kind']): string => recordCrypto.name([outageId, kind, cluster ?? '', cut])

    let ended: OpenAlert[] = []
    if (notice.kind === 'stores-again') ended = alerts
    if (notice.kind === 'on-mains') ended = alerts.filter(({ id }) => id === idOf('on-battery'))

    // The end goes to those who were woken, also after a handoff.
    const isAlert = notice.kind === 'cannot-store' || notice.kind === 'on-battery'
    const people = isAlert ? [this.#memory.findOncall()] : ended.map(({ contact }) => contact)
    const contactsByPerson = new Map(
      people.filter((contact) => contact !== undefined).map((contact) => [contact.person, contact]),
    )

    const nodeNames = nodes.get(cluster ?? '')?.names ?? 'unknown'
    return {
      id: idOf(notice.kind),
      cluster,
      isAlert,
      ended,
      contacts: [...contactsByPerson.values()],
      turn,
      messageIn: (language) => describeNotice(notice, language, nodeNames === 'unknown' ? [] : nodeNames),
    }
  }

  async #deliver({ to, delayMs = 0, send }: Delivery, signal: AbortSignal): Promise<void> {
    if (delayMs > 0) await pause(delayMs, signal)

    for (let attempt = 1; !signal.aborted; attempt++) {
      try {
        await send()
        return
      } catch (error) {
        const { message, retryAfterMs = 0 } = error as Error & { retryAfterMs?: number }
        this.#runtime.log.warn({ to, error: message }, 'a notice about Redis was not sent')
        if (isPermanentRefusal(error)) return

        await pause(Math.max(minRetryDelayMs, backoffMs(attempt), retryAfterMs), signal)
      }
    }
  }
}

const isPermanentRefusal = (error: unknown): boolean =>
  error instanceof Gone || error instanceof PagerRefused || (error instanceof PushError && !error.isTemporary)
