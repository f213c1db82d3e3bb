/**
 * Decides where and how each card appears in Discord. A card is a message that Quorum edits as its state changes.
 *
 * The delivery of cards calls `post` once and then `edit`, and stores the returned place. After a crash or a lost
 * answer it calls `post` again with `isRetry`, and the poster then looks for the earlier message in the channel before
 * it sends.
 *
 * Most branches concern cards for one person (`onlyTo`). Discord shows a private message only through the token of that
 * person's command or click, which lasts 15 minutes. Without it, an answer goes to their direct messages, and only a
 * refusal may appear in the channel, in a short form. The offer of a plan appears there whole, like a confirmation.
 *
 * A card that nobody asked for, such as an incident, is first posted as plain text and then edited into its layout,
 * because push notifications show nothing of that layout.
 */
import { createHash } from 'node:crypto'
import { ChannelType, Routes } from 'discord.js'
import { isAnswer } from '../../core/cards/card-keys.ts'
import { pushTitleOf } from '../../core/cards/push.ts'
import { Gone, isTransientState } from '../../core/cards/sending.ts'
import { type FindRequester, findWaitingPerson, type GetCardStyle, type ShownCard, toStub, withNote } from '../cards.ts'
import { describeRefusedAnswer, describeUnsentAnswer, translate } from '../texts.ts'
import { asEdit, buildDrawings, type Drawing, sendFirstAccepted } from './drawings.ts'
import { Code, describeRefusal, isCode, isGone, isPlaceClosed, toDeliveryError } from './errors.ts'
import type { InteractionTokens, OpenInteraction } from './interaction-tokens.ts'
import { withMentions } from './mentions.ts'
import { asNotice, ephemeral, type MessageLocation, parsePlace, threadIdOf } from './place.ts'
import { DiscordPoster, idOf, type Post, type PosterOptions } from './poster.ts'
import { PrivateReplies, type ReplyResult } from './private-replies.ts'
import { filesOf, keepsButtonsWhenShort, renderNotice, renderPush, renderShort } from './render.ts'
import type { SlashSyntax } from './syntax.ts'

const maxNonceLength = 25

/** The place of a card without a message. Its replies go to its channel. */
const nowhere = `${ephemeral}/0`

interface Options extends PosterOptions {
  applicationId: string
  tokens: InteractionTokens
  getStyle: GetCardStyle
  syntax: SlashSyntax
  findRequester?: FindRequester | undefined
}

interface PostAttempt {
  /** An earlier try may have posted the card. */
  isRetry: boolean
  /** Where the card of its thread is, if it belongs to one. */
  rootPosted: string | undefined
  /** Where the message is that this one replaces. It makes the nonce another one. */
  replacedPosted: string | undefined
}

/**
 * Shows cards in Discord with the bot token. A card is one message, which is edited. Its replies are in the thread below it,
 * or answer it where no thread is possible. A refusal is shown to its asker alone while the token of their interaction is
 * valid. What a thread refuses goes to its channel, and what a channel refuses to the person who ordered the job.
 */
export class DiscordSender {
  readonly platform = 'discord'
  readonly #options: Options
  readonly #poster: DiscordPoster
  readonly #privateReplies: PrivateReplies

  constructor(options: Options) {
    this.#options = options
    this.#poster = new DiscordPoster(options)
    this.#privateReplies = new PrivateReplies(options)
  }

  async post(card: ShownCard, isRetry: boolean, rootPosted: string | undefined): Promise<string> {
    try {
      const attempt = { isRetry, rootPosted, replacedPosted: card.replaced?.posted }
      if (card.message.replacedBy !== undefined) return await this.#skip(card, attempt)

      const posted = await this.#post(card, attempt).catch((error) => this.#postInstead(card, attempt, error))
      await this.#deleteReplaced(card)
      return posted
    } catch (error) {
      throw toDeliveryError(error)
    }
  }

  async edit(card: ShownCard, posted: string, rootPosted: string | undefined): Promise<string> {
    try {
      if (card.message.replacedBy !== undefined) return await this.#remove(card, posted)
      return await this.#edit(card, posted, rootPosted)
    } catch (error) {
      throw toDeliveryError(error)
    }
  }

