/**
 * Posts, edits and deletes messages in a channel, a thread or a person's direct messages, and opens the last two when
 * needed. sender.ts decides who may see a card, and where it goes after a refusal.
 *
 * A post can succeed although its answer is lost, and the retry must not show the card twice. So each post has a nonce,
 * by which Discord recognises a repeat, and a retry first searches the last 50 messages for the card's marker id.
 *
 * Ids do not show their kind. A target is tried as a channel first, and as a person if Discord does not know that
 * channel.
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
  /** With the bot token. It must neither retry nor wait for a rate limit: the delivery of cards does both. */
  rest: Pick<REST, 'get' | 'post' | 'patch' | 'delete'>
  /** What a card says, for the name of its thread. */
  card(key: string): Promise<{ message: Message } | undefined>
}

export interface Post {
  card: ShownCard
  /** The forms of the card, the richest first. If Discord refuses one, the next is sent. */
  drawings: CardDrawing<object>[]
  nonce: string
  /** An earlier try may have posted it. */
  isRetry: boolean
}

const searchedMessageCount = 50

export class DiscordPoster {
  readonly #options: PosterOptions
  /** The channel of the direct messages with a person, by the person's id. */
  readonly #directMessages = new Map<string, string>()

  constructor(options: PosterOptions) {
    this.#options = options
  }

  /** Posts in the thread where the command was typed, else below the card that it belongs to, else to its target. */
  async postInPlace(post: Post, rootPosted?: string): Promise<string> {
    const commandThreadId = threadIdOf(post.card.thread)
    if (commandThreadId !== undefined) return this.postOnce(post, commandThreadId)

    // An ephemeral message can head no thread, so its replies go to the target, like a card without a root.
    const root = parsePlace(rootPosted ?? ephemeral)
    return root.channel === ephemeral ? this.postToTarget(post) : this.#postInThread(post, root)
  }

  /** A thread has the id of the message that heads it, so "unknown channel" means that it has to be opened first. */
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
      // Discord refuses the thread for good, as in direct messages. The card quotes the root instead, if that still exists.
      return this.postOnce(post, root.channel, { message_id: root.message, fail_if_not_exists: false })
    }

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

  async postToTarget(post: Post): Promise<string> {
    const target = idOf(post.card.target)
    const directChannelId = this.#directMessages.get(target)
    try {
      return await this.postOnce(post, directChannelId ?? target)
    } catch (error) {
      if (directChannelId !== undefined || !isCode(error, Code.unknownChannel)) throw error

      const body = { recipient_id: target }
      const directChannel = await this.#options.rest.post(Routes.userChannels(), { body }).catch((openError) => {
        // The target is not a person either, so "unknown channel" is the error to report.
        throw isCode(openError, Code.invalidRecipient, Code.unknownUser) ? error : openError
      })
      const { id } = directChannel as { id: string }
      this.#directMessages.set(target, id)
      return this.postOnce(post, id)
    }
  }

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

  /** sender.ts moves no full card out of a private thread into its channel. One that the bot may not see counts as private. */
  async inspectChannel(channel: string): Promise<'public' | 'private' | 'absent'> {
    try {
      const { type } = (await this.#options.rest.get(Routes.channel(channel))) as { type: ChannelType }
      return type === ChannelType.PrivateThread || type === ChannelType.DM ? 'private' : 'public'
    } catch (error) {
      if (!isPlaceClosed(error)) throw error
      return isCode(error, Code.unknownChannel) ? 'absent' : 'private'
    }
  }

  /** The id of the message with the mark of this card, if an earlier try has posted it. */
  async #findPosted({ key, replaced }: ShownCard, channel: string): Promise<string | undefined> {
    const query = new URLSearchParams({ limit: String(searchedMessageCount) })
    const messages = (await this.#options.rest.get(Routes.channelMessages(channel), { query })) as {
      id: string
      components?: { id?: number }[]
    }[]

    // A message that could not be edited (`replaced`) has the same marker, and must not be mistaken for its replacement.
    const afterId = BigInt(replaced ? parsePlace(replaced.posted).message : 0)
    return messages.find(({ id, components }) => BigInt(id) > afterId && components?.[0]?.id === markerId(key))?.id
  }
}
