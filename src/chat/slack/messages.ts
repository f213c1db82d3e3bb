/**
 * Handles commands that arrive as ordinary Slack messages: mentions of the bot, and direct messages to it. We need
 * mentions because an app's slash commands don't work in threads.
 *
 * Slack can deliver an event more than once. We store each message in the inbox queue under an ID that is the same for
 * every delivery, so its command only runs once.
 */
import { createHash } from 'node:crypto'
import type { App } from '@slack/bolt'
import type { MessageEvent } from '@slack/types'
import type { TypedLine } from '../../orders/events.ts'
import { translate } from '../texts.ts'
import type { ListenPorts } from './listen.ts'
import { identityOf, inThread, targetOf, threadKey } from './location.ts'
import { readDirectMessage, readMention } from './texts.ts'

interface PersonMessage {
  user: string
  channel: string
  thread_ts?: string | undefined
}

/**
 * The subtypes of messages that a user typed: plain (no subtype), with a file, a thread reply that is also sent to the
 * conversation, or `/me`.
 */
const typedSubtypes = [undefined, 'file_share', 'thread_broadcast', 'me_message'] as const

const isTyped = (
  message: MessageEvent,
): message is Extract<MessageEvent, { subtype: (typeof typedSubtypes)[number] }> =>
  typedSubtypes.some((subtype) => subtype === message.subtype)

/**
 * Registers the handlers for mentions and direct messages. We never run an edited message, because it may already have
 * run before the edit, too long ago for us to remember.
 */
export function listenToMessages(app: App, ports: ListenPorts): void {
  const { membership } = ports

  app.event('app_mention', async ({ event }) => {
    if (event.user === undefined || ('bot_id' in event && event.bot_id)) return
    const command = readMention(event.text, membership.self?.user)
    if (command === undefined) return

    const message = { ...event, user: event.user }
    if (event.edited) return notifyAuthor(message, 'editIgnored', ports)

    // Don't use the event ID: a message can be delivered again under a new one, as when a link preview is added.
    const textHash = createHash('sha256').update(event.text).digest('base64url')
    await storeMessage(message, `${event.channel}:${event.ts}:${textHash}`, command, ports)
  })

  app.event('message', async ({ event, body }) => {
    if (event.channel_type !== 'im') return
    const message = event.subtype === 'message_changed' ? event.message : event
    if (!isTyped(message) || !message.text) return
    if (('bot_id' in message && message.bot_id) || message.user === membership.self?.user) return

    // If the user edited the message, tell them that we don't run it. Ignore other changes, such as a link preview.
    if ('edited' in message && message.edited)
      return notifyAuthor({ ...message, channel: event.channel }, 'editIgnored', ports)
    if (event.subtype === 'message_changed') return

    await storeMessage(message, body.event_id, readDirectMessage(message.text, membership.self?.user), ports)
  })
}

/** Stores a command in the inbox. `id` must be the same every time that Slack delivers this message. */
async function storeMessage(message: PersonMessage, id: string, command: string, ports: ListenPorts): Promise<void> {
  const { inbox, membership, responses, log } = ports
  const { user, channel, thread_ts } = message
  const typedLine: TypedLine = {
    event: `slack:${id}`,
    identity: identityOf(user),
    target: targetOf(channel),
    text: command || 'help',
    locales: await membership.localesOf(user),
  }
  if (thread_ts !== undefined) typedLine.thread = threadKey(channel, thread_ts)

  // A message has no response URL, so this only records which user the reply is for.
  responses.keep(ports.cardKeys.forLine(typedLine.event), undefined, user)
  await inbox.said(typedLine).catch((error: Error) => {
    log.error({ error: error.message }, 'a message from Slack could not be stored')
    // Tell the user, because Bolt has already acknowledged the event and Slack won't deliver it again.
    return notifyAuthor(message, 'notStored', ports)
  })
}

/** Privately tells the author why their message wasn't run, so that they don't wait for a reply. */
async function notifyAuthor(
  { user, channel, thread_ts }: PersonMessage,
  reason: 'editIgnored' | 'notStored',
  ports: ListenPorts,
): Promise<void> {
  const note = { channel, user, text: translate(reason, await ports.membership.localesOf(user)) }
  await ports.interactive.chat
    .postEphemeral({ ...note, ...inThread(thread_ts) })
    .catch((error: Error) => ports.log.warn({ error: error.message }, 'the author of an ignored message was not told'))
}