  /** Leaves nothing of a card that was replaced before its place was stored. */
  async #skip(card: ShownCard, attempt: PostAttempt): Promise<string> {
    // Posting finds the message of an earlier try.
    if (attempt.isRetry && (card.onlyTo === undefined || mayBePublic(card)))
      return this.#remove(card, await this.#post(card, attempt))

    const interaction = await this.#privateReplies.findInteraction(card.key)
    if (interaction?.kind === 'reply') this.#privateReplies.removeThinking(card.key, interaction)
    return nowhere
  }

  /** Removes the message of a card that another has replaced. The first message of a thread keeps its title. */
  async #remove(card: ShownCard, posted: string): Promise<string> {
    if (posted === nowhere) return posted

    const place = parsePlace(posted)
    if (place.channel === ephemeral) await this.#privateReplies.remove(card.key, place.message)
    else if (place.isNotice || !(await this.#mayHaveReplies(card, place))) await this.#delete(place)
    else {
      await this.#redraw(toStub(card), place)
      return posted
    }
    return nowhere
  }

  /** A thread has the id of its first message. Where none can be made, the successor quotes that message instead. */
  async #mayHaveReplies({ key, message }: ShownCard, place: MessageLocation): Promise<boolean> {
    const successor = await this.#options.card(message.replacedBy!)
    if (successor?.message.thread === key) return true

    try {
      await this.#options.rest.get(Routes.channel(place.message))
      return true
    } catch (error) {
      if (!isPlaceClosed(error)) throw error
      return !isCode(error, Code.unknownChannel)
    }
  }

  async #post(card: ShownCard, { isRetry, rootPosted, replacedPosted = '' }: PostAttempt): Promise<string> {
    const person = findOnlyReader(card)
    const nonce = computeNonce(card.key + replacedPosted)
    if (person !== undefined && !mayBePublic(card))
      return this.#postPrivateAnswer({ card, drawings: this.#buildDrawings(card), nonce, isRetry }, person)

    const interaction = await this.#privateReplies.findInteraction(card.key)
    if (person !== undefined) {
      const reply = await this.#showPrivately(card, interaction)
      if (reply.kind === 'shown') return reply.posted
    }

    const postAs = (drawings: Drawing<object>[]): Promise<string> => {
      const post = { card, drawings, nonce, isRetry }
      return this.#poster.postInPlace(post, rootPosted).catch((error) => this.#postElsewhere(post, rootPosted, error))
    }
    const style = this.#options.getStyle(card)

    // Nobody is watching for an unexpected card, so people first see it as a notification.
    const isUnexpected = !isAnswer(card) || card.mentions !== undefined
    const isAttachment = card.thread !== undefined && filesOf(card.message).length > 0
    if (person === undefined && isUnexpected && !isAttachment) {
      const push = { ...card.message, title: pushTitleOf(card.message) }
      const pushPosted = await postAs([{ body: renderPush(push, card.key, style) }])
      await this.#redraw(card, parsePlace(pushPosted))
      return pushPosted
    }

    // A typed "yes" agrees to a plan, so its warnings must not be left out.
    const drawings =
      person === undefined || card.offer
        ? this.#buildDrawings(card)
        : [{ body: renderShort(this.#options.syntax.rewrite(card.message), card.key, person, style) }]
    const posted = await postAs(drawings)
    if (interaction?.kind === 'reply') this.#privateReplies.removeThinking(card.key, interaction)
    return posted
  }

  async #edit(card: ShownCard, posted: string, rootPosted: string | undefined): Promise<string> {
    const isForOnePerson = findOnlyReader(card) !== undefined
    const place = parsePlace(posted)

    // The card itself must never replace its notice, which everybody reads.
    if (place.isNotice) {
      if (card.message.state !== 'waiting') await this.#delete(place)
      return posted
    }

    if (place.channel === ephemeral) {
      if (!isForOnePerson) {
        // A private form has become a change, which the channel sees.
        if (posted !== nowhere) await this.#privateReplies.remove(card.key, place.message)
        return this.#post(card, { isRetry: false, rootPosted, replacedPosted: posted })
      }

      await this.#privateReplies.edit(card.key, place.message, this.#buildDrawings(card))
      return posted
    }

    // The interim state was public, but the result is for the requester alone, so the public message is replaced.
    if (isForOnePerson && !mayBePublic(card)) {
      await this.#delete(place)
      return this.#post(card, { isRetry: false, rootPosted, replacedPosted: posted })
    }
    if (isForOnePerson) {
      const reply = await this.#showPrivately(card, await this.#privateReplies.findInteraction(card.key))
      if (reply.kind === 'shown') {
        await this.#delete(place)
        return reply.posted
      }
    }

    // A refused edit has the card posted again, which is better than a question without its buttons.
    const drawings = this.#buildDrawings(card)
    await this.#redraw(card, place, keepsButtonsWhenShort(card.message) ? drawings : drawings.slice(0, -1))
    return posted
  }

  /** Answers the person's interaction, else sends a direct message, else tells them in the channel that nothing was sent. */
  async #postPrivateAnswer(post: Post, person: string): Promise<string> {
    const { card } = post
    const interaction = await this.#privateReplies.findInteraction(card.key)
    try {
      const reply = await this.#showPrivately(card, interaction)
      if (reply.kind === 'shown') return reply.posted
    } catch (error) {
      if (!isGone(error)) throw error
    }

    const posted = await this.#poster
      .postToTarget({ ...post, card: { ...card, target: `discord:${person}` } })
      .catch((error) => {
        if (!isGone(error)) throw error

        // The notice has its own key, so that an interim message of the card is not taken for it.
        const key = `${card.key}~unsent`
        const style = this.#options.getStyle(card)
        const drawings = [{ body: renderShort(describeUnsentAnswer(style.language), key, person, style) }]
        return this.#poster.postInPlace(
          { ...post, card: { ...card, key }, drawings, nonce: computeNonce(key) },
          undefined,
        )
      })

    if (interaction?.kind === 'reply') this.#privateReplies.removeThinking(card.key, interaction)

    // Such a place is never edited with the bot token, so the answer cannot replace the notice later.
    return `${ephemeral}/${parsePlace(posted).message}`
  }

  /** After a refused post, the person who waits for the card still gets it. */
  async #postInstead(card: ShownCard, attempt: PostAttempt, error: unknown): Promise<string> {
    if (!isGone(error)) throw error
    if (card.origin) return this.#postNotice(card, card.origin, attempt)

    const interaction = await this.#privateReplies.findInteraction(card.key)
    const reply = await unlessRefused(this.#showPrivately(card, interaction))
    const isAwaited = isAnswer(card) && !isTransientState(card)
    if (reply.kind !== 'shown' && isAwaited) await this.#tellOfRefusal(card, describeRefusal(error), interaction)

    // The card counts as not posted, so that its next state is tried in the channel again.
    throw error
  }

  /** If Discord takes no form of an answer, its asker learns at least that: in private, or else where they asked. */
  async #tellOfRefusal(card: ShownCard, reason: string, interaction: OpenInteraction | undefined): Promise<void> {
    const message = describeRefusedAnswer(reason, this.#options.getStyle(card).language)
    const notice = { ...card, key: `${card.key}~refused`, message }
    const reply = await unlessRefused(this.#showPrivately(notice, interaction))
    if (reply.kind === 'shown') return

    const post = {
      card: notice,
      drawings: this.#buildDrawings(notice),
      nonce: computeNonce(notice.key),
      isRetry: false,
    }
    await unlessRefused(this.#poster.postInPlace(post, undefined))
  }

  /** Offers a refused direct message where its recipient gave the order, and shows it at once if their token still works. */
  async #postNotice(
    card: ShownCard,
    { target, thread = '' }: NonNullable<ShownCard['origin']>,
    { isRetry }: PostAttempt,
  ): Promise<string> {
    if (card.message.state !== 'waiting') throw new Gone('the direct message needs no answer any more')

    const recipient = idOf(card.target)
    const drawings = [{ body: renderNotice(card.key, recipient, this.#options.getStyle(card)) }]
    const post = { card, drawings, nonce: computeNonce(card.key), isRetry }
    const posted = await this.#poster.postOnce(post, threadIdOf(thread) ?? idOf(target))

    // The card of the thread may answer somebody else's command.
    const interaction = await this.#privateReplies.findInteraction(thread)
    const isRecipientsClick = interaction?.kind === 'update' && interaction.userId === recipient
    if (isRecipientsClick) await this.#showPrivately(card, interaction)

    return asNotice(posted)
  }

  #showPrivately(card: ShownCard, interaction: OpenInteraction | undefined): Promise<ReplyResult> {
    return this.#privateReplies.show(() => this.#buildDrawings(card), interaction)
  }

  async #redraw(
    card: ShownCard,
    { channel, message }: MessageLocation,
    drawings = this.#buildDrawings(card),
  ): Promise<void> {
    await sendFirstAccepted(drawings, (drawing) =>
      this.#options.rest.patch(Routes.channelMessage(channel, message), asEdit(withMentions(drawing, card.mentions))),
    )
  }

  async #delete({ channel, message }: MessageLocation): Promise<void> {
    await this.#options.rest.delete(Routes.channelMessage(channel, message)).catch((error: unknown) => {
      if (!isCode(error, Code.unknownMessage)) throw error
    })
  }

  /** The old message would show its last progress for good. It stays where Discord refuses to delete it. */
  async #deleteReplaced({ replaced }: ShownCard): Promise<void> {
    const place = parsePlace(replaced?.posted ?? ephemeral)
    if (place.channel !== ephemeral) await this.#delete(place).catch(() => {})
  }

  #buildDrawings(card: ShownCard): Drawing[] {
    return buildDrawings(this.#options.syntax.rewrite(card.message), card.key, this.#options.getStyle(card))
  }

  /**
   * Posts a card whose own place is locked, deleted or closed to the bot: in the channel of its thread, else to the person who
   * waits for it. What comes from a private place goes to that person first, and the channel gets only its short form.
   * @throws `refusal` if no other place takes it
   */
  async #postElsewhere(post: Post, rootPosted: string | undefined, refusal: unknown): Promise<string> {
    const { card } = post
    if (!isPlaceClosed(refusal) || card.origin) throw refusal

    const style = this.#options.getStyle(card)
    const movedCard = { ...card, message: withNote(card.message, translate('movedHere', [style.language])) }
    const person = await findWaitingPerson(card, 'discord', this.#options.findRequester)
    const directMessagePosts =
      person === undefined
        ? []
        : [{ ...post, card: { ...card, target: `discord:${person}` }, drawings: this.#buildDrawings(movedCard) }]

    const thread = threadIdOf(card.thread) ?? parsePlace(rootPosted ?? ephemeral).channel
    let alternatives: Post[] = directMessagePosts
    if (thread !== ephemeral) {
      const shortDrawing = {
        body: renderShort(
          this.#options.syntax.rewrite(movedCard.message),
          card.key,
          findOnlyReader(card) ?? person,
          style,
        ),
      }
      const isConfidential = card.onlyTo !== undefined || (await this.#isPrivate(thread))
      if (isConfidential) alternatives = [...directMessagePosts, { ...post, drawings: [shortDrawing] }]
      else alternatives = [{ ...post, drawings: this.#buildDrawings(movedCard) }, ...directMessagePosts]
    }

    for (const alternative of alternatives) {
      try {
        return await this.#poster.postToTarget(alternative)
      } catch (error) {
        if (!isPlaceClosed(error)) throw error
      }
    }
    throw refusal
  }

  /** Discord does not say what a deleted thread was; it counts as public, like most. */
  async #isPrivate(channel: string): Promise<boolean> {
    try {
      const { type } = (await this.#options.rest.get(Routes.channel(channel))) as { type: ChannelType }
      return type === ChannelType.PrivateThread || type === ChannelType.DM
    } catch (error) {
      if (!isPlaceClosed(error)) throw error
      return !isCode(error, Code.unknownChannel)
    }
  }
}

const unlessRefused = <T>(request: Promise<T>): Promise<T | { kind: 'refused' }> =>
  request.catch((error: unknown) => {
    if (!isGone(error)) throw error
    return { kind: 'refused' }
  })

const findOnlyReader = ({ onlyTo }: ShownCard): string | undefined =>
  onlyTo?.startsWith('discord:') ? idOf(onlyTo) : undefined

/** Of the cards for one person, only a refusal or an offer may stand in a channel when it cannot be shown in private. */
const mayBePublic = ({ message, offer }: ShownCard): boolean => message.error !== undefined || offer !== undefined

/** Derives the nonce from the card, so that a retry has the same one. */
const computeNonce = (text: string): string =>
  createHash('sha256').update(text).digest('base64url').slice(0, maxNonceLength)
