/**
 * The routes of the web chat for messages and clicks.
 *
 * A posted line is written to its channel and stored in the bot's inbox, like a message from Slack or Discord, and the
 * request ends with 202. The answer arrives later as a card. Clients get it from the event stream, or by asking for
 * what has changed `after` a sequence number.
 */
import type { Hono } from 'hono'
import type { Message } from '../../core/message.ts'
import type { Click, TypedLine } from '../../orders/events.ts'
import type { Completion } from '../../syntax/complete.ts'
import { ApiFault, webLocales } from './api-fault.ts'
import { readBody, readQuery, requests } from './requests.ts'
import type { SessionEnv } from './session.ts'
import { type ReadPorts, readVisible } from './visible-messages.ts'

interface ChannelEntry {
  id: string
  author: string
  threadId?: string
  message: Message
}

export interface MessagePorts extends ReadPorts {
  inbox: { said(event: TypedLine): Promise<void>; clicked(event: Click): Promise<void> }
  channels: ReadPorts['channels'] & {
    write(channel: string, entry: ChannelEntry): Promise<void>
  }
  /** The configured channels and those in use. */
  listChannels(): Promise<{ name: string; at?: string }[]>
  channelOf(card: string): Promise<string | undefined>
  complete(completionRequest: {
    identity: string
    channel: string
    text: string
    locales: string[]
  }): Promise<Completion[]>
  /** Without it everybody may write in every channel. */
  mayWrite?(identity: string, channel: string): boolean
  newId(): string
}

/** What the page does with messages: post, click, list, complete. */
export function messageRoutes(app: Hono<SessionEnv>, ports: MessagePorts): void {
  const { inbox, channels, mayRead, newId, mayWrite = () => true } = ports

  app.post('/api/messages', async (c) => {
    const { user, channel, text, thread } = await readBody(c, requests.message)
    if (!mayWrite(user, channel)) throw new ApiFault('not-your-channel', { channel })

    const id = `m-${newId()}`
    const entry: ChannelEntry = { id, author: user, message: { title: text, state: 'info' } }
    const typedLine: TypedLine = { event: id, identity: user, target: `web:${channel}`, text, locales: webLocales(c) }
    if (thread !== undefined) {
      entry.threadId = thread
      entry.message.thread = thread
      typedLine.thread = thread
    }

    await channels.write(channel, entry)
    await inbox.said(typedLine)
    return c.json({ id }, 202)
  })

  app.post('/api/actions', async (c) => {
    const { user, messageId, actionId, plan, values } = await readBody(c, requests.action)
    const channel = await ports.channelOf(messageId)
    if (channel === undefined) throw new ApiFault('unknown-message')
    if (!mayWrite(user, channel)) throw new ApiFault('not-your-channel', { channel })

    const click: Click = {
      event: `a-${newId()}`,
      identity: user,
      target: `web:${channel}`,
      card: messageId,
      action: actionId,
      locales: webLocales(c),
    }
    if (plan !== undefined) click.plan = plan
    if (values !== undefined)
      click.values = Object.fromEntries(Object.entries(values).map(([name, value]) => [name, String(value)]))

    await inbox.clicked(click)
    return c.json({}, 202)
  })

  app.get('/api/messages', async (c) => {
    const { channel, after } = readQuery(c, requests.list)
    const { messages } = await readVisible(c.get('session')?.identity, channel, after, ports)
    return c.json({ messages })
  })

  app.get('/api/channels', async (c) => {
    const all = await ports.listChannels()
    const identity = c.get('session')?.identity
    const isReadable = await Promise.all(all.map(({ name }) => identity === undefined || mayRead(identity, name)))
    return c.json({ channels: all.filter((_, i) => isReadable[i]) })
  })

  app.get('/api/complete', async (c) => {
    const { user, channel, text } = readQuery(c, requests.completion)
    const completionRequest = { identity: user, channel: `web:${channel}`, text, locales: webLocales(c) }
    return c.json({ items: await ports.complete(completionRequest) })
  })
}
