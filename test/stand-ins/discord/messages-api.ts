/**
 * The fake Discord server's endpoints for channel messages, threads and direct messages. They check the bot's
 * permissions and the message's contents as Discord does, and store the results in the transcript.
 *
 * The numbers passed to `ApiError` are Discord's error codes, which api-error.ts lists. For channel types, see
 * `Channel` in guild.ts.
 */
import { type Fields, fields, string } from '../slack/fields.ts'
import { ApiError } from './api-error.ts'
import { botJson, type Channel, type Guild, type User } from './guild.ts'
import { messageProblems } from './message-rules.ts'
import type { Handler } from './request.ts'
import type { Operation } from './routes.ts'
import { type DiscordMessage, newMessage, type Transcript } from './transcript.ts'

/**
 * How long a repeated `nonce` returns the earlier message instead of posting a new one. Discord's docs only say "in the
 * past few minutes" (message#create-message, `enforce_nonce`).
 */
const NONCE_MS = 5 * 60_000

/** Returns a message in the form that Discord's API uses. Type 19 is a reply. */
export function messageJson(message: DiscordMessage, botId: string): Fields {
  const { id, channel, content, embeds, components, flags, files, edits } = message
  const at = '2026-01-01T00:00:00.000000+00:00'
  return {
    id,
    channel_id: channel,
    type: message.replyTo ? 19 : 0,
    author: botJson(botId),
    content,
    embeds,
    components,
    flags,
    timestamp: at,
    edited_timestamp: edits > 0 ? at : null,
    tts: false,
    mention_everyone: false,
    mentions: [],
    mention_roles: [],
    attachments: files.map((filename, index) => ({ id: String(index), filename, size: 1, url: '', proxy_url: '' })),
    pinned: false,
    ...(message.replyTo ? { message_reference: { message_id: message.replyTo, channel_id: channel } } : {}),
  }
}

export interface MessagesApiParts {
  guild: Guild
  transcript: Transcript
  newId: () => string
  now: () => number
  /** Called for each new thread. */
  threadCreated: (thread: Fields) => void
}

export function createMessagesApi(parts: MessagesApiParts) {
  const { guild, transcript } = parts
  const nonces = new Map<string, { message: DiscordMessage; atMs: number }>()
  const bot = guild.applicationId

  /** Returns the request's channel. Throws if the bot can't see it, or doesn't have the permission in `needs`. */
  function requireChannel(params: Record<string, string>, needs?: 'send' | 'threads' | 'files'): Channel {
    const channel = [...guild.channels.values()].find(({ id }) => id === params.channel_id)
    if (!channel) throw new ApiError(10003)
    if (channel.lacks.includes('view') || channel.excludesBot) throw new ApiError(50001)
    // Threads have their own permission, and Send Messages has no effect there (docs: topics/threads#permissions).
    const permission = needs === 'send' && channel.parentId ? 'sendInThreads' : needs
    if (permission && channel.lacks.includes(permission)) throw new ApiError(channel.type === 1 ? 50007 : 50013)
    return channel
  }

  /** Returns the request's message. Throws if it doesn't exist or is ephemeral. */
  function requireMessage(params: Record<string, string>): DiscordMessage {
    const message = transcript.find(requireChannel(params).id, params.message_id ?? '')
    if (!message || message.onlyTo !== undefined) throw new ApiError(10008)
    return message
  }

  function validateBody(body: unknown, before: DiscordMessage | undefined, files: string[]): void {
    const problems = messageProblems(body, { before, mayBeEphemeral: false, files: files.length })
    if (problems.length > 0) throw new ApiError(50035, problems)
  }

  const create: Handler = ({ params, body, files }) => {
    const channel = requireChannel(params, 'send')
    if (channel.type === 15) throw new ApiError(50008)
    if (channel.closed === 'locked') throw new ApiError(160005)
    if (files.length > 0) requireChannel(params, 'files')
    validateBody(body, undefined, files)
    const { nonce, enforce_nonce } = fields(body)
    const key = `${channel.id}:${nonce}`
    const earlier = nonces.get(key)
    if (enforce_nonce === true && earlier && parts.now() - earlier.atMs < NONCE_MS)
      return { ...messageJson(earlier.message, bot), nonce }
    const message = transcript.put(newMessage({ id: parts.newId(), channel: channel.id, body: fields(body), files }))
    // A new message reopens an archived thread.
    channel.closed = undefined
    if (nonce !== undefined) nonces.set(key, { message, atMs: parts.now() })
    return { ...messageJson(message, bot), ...(nonce === undefined ? {} : { nonce }) }
  }

  const update: Handler = ({ params, body, files }) => {
    const message = requireMessage(params)
    // In an archived thread, messages can only be deleted (docs: topics/threads).
    if (requireChannel(params).closed) throw new ApiError(50083)
    if (files.length > 0) requireChannel(params, 'files')
    validateBody(body, message, files)
    // New files are appended, unless the body has `attachments`, which lists all the files to have after the edit.
    message.files = fields(body).attachments === undefined ? [...message.files, ...files] : files
    transcript.edit(message, fields(body))
    return messageJson(message, bot)
  }

  /** Starts a thread from a message. The thread gets that message's ID (docs: topics/threads). */
  const createThread: Handler = ({ params, body }) => {
    const parent = requireChannel(params)
    if (parent.type !== 0) throw new ApiError(50024)
    const { id } = requireMessage(params)
    requireChannel(params, 'threads')
    if ([...guild.channels.values()].some((channel) => channel.id === id)) throw new ApiError(160004)
    const name = string(fields(body).name)
    const thread = guild.open({ id, name: `${name}#${id}`, type: 11, parentId: parent.id, lacks: parent.lacks })
    const json = { ...guild.channelJson(thread), name }
    parts.threadCreated(json)
    return json
  }

  const createDm: Handler = ({ body }) => {
    const id = string(fields(body).recipient_id)
    const user = [...guild.users.values()].find((candidate) => candidate.id === id)
    if (!user) throw new ApiError(50033)
    const dm = openDirectChannel(user, guild, parts.newId)
    return { ...guild.channelJson(dm), recipients: [guild.userJson(user)] }
  }

  return {
    create_message: create,
    update_message: update,
    create_thread_from_message: createThread,
    create_dm: createDm,
    get_message: ({ params }) => messageJson(requireMessage(params), bot),
    list_messages: ({ params, query }) =>
      transcript
        .messages(requireChannel(params).id)
        .slice(-Number(query.get('limit') ?? 50))
        .reverse()
        .map((message) => messageJson(message, bot)),
    delete_message: ({ params }) => void transcript.remove(requireMessage(params)),
    get_channel: ({ params }) => guild.channelJson(requireChannel(params)),
  } satisfies Partial<Record<Operation, Handler>>
}

/** Returns the channel `dm-NAME` for a user's direct messages with the bot, creating it if needed. */
export function openDirectChannel(user: User, guild: Guild, newId: () => string): Channel {
  const name = `dm-${user.name}`
  const lacks = user.takesDms === false ? (['send'] as const) : []
  return guild.channels.get(name) ?? guild.open({ id: newId(), name, type: 1, lacks })
}
