import type { Identity } from '../../core/roles.ts'
import type { Redis } from '../../engine/store/redis.ts'
import type { Seal } from '../../engine/store/seal.ts'

export interface Session {
  identity: Identity
  /** Milliseconds since the epoch. */
  until: number
}

const linkLivesMs = 10 * 60_000
const sessionLivesMs = 12 * 3600_000
/** A link ends after so many wrong secrets. */
const triesPerLink = 5
/** After so many invalid links a minute, from everybody together, further ones are answered with `slow`. */
const strayPerMinute = 30

/** KEYS link tries; ARGV most seconds. Counts a wrong secret and deletes the link after too many. */
const wrongScript = `
local tries = redis.call('INCR', KEYS[2])
redis.call('EXPIRE', KEYS[2], ARGV[2])
if tries >= tonumber(ARGV[1]) then redis.call('DEL', KEYS[1]) end
return tries`

/** `gone`: never issued, used, expired, or tried too often. `slow`: too many invalid links lately. */
export type NoLink = 'gone' | 'slow'

/**
 * Signs people in to the web chat by one-time links, and checks their cookies. Redis holds only a signed, keyed hash of
 * each link, and whether a session has ended, so nobody who can read or write Redis can sign in.
 */
export class WebSignIn {
  readonly #o: Options

  constructor(options: Options) {
    this.#o = options
  }

  #link = (id: string) => `${this.#o.prefix}:web-link:${id}`
  #tries = (id: string) => `${this.#o.prefix}:web-link-tries:${id}`
  #session = (id: string) => `${this.#o.prefix}:web-session:${this.#o.seal.name(['web-session', id])}`
  #hash = (id: string, secret: string) => this.#o.seal.name(['web-link', id, secret])

  /** The token of a new link, valid once and for ten minutes. */
  async issue(identity: Identity): Promise<string> {
    const id = this.#o.random(8).toString('hex')
    const secret = this.#o.random(32).toString('hex')
    const link: Link = { identity, hash: this.#hash(id, secret), until: this.#o.now() + linkLivesMs }
    await this.#o.redis.set(this.#link(id), this.#o.seal.wrap('web-link', id, link), 'PX', linkLivesMs)
    return `${id}.${secret}`
  }

  /** Who a token belongs to. It can still be used afterwards. */
  async look(token: string): Promise<{ identity: Identity } | NoLink> {
    const [id = '', secret = ''] = token.split('.')
    if (!/^[\da-f]{16}\.[\da-f]{64}$/.test(token)) return this.#stray()
    const link = this.#o.seal.unwrap<Link>('web-link', id, await this.#o.redis.get(this.#link(id)))
    if (!link || link.until <= this.#o.now() || (await this.#o.history?.has(id))) return this.#stray()
    if (link.hash === this.#hash(id, secret)) return { identity: link.identity }
    await this.#o.redis.eval(wrongScript, 2, this.#link(id), this.#tries(id), triesPerLink, linkLivesMs / 1000)
    return this.#stray()
  }

  /** Uses a token and opens a session. Of several calls at once exactly one succeeds. */
  async redeem(token: string): Promise<(Session & { cookie: string }) | NoLink> {
    const found = await this.look(token)
    if (typeof found === 'string') return found
    const [id = ''] = token.split('.')
    if ((await this.#o.redis.del(this.#link(id))) !== 1) return 'gone'
    await this.#o.history?.add('signed-in', id, found.identity)
    return this.open(found.identity)
  }

  /** Only invalid links are limited, so that an attacker who sends many of them keeps nobody out. */
  async #stray(): Promise<NoLink> {
    const key = `${this.#o.prefix}:web-link-strays:${Math.floor(this.#o.now() / 60_000)}`
    const strays = await this.#o.redis.incr(key)
    if (strays === 1) await this.#o.redis.expire(key, 120)
    return strays > strayPerMinute ? 'slow' : 'gone'
  }

  /** Opens a session for somebody whom the caller has identified. */
  async open(identity: Identity): Promise<Session & { cookie: string }> {
    const ticket: Ticket = {
      id: this.#o.random(16).toString('hex'),
      identity,
      until: this.#o.now() + sessionLivesMs,
    }
    await this.#o.redis.set(this.#session(ticket.id), '1', 'PX', sessionLivesMs)
    const [mac, body] = halves(this.#o.seal.wrap('web-session', '', ticket))
    return { identity, until: ticket.until, cookie: `${mac}.${Buffer.from(body).toString('base64url')}` }
  }

  /** The session of a cookie. Undefined if it is forged, changed, expired or signed out. */
  async who(cookie: string | undefined): Promise<Session | undefined> {
    const ticket = this.#read(cookie)
    if (!ticket || (await this.#o.redis.exists(this.#session(ticket.id))) !== 1) return undefined
    if (await this.#o.history?.has(ticket.id)) return undefined
    return { identity: ticket.identity, until: ticket.until }
  }

  async end(cookie: string | undefined): Promise<void> {
    const ticket = this.#read(cookie)
    if (!ticket) return
    await this.#o.redis.del(this.#session(ticket.id))
    if (await this.#o.history?.has(ticket.id)) return
    await this.#o.history?.add('signed-out', ticket.id, ticket.identity)
  }

  #read(cookie: string | undefined): Ticket | undefined {
    if (cookie === undefined) return undefined
    const [mac, encoded] = halves(cookie)
    const body = Buffer.from(encoded, 'base64url')
    if (body.toString('base64url') !== encoded) return undefined
    const ticket = this.#o.seal.unwrap<Ticket>('web-session', '', `${mac}.${body}`)
    return ticket && ticket.until > this.#o.now() ? ticket : undefined
  }
}

interface Options {
  redis: Redis
  prefix: string
  seal: Seal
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
  /** Of the token's secret half. */
  hash: string
  until: number
}

interface Ticket extends Session {
  id: string
}

/** The text before the first dot, and the text after it. */
function halves(text: string): [string, string] {
  const dot = text.indexOf('.')
  return dot < 0 ? [text, ''] : [text.slice(0, dot), text.slice(dot + 1)]
}
