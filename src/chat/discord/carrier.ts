import { createHash } from 'node:crypto'
import { ChannelType, MessageFlags, type REST, Routes, ThreadAutoArchiveDuration } from 'discord.js'
import { pushTitleOf } from '../../core/cards/push.ts'
import type { Message } from '../../core/message.ts'
import {
  type DeliveryErrors,
  type FindRequester,
  findWaitingPerson,
  isAnswer,
  isPassing,
  type LookOf,
  type ShownCard,
  withNote,
} from '../cards.ts'
import { say } from '../texts.ts'
import { asEdit, type Drawing, drawingsOf, send } from './drawings.ts'
import { Code, codeOf, forDelivery, isCode, isGone, isPlaceClosed } from './errors.ts'
import type { InteractionTokens, OpenInteraction } from './interaction-tokens.ts'
import { showMentions, withMentions } from './mentions.ts'
import { asNotice, ephemeral, type Place, parsePlace, threadIdOf } from './place.ts'
import { filesOf, markOf, renderNotice, renderPush, renderShort } from './render.ts'
import type { SlashSyntax } from './syntax.ts'
import { cut, plain } from './texts.ts'

interface Options {
  /** With the bot token. It must neither retry nor wait for a rate limit: the delivery of cards does both. */
  rest: Pick<REST, 'get' | 'post' | 'patch' | 'delete'>
  applicationId: string
  tokens: InteractionTokens
  errors: DeliveryErrors
  lookOf: LookOf
  syntax: SlashSyntax
  findRequester?: FindRequester | undefined
  /** What a card says, for the name of its thread. */
  card(key: string): Promise<{ message: Message } | undefined>
}

/** A card that is to be posted. */
interface Post {
  card: ShownCard
  drawings: Drawing<object>[]
  /** Discord takes two posts with one nonce for the same message. */
  nonce: string
  /** An earlier try may have posted it. */
  again: boolean
}

/** How many messages are searched for one whose answer was lost. */
const searched = 50

const noThread = [
  Code.missingPermissions,
  Code.missingAccess,
  Code.wrongChannelType,
  Code.tooManyThreads,
  Code.unknownMessage,
  Code.threadArchived,
  Code.threadLocked,
]
const tokenIsInvalid = [Code.unknownWebhook, Code.invalidToken, Code.unknownInteraction, Code.unknownMessage]

/**
 * Shows cards in Discord with the bot token. A card is one message, which is edited. Its replies are in the thread below it,
 * or answer it where no thread is possible. A refusal is shown to its asker alone while the token of their interaction is
 * valid. What a thread refuses goes to its channel, and what a channel refuses to the person who ordered the job.
 */
export class DiscordCarrier {
  readonly platform = 'discord'
  readonly passing = isPassing
  readonly #o: Options
  /** The channel of the direct messages with a person, by the person's id. */
  readonly #directMessages = new Map<string, string>()

  constructor(options: Options) {
    this.#o = options
  }

  async post(card: ShownCard, again: boolean, rootPosted: string | undefined): Promise<string> {
    try {
      const posted = await this.#post(card, again, rootPosted, card.replaced?.posted).catch((error) =>
        this.#postInstead(card, again, error),
      )
      await this.#deleteReplaced(card)
      return posted
    } catch (error) {
      throw forDelivery(error, this.#o.errors)
    }
  }

