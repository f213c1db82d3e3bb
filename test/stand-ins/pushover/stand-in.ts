/**
 * A fake Pushover server on loopback, for testing push notifications. It implements sending messages, polling their
 * receipts and cancelling them by tag, with the rules from https://pushover.net/api and /api/receipts.
 *
 * An emergency message (priority 2) keeps "ringing" until it is acknowledged, is cancelled or expires.
 */
import { randomBytes, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text as readText } from 'node:stream/consumers'

export interface QueuedMessage {
  user: string
  title: string
  message: string
  priority: number
  tags: string[]
  /** Only emergency messages have a receipt and an expiry time. */
  receipt?: string
  expiresAtMs?: number
  isAcknowledged: boolean
  isCancelled: boolean
  /** The times at which the receipt was polled. */
  polledAtMs: number[]
}

interface Reply {
  status: number
  body: object
}

/**
 * A failure to inject: an HTTP status instead of queuing the message, or `lost-answer`, which queues the message and
 * then drops the connection.
 */
type Mishap = { status: number; headers?: Record<string, string> } | 'lost-answer'

/** The minimum time between two polls of the same receipt. */
const minGapMs = 5000

/** Generates a token, user key or receipt. Each has 30 letters and digits. */
const makeKey = (): string => randomBytes(15).toString('hex')

const refuse = (parameter: string, why: string): Reply => ({
  status: 400,
  body: { [parameter]: 'invalid', errors: [`${parameter} ${why}`], status: 0 },
})

const countCharacters = (text: string): number => Array.from(text).length

export class PushoverStandIn {
  readonly token = makeKey()
  readonly messages: QueuedMessage[] = []
  /** Failures for the next messages. Each message uses up one. */
  readonly mishaps: Mishap[] = []
  /** The times of all attempts to post a message, whether accepted or not. */
  readonly postedAtMs: number[] = []
  /** Violations of documented rules that the real service doesn't reject, but later blocks the sender's address for. */
  readonly breaches: string[] = []
  readonly usersWithoutDevice = new Set<string>()
  readonly #users = new Set<string>()
  readonly #server = createServer((request, response) => void this.#answer(request, response))
  readonly #now: () => number

  private constructor(now: () => number) {
    this.#now = now
  }

  static async start(now: () => number = Date.now): Promise<PushoverStandIn> {
    const standIn = new PushoverStandIn(now)
    await once(standIn.#server.listen(0, '127.0.0.1'), 'listening')
    return standIn
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/1`
  }

  /** Creates a user and returns their key. */
  addUser(): string {
    const key = makeKey()
    this.#users.add(key)
    return key
  }

  isRinging({ expiresAtMs = 0, isAcknowledged, isCancelled }: QueuedMessage): boolean {
    return this.#now() < expiresAtMs && !isAcknowledged && !isCancelled
  }

  async close(): Promise<void> {
    this.#server.closeAllConnections()
    await once(this.#server.close(), 'close')
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { pathname, searchParams } = new URL(request.url!, this.url)
    const isForm = request.headers['content-type']?.startsWith('application/x-www-form-urlencoded')
    const parameters = isForm ? new URLSearchParams(await readText(request)) : searchParams
    const route = `${request.method} ${pathname}`

    const isMessage = route === 'POST /1/messages.json'
    if (isMessage) this.postedAtMs.push(this.#now())

    const mishap = isMessage ? this.mishaps.shift() : undefined
    if (typeof mishap === 'object') return void response.writeHead(mishap.status, mishap.headers).end()

    const { status, body } = this.#route(route, parameters)
    if (mishap === 'lost-answer') return void response.destroy()
    response.writeHead(status, { 'content-type': 'application/json' })
    response.end(JSON.stringify({ ...body, request: randomUUID() }))
  }

  #route(route: string, parameters: URLSearchParams): Reply {
    if (parameters.get('token') !== this.token) return refuse('token', 'is not that of an application')
    if (route === 'POST /1/messages.json') return this.#queue(parameters)

    const receipt = /^GET \/1\/receipts\/(\w+)\.json$/.exec(route)?.[1]
    if (receipt !== undefined) return this.#describeReceipt(receipt)

    const tag = /^POST \/1\/receipts\/cancel_by_tag\/([^/]+)\.json$/.exec(route)?.[1]
    if (tag === undefined) return { status: 404, body: { status: 0, errors: ['no such resource'] } }

    const ringing = this.messages.filter((message) => message.tags.includes(tag) && this.isRinging(message))
    for (const message of ringing) message.isCancelled = true
    return { status: 200, body: { status: 1 } }
  }

  #queue(parameters: URLSearchParams): Reply {
    const { user = '', title = '', message = '', priority = '0', retry, expire, tags } = Object.fromEntries(parameters)
    if (!this.#users.has(user)) return refuse('user', 'identifier is invalid')
    if (message === '' || countCharacters(message) > 1024) return refuse('message', 'must have 1 to 1024 characters')
    if (countCharacters(title) > 250) return refuse('title', 'is longer than 250 characters')
    if (!/^(?:-[12]|[012])$/.test(priority)) return refuse('priority', 'must be from -2 to 2')
    if (this.usersWithoutDevice.has(user))
      return { status: 200, body: { status: 1, info: 'no active devices to send to' } }

    const queued: QueuedMessage = {
      user,
      title,
      message,
      priority: Number(priority),
      tags: tags?.split(',') ?? [],
      isAcknowledged: false,
      isCancelled: false,
      polledAtMs: [],
    }
    if (priority === '2') {
      if (!(Number(retry) >= 30)) return refuse('retry', 'must be at least 30 seconds')
      if (!(Number(expire) > 0 && Number(expire) <= 10_800)) return refuse('expire', 'must be at most 10800 seconds')
      queued.receipt = makeKey()
      queued.expiresAtMs = this.#now() + Number(expire) * 1000
    }

    this.messages.push(queued)
    return { status: 200, body: { status: 1, receipt: queued.receipt } }
  }

  #describeReceipt(receipt: string): Reply {
    const message = this.messages.find((candidate) => candidate.receipt === receipt)
    if (!message) return { ...refuse('receipt', 'was not found'), status: 404 }

    const gapMs = this.#now() - (message.polledAtMs.at(-1) ?? Number.NEGATIVE_INFINITY)
    if (gapMs < minGapMs) this.breaches.push(`a receipt was polled again after ${gapMs} ms`)
    message.polledAtMs.push(this.#now())

    const { isAcknowledged, user, expiresAtMs = 0 } = message
    const body = {
      status: 1,
      acknowledged: Number(isAcknowledged),
      acknowledged_by: isAcknowledged ? user : '',
      expired: Number(this.#now() >= expiresAtMs),
      expires_at: Math.floor(expiresAtMs / 1000),
    }
    return { status: 200, body }
  }
}
