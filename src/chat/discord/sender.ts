/**
 * Decides where and in what form each card (one of Quorum's chat messages) appears in Discord.
 *
 * Card delivery calls `post` once and `edit` for each later state, and stores the returned location. It retries after
 * any error except `Gone`. After a crash, it repeats `post` with `isRetry`, so that `poster.ts` searches for the
 * message before sending another. If `edit` throws `Gone`, delivery posts a result again with `replaced` set, but drops
 * a progress update. It also drops a card whose `post` throws `Gone`.
 *
 * `choosePost` and `chooseEdit` at the end of the file pick a case, and the class carries it out. Most cases are about
 * private cards, which are meant for one user (`onlyTo`). Discord can only show an ephemeral message using the token of
 * that user's interaction (their command or click), which lasts 15 minutes and is lost on a restart. So every private
 * card needs a fallback.
 */

import { createHash } from 'node:crypto'
import { messageLink, Routes } from 'discord.js'
import { isAnswer } from '../../core/cards/card-keys.ts'
import { pushTitleOf } from '../../core/cards/push.ts'
import { isTransientState } from '../../core/cards/sending.ts'
import { asksBack } from '../../core/message.ts'
import {
  type FindRequester,
  findWaitingPerson,
  type GetCardStyle,
  idOf,
  type PostAttempt,
  type ShownCard,
  toStub,
  userIdOn,
  withMovedNote,
} from '../cards.ts'
import { describeRefusedAnswer, describeUnsentAnswer } from '../texts.ts'
import { buildDrawings, type CardDrawing } from './drawings.ts'
import { requirePosted, type SendResult, throwDeliveryError, trySend } from './errors.ts'
import type { OpenInteraction } from './interaction-tokens.ts'
import { asNotice, ephemeral, type MessageLocation, parsePlace, threadIdOf } from './place.ts'
import { DiscordPoster, type Post, type PosterOptions } from './poster.ts'
import { PrivateReplies, type ReplyOptions, type ReplyResult } from './private-replies.ts'
import { filesOf, keepsButtonsWhenShort, renderNotice, renderPush, renderShort } from './render.ts'
import type { SlashSyntax } from './syntax.ts'

interface Options extends PosterOptions, Omit<ReplyOptions, 'rest'> {
  getStyle: GetCardStyle
  /** Rewrites the commands that a card suggests as slash commands, because plain text ones don't work in Discord. */
  syntax: SlashSyntax
  findRequester?: FindRequester | undefined
}

/** `replacedPosted` is the location of the card's previous message, if this post replaces one. */
type Attempt = PostAttempt & { replacedPosted?: string | undefined }
type Origin = NonNullable<ShownCard['origin']>

