/** A signed-in person in the web chat. Everything that the server sends them goes into the ledger. */
import { randomBytes } from 'node:crypto'
import { WebSignIn } from '../../../src/cluster/access/web-sign-in.ts'
import { orderCardKey } from '../../../src/core/cards/card-keys.ts'
import type { Action } from '../../../src/core/message.ts'
import { listenTo } from '../../fixtures/event-stream.ts'
import { type Answer, ask, form } from '../../fixtures/http.ts'
import type { Listed } from '../../fixtures/web-chat.ts'
import type { Place, Request } from './ledger.ts'
import type { PersonName } from './people.ts'
import type { Site } from './site.ts'

export type Reply = Pick<Answer, 'status' | 'body'>

export interface WebCard extends Listed {
  channel: string
}

export class WebUser {
  readonly person: PersonName
  /** The newest state of every message that this person has read, by ID. */
  readonly cards = new Map<string, WebCard>()
  /** What this person has typed, by the ID of the card that replies to it. */
  readonly requests = new Map<string, Request>()
  readonly #site: Site
  readonly #cookie: string
  readonly #lastSeqByChannel = new Map<string, number>()

  private constructor(site: Site, person: PersonName, cookie: string) {
    this.#site = site
    this.person = person
    this.#cookie = cookie
  }

  static async signIn(site: Site, person: PersonName): Promise<WebUser> {
    const links = new WebSignIn({ ...site.store, random: randomBytes })
    const reply = await ask(`${site.bot.url}/sign-in`, form({ link: await links.issue(`web:${person}`) }))
    if (reply.status !== 303) throw new Error(`${person} cannot sign in: ${reply.status}`)
    return new WebUser(site, person, String(reply.headers['set-cookie']).split(';')[0]!)
  }

  #placeIn(channel: string): Place {
    return { person: this.person, platform: 'web', channel }
  }

  async #fetch(url: string, body?: object): Promise<Reply> {
    const headers = { cookie: this.#cookie, 'content-type': 'application/json' }
    const init = body ? { method: 'POST', body: JSON.stringify(body) } : {}
    const reply = await fetch(new URL(url, this.#site.bot.url), { ...init, headers, redirect: 'manual' })
    // An event stream never ends. `listen` reads those.
    if (reply.headers.get('content-type') !== 'text/event-stream')
      return { status: reply.status, body: await reply.text() }

    await reply.body?.cancel()
    return { status: reply.status, body: '' }
  }

  /** Sends a GET, or a POST if there is a `body`. */
  async call(channel: string, request: Request, url: string, body?: object): Promise<Reply> {
    const reply = await this.#fetch(url, body)
    this.#site.ledger.noteReceived(this.#placeIn(channel), request, reply.body)
    return reply
  }

  /** Types a line and returns the ID of the card that will reply, or `undefined` if the server refuses the line. */
  async type(channel: string, request: Request): Promise<string | undefined> {
    this.#site.ledger.noteTyped(this.#placeIn(channel), request.text)
    const { status, body } = await this.call(channel, request, '/api/messages', { channel, text: request.text })
    if (status !== 202) return undefined

    const id = orderCardKey(this.#site.store.recordCrypto.name(JSON.parse(body).id))
    this.requests.set(id, request)
    return id
  }

  /** Presses a button by its ID, which also works for a card that this person has never been shown. */
  async press({ id, channel }: WebCard, { id: actionId, plan, label }: Action): Promise<void> {
    const request = { topic: 'POST /api/actions', text: `the button ${label}` }
    await this.call(channel, request, '/api/actions', { messageId: id, actionId, plan })
  }

  async complete(channel: string, text: string): Promise<void> {
    this.#site.ledger.noteTyped(this.#placeIn(channel), text)
    const request = { topic: `completion in #${channel}`, text: `completing "${text}"` }
    await this.call(channel, request, `/api/complete?${new URLSearchParams({ channel, text })}`)
  }

  async listChannels(): Promise<string[]> {
    const request = { topic: 'GET /api/channels', text: 'the menu' }
    const { channels = [] } = JSON.parse((await this.call('general', request, '/api/channels')).body)
    return channels.map(({ name }: { name: string }) => name)
  }

  /** Reads what has changed in a channel since this person last read it. */
  async read(channel: string): Promise<void> {
    const after = String(this.#lastSeqByChannel.get(channel) ?? 0)
    const { body } = await this.#fetch(`/api/messages?${new URLSearchParams({ channel, after })}`)
    const { messages = [], ...rest } = JSON.parse(body) as { messages?: Listed[] }
    this.#site.ledger.noteReceived(this.#placeIn(channel), { topic: 'GET /api/messages', text: 'reading' }, rest)

    for (const listed of messages) {
      this.#lastSeqByChannel.set(channel, listed.seq)
      this.cards.set(listed.id, { ...listed, channel })
      this.#judge(channel, listed, 'GET /api/messages')
    }
  }

  async readAll(channels: readonly string[]): Promise<void> {
    for (const channel of channels) await this.read(channel)
  }

  /** Makes the next `read` of each channel begin at its first message. */
  rewind(): void {
    this.#lastSeqByChannel.clear()
  }

  /** Opens a channel's event stream. Returns a function that closes it and judges what it has brought. */
  async listen(channel: string): Promise<() => void> {
    const url = `${this.#site.bot.url}/api/stream?${new URLSearchParams({ channel })}`
    const stream = await listenTo(url, { cookie: this.#cookie })
    return () => {
      stream.close()
      const request = { topic: 'GET /api/stream', text: 'an event' }
      for (const { event, data = '' } of stream.heard) {
        if (event === 'message') this.#judge(channel, JSON.parse(data), request.topic)
        // Other events are plain text, such as the ID of a card that was withdrawn.
        else this.#site.ledger.noteReceived(this.#placeIn(channel), request, data)
      }
    }
  }

  #judge(channel: string, listed: Listed, route: string): void {
    const request = this.requests.get(listed.id) ?? describeMessage(listed, route)
    this.#site.ledger.noteReceived(this.#placeIn(channel), request, listed)
  }
}

/** Describes a message that isn't the direct reply to a line of its reader. */
function describeMessage({ id, author, message }: Listed, route: string): Request {
  if (author !== 'quorum') return { topic: `${route}: typed lines`, text: `a line by ${author}` }

  // The letter at the start of an ID tells answers, replies to buttons and incidents apart.
  const kind = id.split('-')[0]
  const command = message.command?.split(' ').slice(0, 2).join(' ')
  return { topic: `${route}: cards ${kind}-…`, text: `the card ${id} (${command ?? message.state})` }
}