  async edit(card: ShownCard, posted: string, rootPosted: string | undefined): Promise<string> {
    try {
      return await this.#edit(card, posted, rootPosted)
    } catch (error) {
      throw forDelivery(error, this.#o.errors)
    }
  }

  /** `earlier`: the place of the message that this one replaces, which makes its nonce another one. */
  async #post(card: ShownCard, again: boolean, rootPosted: string | undefined, earlier = ''): Promise<string> {
    const person = personOf(card)
    const interaction = await this.#interactionOf(card)
    const own = person === undefined ? undefined : await this.#respondToOne(card, interaction)
    if (own !== undefined) return own
    const postAs = (drawings: Drawing<object>[]): Promise<string> => {
      const post = { card, drawings, nonce: nonceOf(card.key + earlier), again }
      return this.#postInPlace(post, rootPosted).catch((error) => this.#postElsewhere(post, rootPosted, error))
    }
    const look = this.#o.lookOf(card)
    const isAttachment = card.thread !== undefined && filesOf(card.message).length > 0
    const isUnexpected = !isAnswer(card) || card.mentions !== undefined
    if (person === undefined && isUnexpected && !isAttachment) {
      // Nobody is watching for this card, so people first see it as a notification.
      const push = { ...card.message, title: pushTitleOf(card.message) }
      const pushed = await postAs([{ body: renderPush(push, card.key, look) }])
      await this.#redraw(card, parsePlace(pushed))
      return pushed
    }
    const short = () => ({ body: renderShort(this.#o.syntax.rewrite(card.message), card.key, person, look) })
    const posted = await postAs(person === undefined ? this.#drawingsOf(card) : [short()])
    if (interaction?.kind === 'reply') this.#removeThinking(card, interaction)
    return posted
  }

  async #edit(card: ShownCard, posted: string, rootPosted: string | undefined): Promise<string> {
    const person = personOf(card)
    const place = parsePlace(posted)
    if (place.isNotice) {
      // The card itself must never appear there, where everybody reads it.
      if (card.message.state !== 'waiting') await this.#delete(place)
      return posted
    }
    if (place.channel === ephemeral) return person === undefined ? this.#post(card, false, rootPosted, posted) : posted
    const own = person === undefined ? undefined : await this.#respondToOne(card, await this.#interactionOf(card))
    if (own === undefined) {
      await this.#redraw(card, place)
      return posted
    }
    // Everybody saw that the cluster was being read; how it ended concerns the asker alone.
    await this.#delete(place)
    return own
  }

  /** After a refused post, the person who waits for the card still gets it. */
  async #postInstead(card: ShownCard, again: boolean, error: unknown): Promise<string> {
    if (!isGone(error)) throw error
    if (card.origin) return this.#postNotice(card, card.origin, again)
    await this.#respondToOne(card, await this.#interactionOf(card))
    // The card counts as not posted, so that its next state is tried in the channel again.
    throw error
  }

  /** Offers a refused direct message where its recipient gave the order, and shows it at once if their token still works. */
  async #postNotice(
    card: ShownCard,
    { target, thread = '' }: NonNullable<ShownCard['origin']>,
    again: boolean,
  ): Promise<string> {
    if (card.message.state !== 'waiting') throw this.#o.errors.gone('the direct message needs no answer any more')
    const drawings = [{ body: renderNotice(card.key, idOf(card.target), this.#o.lookOf(card)) }]
    const posted = await this.#postOnce(
      { card, drawings, nonce: nonceOf(card.key), again },
      threadIdOf(thread) ?? idOf(target),
    )
    const interaction = await this.#interactionOf({ key: thread })
    // The card of the thread may answer somebody else's command.
    if (interaction?.kind === 'update' && interaction.userId === idOf(card.target))
      await this.#respondToOne(card, interaction)
    return asNotice(posted)
  }

  async #redraw(card: ShownCard, { channel, message }: Place): Promise<void> {
    const drawings = this.#drawingsOf(card).map((drawing) => showMentions(drawing, card.mentions))
    await send(drawings, (drawing) => this.#o.rest.patch(Routes.channelMessage(channel, message), asEdit(drawing)))
  }

  async #delete({ channel, message }: Place): Promise<void> {
    await this.#o.rest.delete(Routes.channelMessage(channel, message)).catch((error: unknown) => {
      if (!isCode(error, Code.unknownMessage)) throw error
    })
  }

