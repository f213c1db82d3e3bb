/**
 * Stores the sign-in links and sessions of the web chat, which has no passwords. A user gets a one-time link, and
 * redeeming it sets a session cookie.
 *
 * A link's token has the form `ID.SECRET`. Redis only holds a keyed hash of the secret, in a signed record. The cookie
 * is also signed and contains the identity, while Redis only records that the session is still open. So an attacker who
 * can read or write Redis but doesn't have Quorum's key can neither use a link nor forge a session.
 *
 * `team remove` ends an account's links and sessions: we reject those that began before the account's last removal.
 */
import type { Access, Identity } from '../../core/roles.ts'
import type { Keyspace } from '../../engine/store/record-crypto.ts'

export interface WebSession {
  identity: Identity
  /** When the session expires, in milliseconds since the epoch. */
  until: number
}

const linkLifetimeMs = 10 * 60_000
const sessionLifetimeMs = 12 * 3600_000
/** A link is deleted after this many wrong secrets. */
const maxTriesPerLink = 5
/** The limit across all clients. Beyond it, invalid links get the result `slow` instead of `gone`. */
const maxInvalidLinksPerMinute = 30
const invalidCounterLifetimeSeconds = 120
const byteCounts = { linkId: 8, linkSecret: 32, sessionId: 16 }

/**
 * Lua script that counts a wrong secret, and deletes the link after too many. KEYS are the link and its counter, and
 * ARGV are the maximum number of tries and the counter's lifetime in seconds.
 */
const countWrongSecretScript = `
local tries = redis.call('INCR', KEYS[2])
redis.call('EXPIRE', KEYS[2], ARGV[2])
if tries >= tonumber(ARGV[1]) then redis.call('DEL', KEYS[1]) end
return tries`

/**
 * Why a link can't be used. `gone` means that it is unknown, used, expired or revoked, or has been tried too often.
 * `slow` means that there have been too many invalid links recently.
 */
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
  /** `recordCrypto.name` is a keyed hash. Elsewhere in this class, `wrap` signs a value and `unwrap` verifies it. */
  #hashSecret = (id: string, secret: string) => this.#options.recordCrypto.name(['web-link', id, secret])

  /** Creates a one-time link that is valid for ten minutes, and returns its token. */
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

  /** Returns the identity that a token belongs to, without consuming the token. */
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
    if (await this.#wasRemovedDuring(link, linkLifetimeMs)) return this.#countInvalidLink()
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

  /** Consumes a token and opens a session. If several calls race for the same token, exactly one succeeds. */
  async redeem(token: string): Promise<(WebSession & { cookie: string }) | NoLink> {
    const owner = await this.checkLink(token)
    if (typeof owner === 'string') return owner

    const [id = ''] = token.split('.')
    if ((await this.#options.redis.del(this.#linkKey(id))) !== 1) return 'gone'
    await this.#options.history?.add('signed-in', id, owner.identity)
    return this.open(owner.identity)
  }

  /**
   * Counts an invalid link. Valid links aren't rate-limited, so flooding us with invalid ones can't lock anyone out.
   */
  async #countInvalidLink(): Promise<NoLink> {
    const key = `${this.#options.prefix}:web-link-strays:${Math.floor(this.#options.now() / 60_000)}`
    const invalidCount = await this.#options.redis.incr(key)
    if (invalidCount === 1) await this.#options.redis.expire(key, invalidCounterLifetimeSeconds)
    return invalidCount > maxInvalidLinksPerMinute ? 'slow' : 'gone'
  }

  /** Opens a session for a user whom the caller has already authenticated. */
  async open(identity: Identity): Promise<WebSession & { cookie: string }> {
    const ticket: Ticket = {
      id: this.#options.random(byteCounts.sessionId).toString('hex'),
      identity,
      until: this.#options.now() + sessionLifetimeMs,
    }
    await this.#options.redis.set(this.#sessionKey(ticket.id), '1', 'PX', sessionLifetimeMs)

    // `wrap` returns `SIGNATURE.JSON`. Encode the JSON, since a cookie can't contain it as it is.
    const [mac, body] = splitAtFirstDot(this.#options.recordCrypto.wrap('web-session', '', ticket))
    return { identity, until: ticket.until, cookie: `${mac}.${Buffer.from(body).toString('base64url')}` }
  }

  /**
   * Returns the cookie's session, or `undefined` if the cookie is forged, altered or expired, or the user has signed
   * out or has been removed from the team.
   */
  async readSession(cookie: string | undefined): Promise<WebSession | undefined> {
    const ticket = this.#readTicket(cookie)
    if (!ticket || (await this.#options.redis.exists(this.#sessionKey(ticket.id))) !== 1) return undefined
    if (await this.#options.history?.has(ticket.id)) return undefined
    if (await this.#wasRemovedDuring(ticket, sessionLifetimeMs)) return undefined
    return { identity: ticket.identity, until: ticket.until }
  }

  /** Returns whether the account has been removed since its link or session began, `lifetimeMs` before `until`. */
  async #wasRemovedDuring({ identity, until }: WebSession, lifetimeMs: number): Promise<boolean> {
    return (await this.#options.access?.wasRemovedSince(identity, until - lifetimeMs)) === true
  }

  async end(cookie: string | undefined): Promise<void> {
    const ticket = this.#readTicket(cookie)
    if (!ticket) return
    await this.#options.redis.del(this.#sessionKey(ticket.id))
    if (await this.#options.history?.has(ticket.id)) return
    await this.#options.history?.add('signed-out', ticket.id, ticket.identity)
  }

  /** Verifies and decodes a cookie. Returns `undefined` if it is invalid or has expired. */
  #readTicket(cookie: string | undefined): Ticket | undefined {
    if (cookie === undefined) return undefined

    const [mac, encoded] = splitAtFirstDot(cookie)
    const body = Buffer.from(encoded, 'base64url')
    // Decoding ignores invalid characters, so check the round trip to accept only one spelling of each cookie.
    if (body.toString('base64url') !== encoded) return undefined

    const ticket = this.#options.recordCrypto.unwrap<Ticket>('web-session', '', `${mac}.${body}`)
    return ticket && ticket.until > this.#options.now() ? ticket : undefined
  }
}

interface Options extends Keyspace {
  /** Omitted by `quorum web-login`, which only issues links. */
  access?: Pick<Access, 'wasRemovedSince'>
  /** Records used links and ended sessions, so that they stay invalid even if someone puts them back into Redis. */
  history?: {
    has(id: string): Promise<boolean>
    add(kind: 'signed-in' | 'signed-out', id: string, who: Identity): Promise<void>
  }
  now: () => number
  random: (bytes: number) => Buffer
}

interface Link {
  identity: Identity
  /** The keyed hash of the token's secret part. */
  hash: string
  until: number
}

/** The signed contents of a session cookie. */
interface Ticket extends WebSession {
  id: string
}

function splitAtFirstDot(text: string): [string, string] {
  const dot = text.indexOf('.')
  return dot < 0 ? [text, ''] : [text.slice(0, dot), text.slice(dot + 1)]
}