const maxNonceLength = 25
/** The location that we store for a card that has no message. Replies to it go to its channel. */
const nowhere = `${ephemeral}/0`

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

  post(card: ShownCard, isRetry: boolean, threadRootId: string | undefined): Promise<string> {
    return this.#post(card, { isRetry, threadRootId, replacedPosted: card.replaced?.posted }).catch(throwDeliveryError)
  }

  edit(card: ShownCard, posted: string, threadRootId: string | undefined): Promise<string> {
    return this.#edit(card, posted, { isRetry: false, threadRootId, replacedPosted: posted }).catch(throwDeliveryError)
  }

  async linkTo(posted: string): Promise<string | undefined> {
    const { channel, message } = parsePlace(posted)
    if (channel === ephemeral) return undefined

    const { guild_id: guild } = (await this.#options.rest.get(Routes.channel(channel))) as { guild_id?: string }
    return guild === undefined ? messageLink(channel, message) : messageLink(channel, message, guild)
  }

  /**
   * Posts a card. If Discord rejects it, falls back to a public notice (for a direct message that a job is waiting on,
   * which has an `origin`) or to showing it privately.
   */
  async #post(card: ShownCard, attempt: Attempt): Promise<string> {
    if (card.message.replacedBy !== undefined) return this.#removeEarlierPost(card, attempt)

    let result = await this.#send(card, attempt)
    if (result.kind === 'rejected') {
      if (card.origin) result = await this.#postNotice(card, card.origin, attempt)
      else await this.#showRejectedCard(card, result.reason)
    }
    // Throw `Gone` for a rejected card even if the user saw it privately, so that its next state tries the channel
    // again.
    const posted = requirePosted(result)

    // Delete the old message that we couldn't edit, because it would show stale progress. Ignore a failure.
    const oldPlace = parsePlace(attempt.replacedPosted ?? nowhere)
    if (oldPlace.channel !== ephemeral) await this.#poster.delete(oldPlace).catch(() => {})
    return posted
  }

  async #edit(card: ShownCard, posted: string, attempt: Attempt): Promise<string> {
    const place = parsePlace(posted)
    switch (chooseEdit(card, place)) {
      case 'update':
        return this.#update(card, place)
      case 'update-ephemeral':
        await this.#privateReplies.edit(card.key, place.message, this.#draw(card))
        return posted
      case 'make-public':
        if (posted !== nowhere) await this.#privateReplies.remove(card.key, place.message)
        return requirePosted(await this.#send(card, attempt))
      case 'make-private':
        await this.#poster.delete(place)
        return requirePosted(await this.#send(card, attempt))
      // Replace the public message with an ephemeral one if we still have a token, and otherwise edit it in place.
      case 'prefer-ephemeral': {
        const reply = await this.#showEphemeral(card, await this.#privateReplies.findInteraction(card.key))
        if (reply.kind === 'no-token') return this.#update(card, place)
        if (reply.kind === 'shown') await this.#poster.delete(place)
        return requirePosted(reply)
      }
      case 'keep-notice':
        return posted
      case 'delete-notice':
        await this.#poster.delete(place)
        return posted
      case 'remove':
        return this.#remove(card, posted)
    }
  }

  /** Sends a new message. Tries an ephemeral one first if the card is private, and otherwise follows `choosePost`. */
  async #send(card: ShownCard, attempt: Attempt): Promise<SendResult> {
    const choice = choosePost(card)
    const reader = findOnlyReader(card)
    const interaction = await this.#privateReplies.findInteraction(card.key)
    if (reader !== undefined) {
      const reply = await this.#showEphemeral(card, interaction)
      if (reply.kind === 'shown') return reply
      // Only fall back to showing a private card in the channel if the token is missing.
      if (reply.kind === 'rejected' && choice !== 'direct-message') return reply
    }
    if (choice === 'text-first') return this.#postTextFirst(card, attempt)

    const post = toPost(card, choice === 'short' ? this.#drawShort(card, reader) : this.#draw(card), attempt)
    const result = await (choice === 'direct-message' ? this.#postDirectly(post) : this.#postPublicly(post, attempt))
    // An ordinary message doesn't count as a response to the interaction, so remove "is thinking…" ourselves.
    if (result.kind === 'shown') this.#privateReplies.removeThinking(card.key, interaction)
    return result
  }

  /** Posts the card as plain text and then edits in its layout, because push notifications can't show the layout. */
  async #postTextFirst(card: ShownCard, attempt: Attempt): Promise<SendResult> {
    const push = { ...card.message, title: pushTitleOf(card) }
    const body = renderPush(push, card.key, this.#options.getStyle(card))
    const result = await this.#postPublicly(toPost(card, [{ body }], attempt), attempt)
    if (result.kind === 'rejected') return result
    return trySend(this.#poster.update(card, parsePlace(result.posted), this.#draw(card)))
  }

  /** Sends a private card as a direct message. If that is rejected, posts a public note that only says so. */
  async #postDirectly(post: Post): Promise<SendResult> {
    const { card, isRetry } = post
    const reader = findOnlyReader(card)!
    let result = await trySend(this.#poster.postToTarget(toPerson(post, reader)))
    if (result.kind === 'rejected') {
      // Give the note its own key, or a retry would mistake the card's progress message for it.
      const note = { ...card, key: `${card.key}~unsent` }
      const style = this.#options.getStyle(card)
      const body = renderShort(describeUnsentAnswer(style.language), note.key, reader, style)
      result = await trySend(this.#poster.postInPlace(toPost(note, [{ body }], { isRetry })))
    }
    if (result.kind === 'rejected') return result

    // Store the location as ephemeral, so that a later edit can't write the private reply over the public note.
    return { kind: 'shown', posted: `${ephemeral}/${parsePlace(result.posted).message}` }
  }

  /** Posts in the card's thread or channel, or tries the fallbacks if that is locked, deleted or closed to the bot. */
  async #postPublicly(post: Post, { threadRootId }: Attempt): Promise<SendResult> {
    const result = await trySend(this.#poster.postInPlace(post, threadRootId))
    // A card with an `origin` is a direct message and must not appear anywhere else.
    if (!needsOtherPlace(result) || post.card.origin) return result

    for (const fallback of await this.#listFallbacks(post, threadRootId)) {
      const fallbackResult = await trySend(this.#poster.postToTarget(fallback))
      if (!needsOtherPlace(fallbackResult)) return fallbackResult
    }
    return result
  }

  /** Returns the fallback posts in the order to try them: the thread's channel and the requester's direct messages. */
  async #listFallbacks(post: Post, threadRootId = nowhere): Promise<Post[]> {
    const card = withMovedNote(post.card, this.#options.getStyle)
    const requester = await findWaitingPerson(card, 'discord', this.#options.findRequester)
    const toChannel = { ...post, drawings: this.#draw(card) }
    const toRequester = requester === undefined ? [] : [toPerson(toChannel, requester)]

    const thread = threadIdOf(card.thread) ?? parsePlace(threadRootId).channel
    // If the card wasn't in a thread, it was the channel itself that rejected it.
    const isChannelClosed = thread === ephemeral
    if (isChannelClosed) return toRequester

    // More users can read the channel than a private thread. So for confidential cards, try the channel last and only
    // post the short form there.
    const isConfidential = card.onlyTo !== undefined || (await this.#poster.inspectChannel(thread)) === 'private'
    if (!isConfidential) return [toChannel, ...toRequester]
    return [...toRequester, { ...post, drawings: this.#drawShort(card, findOnlyReader(card) ?? requester) }]
  }

  /** Shows a rejected card to the requester privately. If that fails too, tells them why, so that they stop waiting. */
  async #showRejectedCard(card: ShownCard, reason: string): Promise<void> {
    const interaction = await this.#privateReplies.findInteraction(card.key)
    const reply = await this.#showEphemeral(card, interaction)
    const isAwaited = isAnswer(card) && !isTransientState(card)
    if (reply.kind === 'shown' || !isAwaited) return

    const message = describeRefusedAnswer(reason, this.#options.getStyle(card).language)
    const note = { ...card, key: `${card.key}~refused`, message }
    if ((await this.#showEphemeral(note, interaction)).kind === 'shown') return
    await trySend(this.#poster.postInPlace(toPost(note, this.#draw(note), { isRetry: false })))
  }

  /**
   * Handles a rejected direct message in which a job asks for something, such as a password. Posts a notice where the
   * job was requested, with a button that shows the message to its recipient only.
   */
  async #postNotice(card: ShownCard, { target, thread = '' }: Origin, { isRetry }: Attempt): Promise<SendResult> {
    if (card.message.state !== 'waiting')
      return { kind: 'rejected', reason: 'the direct message needs no answer any more' }

    const recipient = idOf(card.target)
    const post = toPost(card, [{ body: renderNotice(card.key, recipient, this.#options.getStyle(card)) }], { isRetry })
    const posted = await this.#poster.postOnce(post, threadIdOf(thread) ?? idOf(target))

    // If we still have a token, show the message right away to save the click. Check whose token it is first, because
    // no other user may see the message.
    const interaction = await this.#privateReplies.findInteraction(thread)
    if (interaction?.kind === 'update' && interaction.userId === recipient) {
      const reply = await this.#showEphemeral(card, interaction)
      if (reply.kind === 'rejected') return reply
    }
    return { kind: 'shown', posted: asNotice(posted) }
  }

  /**
   * Edits the message. If the last fallback (the short form) would lose a question's buttons, we leave it out, so that
   * the edit fails and the card is posted again.
   */
  #update(card: ShownCard, place: MessageLocation): Promise<string> {
    const drawings = this.#draw(card)
    return this.#poster.update(card, place, keepsButtonsWhenShort(card.message) ? drawings : drawings.slice(0, -1))
  }

  /**
   * Cleans up a card that was superseded before its location was stored. If an earlier attempt posted it, `#send` finds
   * that message so that we can remove it.
   */
  async #removeEarlierPost(card: ShownCard, attempt: Attempt): Promise<string> {
    const mayBeInChannel = attempt.isRetry && (card.onlyTo === undefined || mayBePublic(card))
    if (mayBeInChannel) return this.#remove(card, requirePosted(await this.#send(card, attempt)))

    this.#privateReplies.removeThinking(card.key, await this.#privateReplies.findInteraction(card.key))
    return nowhere
  }

  /** Removes a superseded card's message. If it may have replies, reduces it to its title instead. */
  async #remove(card: ShownCard, posted: string): Promise<string> {
    if (posted === nowhere) return nowhere

    const place = parsePlace(posted)
    if (place.channel === ephemeral) await this.#privateReplies.remove(card.key, place.message)
    else if (await this.#mayHaveReplies(card, place)) return this.#poster.update(card, place, this.#draw(toStub(card)))
    else await this.#poster.delete(place)
    return nowhere
  }

  /**
   * Returns whether the message may have replies. Either it has a thread, which has the same ID as the message, or the
   * card that replaces it quotes it, which happens where threads aren't possible.
   */
  async #mayHaveReplies({ key, message }: ShownCard, place: MessageLocation): Promise<boolean> {
    if (place.isNotice) return false
    const successor = await this.#options.card(message.replacedBy!)
    return successor?.thread === key || (await this.#poster.inspectChannel(place.message)) !== 'absent'
  }

  #showEphemeral(card: ShownCard, interaction: OpenInteraction | undefined): Promise<ReplyResult> {
    return this.#privateReplies.show(() => this.#draw(card), interaction)
  }

  /** Renders the card in full, followed by simpler fallbacks. The first one that Discord accepts is shown. */
  #draw(card: ShownCard): CardDrawing[] {
    return buildDrawings(this.#options.syntax.rewrite(card.message), card.key, this.#options.getStyle(card))
  }

  #drawShort(card: ShownCard, addressee: string | undefined): CardDrawing[] {
    const { syntax, getStyle } = this.#options
    return [{ body: renderShort(syntax.rewrite(card.message), card.key, addressee, getStyle(card)) }]
  }
}

/** Decides how to post a card that isn't shown ephemerally. Every case except `direct-message` is public. */
export function choosePost(card: ShownCard): 'full' | 'short' | 'text-first' | 'direct-message' {
  if (findOnlyReader(card) !== undefined) {
    if (!mayBePublic(card)) return 'direct-message'
    // An offer is a plan that we propose in reply to a free-text sentence. Show it in full, including its warnings,
    // because typing "yes" approves it.
    return card.offer ? 'full' : 'short'
  }

  // Nobody is watching for an unprompted card such as an incident, so users first see it as a push notification.
  const isUnexpected = !isAnswer(card) || card.mentions !== undefined
  const isAttachment = card.thread !== undefined && filesOf(card.message).length > 0
  return isUnexpected && !isAttachment ? 'text-first' : 'full'
}

/** Decides what to do with a card's existing message when the card changes. */
export function chooseEdit(card: ShownCard, place: MessageLocation) {
  if (card.message.replacedBy !== undefined) return 'remove'
  // The notice about a rejected direct message is public, so never overwrite it with the card itself.
  if (place.isNotice) return card.message.state === 'waiting' ? 'keep-notice' : 'delete-notice'

  // An ephemeral card can become public, for example when a form leads to a change that the channel must see.
  const isForEverybody = findOnlyReader(card) === undefined
  if (place.channel === ephemeral) return isForEverybody ? 'make-public' : 'update-ephemeral'
  if (isForEverybody) return 'update'

  // The progress was public, but the result is only for the requester.
  return mayBePublic(card) ? 'prefer-ephemeral' : 'make-private'
}

/** Builds a post. Discord deduplicates by nonce, so a retry gets the same nonce and a replacement a new one. */
function toPost(card: ShownCard, drawings: Post['drawings'], { isRetry, replacedPosted = '' }: Attempt): Post {
  const hash = createHash('sha256').update(card.key + replacedPosted)
  return { card, drawings, isRetry, nonce: hash.digest('base64url').slice(0, maxNonceLength) }
}

/** Returns whether a private card may go to the channel if we have no token. Only errors, offers and questions may. */
const mayBePublic = ({ message, offer, isConfidential }: ShownCard): boolean =>
  !isConfidential && (message.error !== undefined || offer !== undefined || asksBack(message))
const needsOtherPlace = (result: SendResult): boolean => result.kind === 'rejected' && result.isPlaceClosed === true
const toPerson = (post: Post, user: string): Post => ({ ...post, card: { ...post.card, target: `discord:${user}` } })
const findOnlyReader = ({ onlyTo }: ShownCard): string | undefined => userIdOn('discord', onlyTo)
