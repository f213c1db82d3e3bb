/**
 * A dead man's switch, because Quorum cannot report its own failure. It calls an external monitor at a fixed interval,
 * and the monitor raises the alarm when the calls stop.
 *
 * A heartbeat is sent only while the path of an alert works: every cluster is being polled, and a test message passes
 * through Redis to the bot. Its loop also requires that no critical loop fails.
 *
 * Every worker tries, and a Redis key with an expiry lets one of them send in each period. If that worker crashes
 * before it sends, the period has no heartbeat.
 */
import type { Outbox } from '../../../core/cards/outbox.ts'
import type { Secret } from '../../../core/secret.ts'
import type { CardStore } from '../../../engine/messaging/outbox.ts'
import { capExpiry } from '../../../engine/store/clock-steps.ts'
import type { Redis } from '../../../engine/store/redis.ts'

const maxLateMs = 30_000
const maxCheckIntervalMs = 5000
const requestTimeoutMs = 10_000
/** A cluster may miss this many polls before the heartbeat stops. */
const toleratedPolls = 5

interface WatchedCluster {
  polledAt: number | undefined
  pollMs: number
}

interface Options {
  redis: Redis
  prefix: string
  outbox: Outbox
  cards: Pick<CardStore, 'get'>
  intervalMs: number
  /** When each cluster was polled last, and how often it should be. */
  watched(): Promise<readonly WatchedCluster[]>
  /** Sends the heartbeat to the external monitor. */
  send(): Promise<void>
  now(): number
}

/**
 * The probe is a message that is sent only to test the way through Redis and the bot. Its title is the time of sending.
 * It has a platform of its own, so that it does not wait behind the messages of a chat platform.
 */
export const probePlatform = 'probe'
const probeKey = 'heartbeat'
/** A shorter interval also means that problems stop the heartbeat sooner. */
const lateAfterMs = (intervalMs: number) => Math.min(maxLateMs, 2 * intervalMs)

/** The bot "delivers" probes by doing nothing: that a probe arrived there is the result. */
export const probeSender = {
  platform: probePlatform,
  post: async () => 'delivered',
  edit: async () => {},
}

export class Heartbeat {
  readonly #options: Options

  constructor(options: Options) {
    this.#options = options
  }

  /** `sendIfDue` must be called this often. */
  get checkIntervalMs(): number {
    return Math.min(this.#options.intervalMs / 4, maxCheckIntervalMs)
  }

  /** Sends a heartbeat if all is well and no worker has sent one in this period. Returns whether it did. */
  async sendIfDue(): Promise<boolean> {
    const { redis, prefix, intervalMs, send } = this.#options
    await this.#sendProbe()
    if (!(await this.isWell())) return false

    await capExpiry(redis, `${prefix}:heartbeat`, intervalMs)
    const reserved = await redis.set(`${prefix}:heartbeat`, '1', 'PX', Math.max(1, intervalMs - 50), 'NX')
    if (reserved !== 'OK') return false

    try {
      await send()
    } catch (error) {
      // Lets this or another worker try again soon.
      await redis.del(`${prefix}:heartbeat`)
      throw error
    }
    return true
  }

  /** Sends the next probe when the last one has arrived. */
  async #sendProbe(): Promise<void> {
    const { outbox, cards, now } = this.#options
    const card = await cards.get(probeKey)
    const isInFlight = card && card.sent !== card.version
    if (isInFlight) return

    const message = { title: String(now()), state: 'ok' } as const
    await outbox.put({ key: probeKey, target: `${probePlatform}:${probeKey}`, message, order: card?.order ?? 0 })
  }

  /** Whether every cluster is polled and the probes arrive. A time from before the clock was set back proves neither. */
  async isWell(): Promise<boolean> {
    const { cards, watched, now, intervalMs } = this.#options
    const nowMs = now()
    const lateMs = lateAfterMs(intervalMs)

    const isPollLate = ({ polledAt, pollMs }: WatchedCluster) =>
      polledAt === undefined || Math.abs(nowMs - polledAt) > Math.max(lateMs, pollMs * toleratedPolls)
    const clusters = await watched()
    if (clusters.some(isPollLate)) return false

    const card = await cards.get(probeKey)
    if (!card || card.sent === 0) return false
    if (card.sent === card.version) return true

    // A probe may still be on its way, but not for long.
    const sentAtMs = Number(card.message.title)
    return Math.abs(nowMs - sentAtMs) <= lateMs
  }
}

/**
 * Sends one heartbeat. A monitor that has no route for POST gets a GET: Uptime Kuma before version 2 accepts nothing else.
 * @throws if the monitor accepts neither
 */
export async function sendHeartbeat(url: Secret): Promise<void> {
  const request = async (method: 'POST' | 'GET'): Promise<Response> => {
    const response = await fetch(url.reveal(), {
      method,
      redirect: 'error',
      signal: AbortSignal.timeout(requestTimeoutMs),
    })
    await response.body?.cancel()
    return response
  }

  let response = await request('POST')
  const lacksPostRoute = response.status === 404 || response.status === 405
  if (lacksPostRoute) response = await request('GET')
  if (!response.ok) throw new Error(`the heartbeat monitor answered with HTTP ${response.status}`)
}
