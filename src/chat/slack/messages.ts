/**
 * Takes commands that arrive as ordinary Slack messages: mentions of the bot, and direct messages to it. Mentions are
 * needed because an app's slash commands cannot be used in threads.
 *
 * Slack can deliver an event more than once. Each message is stored in Quorum's inbox under an id that is the same for
 * every delivery, so its command runs once.
 */
import { createHash } from 'node:crypto'
import type { App } from '@slack/bolt'
import type { MessageEvent } from '@slack/types'
import type { TypedLine } from '../../orders/events.ts'
import { translate } from '../texts.ts'
import type { ListenPorts } from './listen.ts'
import { identityOf, inThread, targetOf, threadKey } from './place.ts'
import { readDirectMessage, readMention } from './texts.ts'

interface PersonMessage {
  user: string
  channel: string
  thread_ts?: string | undefined
}

/** A plain message has no subtype. The others have a file, are a reply that also goes to the conversation, or begin with /me. */
const typedSubtypes = [undefined, 'file_share', 'thread_broadcast', 'me_message'] as const

const isTyped = (
  message: MessageEvent,
): message is Extract<MessageEvent, { subtype: (typeof typedSubtypes)[number] }> =>
  typedSubtypes.some((subtype) => subtype === message.subtype)

/**
 * Mentions in channels, and direct messages to the bot. An edited message never runs: it may have run before the edit, longer ago
 * than anything here remembers.
 */
export function listenToMessages(app: App, ports: ListenPorts): void {
  const { membership } = ports

  app.event('app_mention', async ({ event }) => {
    if (event.user === undefined || ('bot_id' in event && event.bot_id)) return
    const command = readMention(event.text, membership.self?.user)
    if (command === undefined) return

    const message = { ...event, user: event.user }
    if (event.edited) return notifyAuthor(message, 'editIgnored', ports)

    // A message that changes without an edit, as when a link gets its preview, may come again under a new event id.
    const textHash = createHash('sha256').update(event.text).digest('base64url')
    await storeMessage(message, `${event.channel}:${event.ts}:${textHash}`, command, ports)
  })

  app.event('message', async ({ event, body }) => {
    if (event.channel_type !== 'im') return
    const message = event.subtype === 'message_changed' ? event.message : event
    if (!isTyped(message) || !message.text) return
    if (('bot_id' in message && message.bot_id) || message.user === membership.self?.user) return

    if ('edited' in message && message.edited)
      return notifyAuthor({ ...message, channel: event.channel }, 'editIgnored', ports)
    if (event.subtype === 'message_changed') return

    await storeMessage(message, body.event_id, readDirectMessage(message.text, membership.self?.user), ports)
  })
}

/** @param id the same whenever Slack delivers this message */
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

  responses.keep(ports.cardKeys.forLine(typedLine.event), undefined, user)
  await inbox.said(typedLine).catch((error: Error) => {
    log.error({ error: error.message }, 'a message from Slack could not be stored')
    // Bolt has acknowledged the event already, so Slack does not deliver it again.
    return notifyAuthor(message, 'notStored', ports)
  })
}

/** Says why a message does not run. Its author would otherwise wait for an answer. */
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
