/**
 * Signs people in to the web chat, which has no passwords: a person gets a one-time link, and opening it sets a session
 * cookie.
 *
 * A link's token is `ID.SECRET`. Redis holds only a keyed hash of the secret, in a signed record. The cookie is signed
 * too and carries the identity, while Redis only notes that the session is still open. So somebody who can read or
 * write Redis, but lacks Quorum's key, can neither use a link nor forge a session.
 */
import type { Identity } from '../../core/roles.ts'
import type { Keyspace } from '../../engine/store/record-crypto.ts'

export interface WebSession {
  identity: Identity
  /** Milliseconds since the epoch. */
  until: number
}

const linkLifetimeMs = 10 * 60_000
const sessionLifetimeMs = 12 * 3600_000
/** A link ends after so many wrong secrets. */
const maxTriesPerLink = 5
/** After so many invalid links a minute, from everybody together, further ones are answered with `slow`. */
const maxInvalidLinksPerMinute = 30
const invalidCounterLifetimeSeconds = 120
const byteCounts = { linkId: 8, linkSecret: 32, sessionId: 16 }

/** Counts a wrong secret, and deletes the link after too many. KEYS: link, tries. ARGV: limit of tries, lifetime in seconds. */
const countWrongSecretScript = `
local tries = redis.call('INCR', KEYS[2])
redis.call('EXPIRE', KEYS[2], ARGV[2])
if tries >= tonumber(ARGV[1]) then redis.call('DEL', KEYS[1]) end
return tries`

/** `gone`: never issued, used, expired, or tried too often. `slow`: too many invalid links lately. */
export type NoLink = 'gone' | 'slow'

export class WebSignIn {
  readonly #options: Options

  constructor(options: Options) {
    this.#options = options
  }

  #linkKey = (id: string) => `${this.#options.prefix}:web-link:${id}`
  #triesKey = (id: string) => `${this.#options.prefix}:web-link-tries:${id}`
  #sessionKey = (id: string) =>
    `${this.#options.prefix}:web-session:${this.#options.recordCrypto.name(['web-session', id])}`
  #hashSecret = (id: string, secret: string) => this.#options.recordCrypto.name(['web-link', id, secret])

  /** The token of a new link, valid once and for ten minutes. */
  async issue(identity: Identity): Promise<string> {
    const id = this.#options.random(byteCounts.linkId).toString('hex')
    const secret = this.#options.random(byteCounts.linkSecret).toString('hex')
    const link: Link = { identity, hash: this.#hashSecret(id, secret), until: this.#options.now() + linkLifetimeMs }
    await this.#options.redis.set(
      this.#linkKey(id),
      this.#options.recordCrypto.wrap('web-link', id, link),
      'PX',
      linkLifetimeMs,
    )
    return `${id}.${secret}`
  }

  /** Who a token belongs to. It can still be used afterwards. */
  async checkLink(token: string): Promise<{ identity: Identity } | NoLink> {
    const [id = '', secret = ''] = token.split('.')
    if (!/^[\da-f]{16}\.[\da-f]{64}$/.test(token)) return this.#countInvalidLink()

    const link = this.#options.recordCrypto.unwrap<Link>(
      'web-link',
      id,
      await this.#options.redis.get(this.#linkKey(id)),
    )
    if (!link || link.until <= this.#options.now() || (await this.#options.history?.has(id)))
      return this.#countInvalidLink()
    if (link.hash === this.#hashSecret(id, secret)) return { identity: link.identity }

    await this.#options.redis.eval(
      countWrongSecretScript,
      2,
      this.#linkKey(id),
      this.#triesKey(id),
      maxTriesPerLink,
      linkLifetimeMs / 1000,
    )
    return this.#countInvalidLink()
  }

  /** Uses a token and opens a session. Of several calls at once exactly one succeeds. */
  async redeem(token: string): Promise<(WebSession & { cookie: string }) | NoLink> {
    const owner = await this.checkLink(token)
    if (typeof owner === 'string') return owner

    const [id = ''] = token.split('.')
    if ((await this.#options.redis.del(this.#linkKey(id))) !== 1) return 'gone'
    await this.#options.history?.add('signed-in', id, owner.identity)
    return this.open(owner.identity)
  }

  /** Only invalid links are limited, so that an attacker who sends many of them keeps nobody out. */
  async #countInvalidLink(): Promise<NoLink> {
    const key = `${this.#options.prefix}:web-link-strays:${Math.floor(this.#options.now() / 60_000)}`
    const invalidCount = await this.#options.redis.incr(key)
    if (invalidCount === 1) await this.#options.redis.expire(key, invalidCounterLifetimeSeconds)
    return invalidCount > maxInvalidLinksPerMinute ? 'slow' : 'gone'
  }

  /** Opens a session for somebody whom the caller has identified. */
  async open(identity: Identity): Promise<WebSession & { cookie: string }> {
    const ticket: Ticket = {
      id: this.#options.random(byteCounts.sessionId).toString('hex'),
      identity,
      until: this.#options.now() + sessionLifetimeMs,
    }
    await this.#options.redis.set(this.#sessionKey(ticket.id), '1', 'PX', sessionLifetimeMs)

    const [mac, body] = splitAtFirstDot(this.#options.recordCrypto.wrap('web-session', '', ticket))
    return { identity, until: ticket.until, cookie: `${mac}.${Buffer.from(body).toString('base64url')}` }
  }

  /** The session of a cookie. Undefined if it is forged, changed, expired or signed out. */
  async readSession(cookie: string | undefined): Promise<WebSession | undefined> {
    const ticket = this.#readTicket(cookie)
    if (!ticket || (await this.#options.redis.exists(this.#sessionKey(ticket.id))) !== 1) return undefined
    if (await this.#options.history?.has(ticket.id)) return undefined
    return { identity: ticket.identity, until: ticket.until }
  }

  async end(cookie: string | undefined): Promise<void> {
    const ticket = this.#readTicket(cookie)
    if (!ticket) return
    await this.#options.redis.del(this.#sessionKey(ticket.id))
    if (await this.#options.history?.has(ticket.id)) return
    await this.#options.history?.add('signed-out', ticket.id, ticket.identity)
  }

  #readTicket(cookie: string | undefined): Ticket | undefined {
    if (cookie === undefined) return undefined

    const [mac, encoded] = splitAtFirstDot(cookie)
    const body = Buffer.from(encoded, 'base64url')
    if (body.toString('base64url') !== encoded) return undefined

    const ticket = this.#options.recordCrypto.unwrap<Ticket>('web-session', '', `${mac}.${body}`)
    return ticket && ticket.until > this.#options.now() ? ticket : undefined
  }
}

interface Options extends Keyspace {
  /** Links that were used and sessions that were ended, in case somebody puts them back into Redis. */
  history?: {
    has(id: string): Promise<boolean>
    add(kind: 'signed-in' | 'signed-out', id: string, who: Identity): Promise<void>
  }
  now: () => number
  random: (bytes: number) => Buffer
}

interface Link {
  identity: Identity
  /** The hash of the token's secret half. */
  hash: string
  until: number
}

interface Ticket extends WebSession {
  id: string
}

/** The text before the first dot, and the text after it. */
function splitAtFirstDot(text: string): [string, string] {
  const dot = text.indexOf('.')
  return dot < 0 ? [text, ''] : [text.slice(0, dot), text.slice(dot + 1)]
}
