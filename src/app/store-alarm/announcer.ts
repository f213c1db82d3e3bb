/**
 * Sends the notices of the alarm that we raise when Redis stops accepting writes.
 *
 * Normal messages go through an outbox in Redis, which isn't available now. So this file does the outbox's work in
 * memory: it retries each recipient until the notice is delivered, permanently rejected, or no longer true. The caller
 * supplies the actual deliveries. The bot sends to chats, and a worker to phones and the pager.
 *
 * A restart loses the pending retries, but the open alerts are saved on disk. The all-clear therefore still reaches the
 * people who were alerted.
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

/** A notice together with its recipients, ready to be delivered. */
export interface Announcement {
  /** The same in every process, so that the receiving platforms can detect duplicates. */
  id: string
  /** Undefined if the notice concerns all clusters. */
  cluster: string | undefined
  /** Whether this is an alert that should wake people up. Any other notice resolves the alerts in `ended`. */
  isAlert: boolean
  ended: readonly OpenAlert[]
  contacts: readonly Contact[]
  /** Whether this process is the primary sender or a standby. */
  turn: AlarmMemory['turn']
  messageIn(language: Language): Message
}

/** One way of sending an announcement, such as to one chat channel or one phone. */
export interface Delivery {
  /** Describes the recipient in log messages. */
  to: string
  /** How long to wait before the first attempt. */
  delayMs?: number
  send(): Promise<unknown>
}

/** Returns the deliveries that this kind of process (bot or worker) has the secrets for. */
export type ListDeliveries = (announcement: Announcement) => Delivery[]

/** The minimum delay before a retry, as requested by Pushover. */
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

  /** Updates the list of open alerts, and starts delivering the notice in the background. */
  announce(notice: Notice): void {
    const announcement = this.#toAnnouncement(notice)
    const { id, isAlert, ended, contacts } = announcement
    this.#runtime.log.warn({ notice: notice.kind }, announcement.messageIn('en').title)

    const alerts = this.#memory.alerts.filter((alert) => alert.id !== id && !ended.includes(alert))
    if (isAlert) alerts.push({ id, contact: contacts[0] })
    this.#memory.setAlerts(alerts)

    // Cancel the retries of the alerts that have ended. An outdated "shut down by hand" in particular must not arrive
    // late.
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
    // `cut` numbers a cluster's power cuts. With the outage ID, it gives each notice an ID that all processes agree on.
    const { cluster, cut } = 'cluster' in notice ? notice : { cluster: undefined, cut: 0 }
    const idOf = (kind: Notice['kind']): string => recordCrypto.name([outageId, kind, cluster ?? '', cut])

    // The recovery of Redis ends all alerts, while the return of power only ends the alert for that power cut.
    let ended: OpenAlert[] = []
    if (notice.kind === 'stores-again') ended = alerts
    if (notice.kind === 'on-mains') ended = alerts.filter(({ id }) => id === idOf('on-battery'))

    // An alert goes to whoever is on call now. The all-clear goes to the people who were alerted, even after a shift
    // change.
    const isAlert = notice.kind === 'cannot-store' || notice.kind === 'on-battery'
    const people = isAlert ? [this.#memory.findOncall(cluster)] : ended.map(({ contact }) => contact)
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