  /** The old message would show its last progress for good. It stays where Discord refuses to delete it. */
  async #deleteReplaced({ replaced }: ShownCard): Promise<void> {
    const place = parsePlace(replaced?.posted ?? ephemeral)
    if (place.channel !== ephemeral) await this.#delete(place).catch(() => {})
  }

  #drawingsOf(card: ShownCard): Drawing[] {
    return drawingsOf(this.#o.syntax.rewrite(card.message), card.key, this.#o.lookOf(card))
  }

  /** Posts in the thread where the command was typed, else below the card that it belongs to, else to its target. */
  async #postInPlace(post: Post, rootPosted: string | undefined): Promise<string> {
    const typedIn = threadIdOf(post.card.thread)
    if (typedIn !== undefined) return this.#postOnce(post, typedIn)
    const root = parsePlace(rootPosted ?? ephemeral)
    return root.channel === ephemeral ? this.#postToTarget(post) : this.#postInThread(post, root)
  }

  /**
   * Posts a card whose own place is locked, deleted or closed to the bot: in the channel of its thread, else to the person who
   * waits for it. What comes from a private place goes to that person first, and the channel gets only its short form.
   * @throws `refusal` if no other place takes it
   */
  async #postElsewhere(post: Post, rootPosted: string | undefined, refusal: unknown): Promise<string> {
    const { card } = post
    if (!isPlaceClosed(refusal) || card.origin) throw refusal

    const look = this.#o.lookOf(card)
    const moved = { ...card, message: withNote(card.message, say('movedHere', [look.language])) }
    const person = await findWaitingPerson(card, 'discord', this.#o.findRequester)
    const toPerson =
      person === undefined
        ? []
        : [{ ...post, card: { ...card, target: `discord:${person}` }, drawings: this.#drawingsOf(moved) }]

    const thread = threadIdOf(card.thread) ?? parsePlace(rootPosted ?? ephemeral).channel
    let alternatives: Post[] = toPerson
    if (thread !== ephemeral) {
      const short = {
        body: renderShort(this.#o.syntax.rewrite(moved.message), card.key, personOf(card) ?? person, look),
      }
      const isConfidential = card.onlyTo !== undefined || (await this.#isPrivate(thread))
      if (isConfidential) alternatives = [...toPerson, { ...post, drawings: [short] }]
      else alternatives = [{ ...post, drawings: this.#drawingsOf(moved) }, ...toPerson]
    }

    for (const alternative of alternatives) {
      try {
        return await this.#postToTarget(alternative)
      } catch (error) {
        if (!isPlaceClosed(error)) throw error
      }
    }
    throw refusal
  }

  /** Discord does not say what a deleted thread was; it counts as public, like most. */
  async #isPrivate(channel: string): Promise<boolean> {
    try {
      const { type } = (await this.#o.rest.get(Routes.channel(channel))) as { type: ChannelType }
      return type === ChannelType.PrivateThread || type === ChannelType.DM
    } catch (error) {
      if (!isPlaceClosed(error)) throw error
      return !isCode(error, Code.unknownChannel)
    }
  }

  /** A thread below a message has the id of that message. */
  async #postInThread(post: Post, root: Place): Promise<string> {
    try {
      return await this.#postOnce(post, root.message)
    } catch (error) {
      if (!isCode(error, Code.unknownChannel)) throw error
    }
    try {
      await this.#openThread(post.card, root)
    } catch (error) {
      if (!isCode(error, ...noThread)) throw error
      return this.#postOnce(post, root.channel, { message_id: root.message, fail_if_not_exists: false })
    }
    return this.#postOnce({ ...post, again: false }, root.message)
  }

  async #openThread(card: ShownCard, { channel, message }: Place): Promise<void> {
    const title = (await this.#o.card(card.thread!))?.message.title ?? card.message.title
    const name = cut(plain(title).replace(/\s+/g, ' ').trim(), 100) || 'Quorum'
    const body = { name, auto_archive_duration: ThreadAutoArchiveDuration.OneDay }
    await this.#o.rest.post(Routes.threads(channel, message), { body }).catch((error: unknown) => {
      if (!isCode(error, Code.threadExists)) throw error
    })
  }

  /** Posts to the card's target: a channel, or a person in their direct messages. */
  async #postToTarget(post: Post): Promise<string> {
    const target = idOf(post.card.target)
    const known = this.#directMessages.get(target)
    try {
      return await this.#postOnce(post, known ?? target)
    } catch (error) {
      if (known !== undefined || !isCode(error, Code.unknownChannel)) throw error
      const body = { recipient_id: target }
      const opened = await this.#o.rest.post(Routes.userChannels(), { body }).catch((refused) => {
        // It is no person either.
        throw codeOf(refused) === undefined ? refused : error
      })
      const { id } = opened as { id: string }
      this.#directMessages.set(target, id)
      return this.#postOnce(post, id)
    }
  }

  async #postOnce(post: Post, channel: string, repliesTo?: object): Promise<string> {
    const earlier = post.again ? await this.#findPosted(post.card, channel) : undefined
    if (earlier !== undefined) return `${channel}/${earlier}`
    const more = { nonce: post.nonce, enforce_nonce: true, ...(repliesTo ? { message_reference: repliesTo } : {}) }
    const drawings = post.drawings.map((drawing) => withMentions(drawing, post.card.mentions))
    const id = await send(drawings, ({ body, ...files }) =>
      this.#o.rest.post(Routes.channelMessages(channel), { body: { ...body, ...more }, ...files }),
    )
    return `${channel}/${id}`
  }

  /** The id of the message with the mark of this card, if an earlier try has posted it. */
  async #findPosted({ key, replaced }: ShownCard, channel: string): Promise<string | undefined> {
    const query = new URLSearchParams({ limit: String(searched) })
    const messages = (await this.#o.rest.get(Routes.channelMessages(channel), { query })) as {
      id: string
      components?: { id?: number }[]
    }[]
    const afterId = BigInt(replaced ? parsePlace(replaced.posted).message : 0)
    return messages.find(({ id, components }) => BigInt(id) > afterId && components?.[0]?.id === markOf(key))?.id
  }

  /** The interaction that the card answers, if its token can be used. */
  async #interactionOf({ key }: Pick<ShownCard, 'key'>): Promise<OpenInteraction | undefined> {
    const interaction = this.#o.tokens.find(key)
    return interaction && (await interaction.acknowledged) ? interaction : undefined
  }

  /** Shows the card to the asker alone. Undefined if the token of their interaction is not valid any more. */
  async #respondToOne(card: ShownCard, interaction: OpenInteraction | undefined): Promise<string | undefined> {
    if (!interaction) return undefined
    const { rest, applicationId } = this.#o
    const { kind, token } = interaction
    const drawings = this.#drawingsOf(card)
    const query = new URLSearchParams({ wait: 'true' })
    try {
      const id = await send(drawings, ({ body, files = [] }) => {
        if (kind === 'reply')
          return rest.patch(Routes.webhookMessage(applicationId, token), { body, files, auth: false })
        const hidden = { ...body, flags: body.flags | MessageFlags.Ephemeral }
        return rest.post(Routes.webhook(applicationId, token), { body: hidden, files, query, auth: false })
      })
      return `${ephemeral}/${id}`
    } catch (error) {
      if (isCode(error, ...tokenIsInvalid)) return undefined
      throw error
    }
  }

  /** Removes "is thinking…", since the answer is a message that everybody sees. */
  #removeThinking(card: ShownCard, { token }: OpenInteraction): void {
    this.#o.tokens.replied(card.key)
    this.#o.rest.delete(Routes.webhookMessage(this.#o.applicationId, token), { auth: false }).catch(() => {})
  }
}

const idOf = (target: string): string => target.slice('discord:'.length)

const personOf = ({ onlyTo }: ShownCard): string | undefined =>
  onlyTo?.startsWith('discord:') ? idOf(onlyTo) : undefined

/** Discord takes at most 25 characters. */
const nonceOf = (text: string): string => createHash('sha256').update(text).digest('base64url').slice(0, 25)
