/**
 * Posts, edits and deletes messages in a channel, a thread or a user's direct messages, and creates the thread or
 * direct message channel if needed. `sender.ts` decides who may see a card, and where it goes after a rejection.
 *
 * A post can succeed even though we never get the response, and the retry must not show the card twice. So each post
 * has a nonce that lets Discord detect a duplicate, and a retry first searches the last 50 messages for the card's
 * marker ID (see `markerId`).
 *
 * Channel IDs and user IDs look the same, so we try a target as a channel first, and as a user if Discord doesn't know
 * that channel.
 */
import { ChannelType, type REST, Routes, ThreadAutoArchiveDuration } from 'discord.js'
import type { Message } from '../../core/message.ts'
import { idOf, type ShownCard } from '../cards.ts'
import { asEdit, type CardDrawing, sendFirstAccepted } from './drawings.ts'
import { Code, isCode, isGone, isPlaceClosed } from './errors.ts'
import { withMentions } from './mentions.ts'
import { ephemeral, type MessageLocation, parsePlace, threadIdOf } from './place.ts'
import { markerId } from './render.ts'
import { cut, plain } from './texts.ts'

const maxThreadNameLength = 100

export interface PosterOptions {
  /** A client with the bot token. It must not retry or wait out rate limits, because card delivery does both. */
  rest: Pick<REST, 'get' | 'post' | 'patch' | 'delete'>
  /** Returns a card's current content, whose title we use to name its thread. */
  card(key: string): Promise<{ message: Message; thread?: string } | undefined>
}

export interface Post {
  card: ShownCard
  /** The renderings of the card, richest first. If Discord rejects one, we send the next. */
  drawings: CardDrawing<object>[]
  nonce: string
  /** True if an earlier attempt may already have posted the card. */
  isRetry: boolean
}

const searchedMessageCount = 50

export class DiscordPoster {
  readonly #options: PosterOptions
  /** Maps a user's ID to the ID of their direct message channel. */
  readonly #directMessages = new Map<string, string>()

  constructor(options: PosterOptions) {
    this.#options = options
  }

  /** Posts in the thread where the command was typed, or else in the root card's thread, or else to the target. */
  async postInPlace(post: Post, threadRootId?: string): Promise<string> {
    const commandThreadId = threadIdOf(post.card.thread)
    if (commandThreadId !== undefined) return this.postOnce(post, commandThreadId)

    // An ephemeral message can't start a thread, so post to the target as if the card had no root.
    const root = parsePlace(threadRootId ?? ephemeral)
    return root.channel === ephemeral ? this.postToTarget(post) : this.#postInThread(post, root)
  }

  /**
   * Posts in the thread of `root`. A thread has the same ID as its first message, so "unknown channel" means that we
   * have to create the thread first.
   */
  async #postInThread(post: Post, root: MessageLocation): Promise<string> {
    try {
      return await this.postOnce(post, root.message)
    } catch (error) {
      if (!isCode(error, Code.unknownChannel)) throw error
    }

    try {
      await this.#openThread(post.card, root)
    } catch (error) {
      if (!isGone(error)) throw error
      // Discord won't allow a thread here, as in direct messages. Quote the root message instead, if it still exists.
      return this.postOnce(post, root.channel, { message_id: root.message, fail_if_not_exists: false })
    }

    // The thread is new, so there is no earlier post to search for.
    return this.postOnce({ ...post, isRetry: false }, root.message)
  }

  async #openThread(card: ShownCard, { channel, message }: MessageLocation): Promise<void> {
    const title = (await this.#options.card(card.thread!))?.message.title ?? card.message.title
    const name = cut(plain(title).replace(/\s+/g, ' ').trim(), maxThreadNameLength) || 'Quorum'
    const body = { name, auto_archive_duration: ThreadAutoArchiveDuration.OneDay }
    await this.#options.rest.post(Routes.threads(channel, message), { body }).catch((error: unknown) => {
      if (!isCode(error, Code.threadExists)) throw error
    })
  }

  /** Posts to the card's target, which is either a channel or a user. */
  async postToTarget(post: Post): Promise<string> {
    const target = idOf(post.card.target)
    const directChannelId = this.#directMessages.get(target)
    try {
      return await this.postOnce(post, directChannelId ?? target)
    } catch (error) {
      // There is no such channel, so treat the target as a user and open a direct message channel with them.
      if (directChannelId !== undefined || !isCode(error, Code.unknownChannel)) throw error

      const body = { recipient_id: target }
      const directChannel = await this.#options.rest.post(Routes.userChannels(), { body }).catch((openError) => {
        // The target isn't a user either, so report the original "unknown channel" error.
        throw isCode(openError, Code.invalidRecipient, Code.unknownUser) ? error : openError
      })
      const { id } = directChannel as { id: string }
      this.#directMessages.set(target, id)
      return this.postOnce(post, id)
    }
  }

  /** Posts the card unless an earlier attempt already did, and returns its location as `CHANNEL/MESSAGE`. */
  async postOnce(post: Post, channel: string, repliesTo?: object): Promise<string> {
    const existingId = post.isRetry ? await this.#findPosted(post.card, channel) : undefined
    if (existingId !== undefined) return `${channel}/${existingId}`

    const settings: Record<string, unknown> = { nonce: post.nonce, enforce_nonce: true }
    if (repliesTo) settings.message_reference = repliesTo

    const drawings = post.drawings.map((drawing) => withMentions(drawing, post.card.mentions))
    const id = await sendFirstAccepted(drawings, ({ body, ...files }) =>
      this.#options.rest.post(Routes.channelMessages(channel), { body: { ...body, ...settings }, ...files }),
    )
    return `${channel}/${id}`
  }

  async update(
    { mentions }: ShownCard,
    { channel, message }: MessageLocation,
    drawings: CardDrawing[],
  ): Promise<string> {
    await sendFirstAccepted(drawings, (drawing) =>
      this.#options.rest.patch(Routes.channelMessage(channel, message), asEdit(withMentions(drawing, mentions))),
    )
    return `${channel}/${message}`
  }

  async delete({ channel, message }: MessageLocation): Promise<void> {
    await this.#options.rest.delete(Routes.channelMessage(channel, message)).catch((error: unknown) => {
      if (!isCode(error, Code.unknownMessage)) throw error
    })
  }

  /**
   * Returns whether a channel is public, private or doesn't exist. One that the bot can't see counts as private.
   * `sender.ts` uses this to avoid moving a full card from a private thread to the parent channel.
   */
  async inspectChannel(channel: string): Promise<'public' | 'private' | 'absent'> {
    try {
      const { type } = (await this.#options.rest.get(Routes.channel(channel))) as { type: ChannelType }
      return type === ChannelType.PrivateThread || type === ChannelType.DM ? 'private' : 'public'
    } catch (error) {
      if (!isPlaceClosed(error)) throw error
      return isCode(error, Code.unknownChannel) ? 'absent' : 'private'
    }
  }

  /** Returns the ID of a recent message with this card's marker, or `undefined` if no earlier attempt posted one. */
  async #findPosted({ key, replaced }: ShownCard, channel: string): Promise<string | undefined> {
    const query = new URLSearchParams({ limit: String(searchedMessageCount) })
    const messages = (await this.#options.rest.get(Routes.channelMessages(channel), { query })) as {
      id: string
      components?: { id?: number }[]
    }[]

    // Only consider messages newer than the one being replaced, because that one has the same marker.
    const afterId = BigInt(replaced ? parsePlace(replaced.posted).message : 0)
    return messages.find(({ id, components }) => BigInt(id) > afterId && components?.[0]?.id === markerId(key))?.id
  }
}
