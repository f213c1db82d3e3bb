/**
 * Decides where and in which form each card appears in Discord. The delivery of cards calls `post` once and `edit` for
 * each later state. It stores the returned place, and retries after any error but `Gone`. After a crash it repeats `post`
 * with `isRetry`, and poster.ts then searches for the message before it sends another.
 * After `Gone` from `edit`, a result is posted again with `replaced` set. Progress, or a failed `post`, is dropped.
 *
 * The `choose…` functions at the end name a case, and the class carries it out. Most cases concern cards for one person
 * (`onlyTo`). Discord shows an ephemeral message only through the token of that person's interaction (their command or
 * click), which lasts 15 minutes and is lost in a restart. So each such card needs a second way to reach them.
 */

import { createHash } from 'node:crypto'
import { messageLink, Routes } from 'discord.js'
import { isAnswer } from '../../core/cards/card-keys.ts'
import { pushTitleOf } from '../../core/cards/push.ts'
import { isTransientState } from '../../core/cards/sending.ts'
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
  /** Rewrites the commands that a card suggests as slash commands, because a plain line would not work in Discord. */
  syntax: SlashSyntax
  findRequester?: FindRequester | undefined
}

/** `replacedPosted`: the place of the card's previous message, if this post takes over from one. */
type Attempt = PostAttempt & { replacedPosted?: string | undefined }
type Origin = NonNullable<ShownCard['origin']>

const maxNonceLength = 25
/** The place of a card without a message. Its replies go to its channel. */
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

  post(card: ShownCard, isRetry: boolean, rootPosted: string | undefined): Promise<string> {
    return this.#post(card, { isRetry, rootPosted, replacedPosted: card.replaced?.posted }).catch(throwDeliveryError)
  }

  edit(card: ShownCard, posted: string, rootPosted: string | undefined): Promise<string> {
    return this.#edit(card, posted, { isRetry: false, rootPosted, replacedPosted: posted }).catch(throwDeliveryError)
  }

  async linkTo(posted: string): Promise<string | undefined> {
    const { channel, message } = parsePlace(posted)
    if (channel === ephemeral) return undefined

    const { guild_id: guild } = (await this.#options.rest.get(Routes.channel(channel))) as { guild_id?: string }
    return guild === undefined ? messageLink(channel, message) : messageLink(channel, message, guild)
  }

  async #post(card: ShownCard, attempt: Attempt): Promise<string> {
    if (card.message.replacedBy !== undefined) return this.#removeEarlierPost(card, attempt)

    let result = await this.#send(card, attempt)
    if (result.kind === 'rejected') {
      if (card.origin) result = await this.#postNotice(card, card.origin, attempt)
      else await this.#showRejectedCard(card, result.reason)
    }
    // This throws `Gone` for a rejected card even if its asker has seen it, so its next state tries the channel again.
    const posted = requirePosted(result)

    // The card's old message, which could not be edited, would show stale progress. It stays if this fails too.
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

  /** Sends a new message: an ephemeral one if the card is for one person, or else as `choosePost` says. */
  async #send(card: ShownCard, attempt: Attempt): Promise<SendResult> {
    const choice = choosePost(card)
    const reader = findOnlyReader(card)
    const interaction = await this.#privateReplies.findInteraction(card.key)
    if (reader !== undefined) {
      const reply = await this.#showEphemeral(card, interaction)
      if (reply.kind === 'shown') return reply
      // Only a missing token justifies showing a private card in the channel.
      if (reply.kind === 'rejected' && choice !== 'direct-message') return reply
    }
    if (choice === 'text-first') return this.#postTextFirst(card, attempt)

    const post = toPost(card, choice === 'short' ? this.#drawShort(card, reader) : this.#draw(card), attempt)
    const result = await (choice === 'direct-message' ? this.#postDirectly(post) : this.#postPublicly(post, attempt))
    // An ordinary message does not answer the interaction, so Discord would go on showing "is thinking…".
    if (result.kind === 'shown') this.#privateReplies.removeThinking(card.key, interaction)
    return result
  }

  /** Push notifications show nothing of a card's layout, so it is posted as plain text and then edited into the layout. */
  async #postTextFirst(card: ShownCard, attempt: Attempt): Promise<SendResult> {
    const push = { ...card.message, title: pushTitleOf(card.message) }
    const body = renderPush(push, card.key, this.#options.getStyle(card))
    const result = await this.#postPublicly(toPost(card, [{ body }], attempt), attempt)
    if (result.kind === 'rejected') return result
    return trySend(this.#poster.update(card, parsePlace(result.posted), this.#draw(card)))
  }

  /** If the reader accepts no direct messages, the channel learns only that nothing was sent. */
  async #postDirectly(post: Post): Promise<SendResult> {
    const { card, isRetry } = post
    const reader = findOnlyReader(card)!
    let result = await trySend(this.#poster.postToTarget(toPerson(post, reader)))
    if (result.kind === 'rejected') {
      // With the card's own key, a retry would mistake the card's progress message for this note.
      const note = { ...card, key: `${card.key}~unsent` }
      const style = this.#options.getStyle(card)
      const body = renderShort(describeUnsentAnswer(style.language), note.key, reader, style)
      result = await trySend(this.#poster.postInPlace(toPost(note, [{ body }], { isRetry })))
    }
    if (result.kind === 'rejected') return result

    // The place is stored as ephemeral, so that no later edit writes the private answer over the public note.
    return { kind: 'shown', posted: `${ephemeral}/${parsePlace(result.posted).message}` }
  }

  /** Posts in the card's thread or channel. If that is locked, deleted or closed to the bot, other places are tried. */
  async #postPublicly(post: Post, { rootPosted }: Attempt): Promise<SendResult> {
    const result = await trySend(this.#poster.postInPlace(post, rootPosted))
    // A card with an `origin` is a direct message, which must appear nowhere else.
    if (!needsOtherPlace(result) || post.card.origin) return result

    for (const fallback of await this.#listFallbacks(post, rootPosted)) {
      const fallbackResult = await trySend(this.#poster.postToTarget(fallback))
      if (!needsOtherPlace(fallbackResult)) return fallbackResult
    }
    return result
  }

  /** The channel of the closed thread, and the direct messages of the job's requester, in the order to try them. */
  async #listFallbacks(post: Post, rootPosted = nowhere): Promise<Post[]> {
    const card = withMovedNote(post.card, this.#options.getStyle)
    const requester = await findWaitingPerson(card, 'discord', this.#options.findRequester)
    const toChannel = { ...post, drawings: this.#draw(card) }
    const toRequester = requester === undefined ? [] : [toPerson(toChannel, requester)]

    const thread = threadIdOf(card.thread) ?? parsePlace(rootPosted).channel
    const isChannelClosed = thread === ephemeral
    if (isChannelClosed) return toRequester

    // The channel has more readers than a private thread, so it comes last and gets only the short form.
    const isConfidential = card.onlyTo !== undefined || (await this.#poster.inspectChannel(thread)) === 'private'
    if (!isConfidential) return [toChannel, ...toRequester]
    return [...toRequester, { ...post, drawings: this.#drawShort(card, findOnlyReader(card) ?? requester) }]
  }

  /** Shows a rejected card to its asker alone. If that fails too, they learn why, or they would go on waiting. */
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
   * A job asks for something, such as a password, and its direct message was rejected. A notice appears where the job was
   * ordered, with a button that shows the message to its recipient alone.
   */
  async #postNotice(card: ShownCard, { target, thread = '' }: Origin, { isRetry }: Attempt): Promise<SendResult> {
    if (card.message.state !== 'waiting')
      return { kind: 'rejected', reason: 'the direct message needs no answer any more' }

    const recipient = idOf(card.target)
    const post = toPost(card, [{ body: renderNotice(card.key, recipient, this.#options.getStyle(card)) }], { isRetry })
    const posted = await this.#poster.postOnce(post, threadIdOf(thread) ?? idOf(target))

    // A token that still works saves them the click. It may be somebody else's, who must not see the message.
    const interaction = await this.#privateReplies.findInteraction(thread)
    if (interaction?.kind === 'update' && interaction.userId === recipient) {
      const reply = await this.#showEphemeral(card, interaction)
      if (reply.kind === 'rejected') return reply
    }
    return { kind: 'shown', posted: asNotice(posted) }
  }

  /** The last drawing is the short form. If that would lose a question's buttons, the edit fails and the card is reposted. */
  #update(card: ShownCard, place: MessageLocation): Promise<string> {
    const drawings = this.#draw(card)
    return this.#poster.update(card, place, keepsButtonsWhenShort(card.message) ? drawings : drawings.slice(0, -1))
  }

  /** A card was superseded before its place was stored. If an earlier attempt has posted it, `#send` finds that message. */
  async #removeEarlierPost(card: ShownCard, attempt: Attempt): Promise<string> {
    const mayBeInChannel = attempt.isRetry && (card.onlyTo === undefined || mayBePublic(card))
    if (mayBeInChannel) return this.#remove(card, requirePosted(await this.#send(card, attempt)))

    this.#privateReplies.removeThinking(card.key, await this.#privateReplies.findInteraction(card.key))
    return nowhere
  }

  /** Removes the message of a superseded card. A message that heads a thread is cut down to its title instead. */
  async #remove(card: ShownCard, posted: string): Promise<string> {
    if (posted === nowhere) return nowhere

    const place = parsePlace(posted)
    if (place.channel === ephemeral) await this.#privateReplies.remove(card.key, place.message)
    else if (await this.#mayHaveReplies(card, place)) return this.#poster.update(card, place, this.#draw(toStub(card)))
    else await this.#poster.delete(place)
    return nowhere
  }

  /** A thread has the id of its first message. Where none can be opened, the successor quotes that message instead. */
  async #mayHaveReplies({ key, message }: ShownCard, place: MessageLocation): Promise<boolean> {
    if (place.isNotice) return false
    const successor = await this.#options.card(message.replacedBy!)
    return successor?.message.thread === key || (await this.#poster.inspectChannel(place.message)) !== 'absent'
  }

  #showEphemeral(card: ShownCard, interaction: OpenInteraction | undefined): Promise<ReplyResult> {
    return this.#privateReplies.show(() => this.#draw(card), interaction)
  }

  /** The card in full, then in simpler forms. The first drawing that Discord accepts is shown. */
  #draw(card: ShownCard): CardDrawing[] {
    return buildDrawings(this.#options.syntax.rewrite(card.message), card.key, this.#options.getStyle(card))
  }

  #drawShort(card: ShownCard, addressee: string | undefined): CardDrawing[] {
    const { syntax, getStyle } = this.#options
    return [{ body: renderShort(syntax.rewrite(card.message), card.key, addressee, getStyle(card)) }]
  }
}

/** How a card is posted unless it is shown as an ephemeral message. All cases but `direct-message` are public. */
export function choosePost(card: ShownCard): 'full' | 'short' | 'text-first' | 'direct-message' {
  if (findOnlyReader(card) !== undefined) {
    if (!mayBePublic(card)) return 'direct-message'
    // A typed "yes" agrees to the plan of an offer, so its warnings must not be left out.
    return card.offer ? 'full' : 'short'
  }

  // Nobody is watching for an unexpected card, such as an incident, so people first see it as a push notification.
  const isUnexpected = !isAnswer(card) || card.mentions !== undefined
  const isAttachment = card.thread !== undefined && filesOf(card.message).length > 0
  return isUnexpected && !isAttachment ? 'text-first' : 'full'
}

export function chooseEdit(card: ShownCard, place: MessageLocation) {
  if (card.message.replacedBy !== undefined) return 'remove'
  // Everybody reads the notice of a rejected direct message, so the card itself must never be written over it.
  if (place.isNotice) return card.message.state === 'waiting' ? 'keep-notice' : 'delete-notice'

  // An ephemeral card turns public when, for example, a form has become a change, which the channel must see.
  const isForEverybody = findOnlyReader(card) === undefined
  if (place.channel === ephemeral) return isForEverybody ? 'make-public' : 'update-ephemeral'
  if (isForEverybody) return 'update'

  // The progress was public, but the result is for the requester alone.
  return mayBePublic(card) ? 'prefer-ephemeral' : 'make-private'
}

/** Discord deduplicates posts by their nonce. So a retry must have the same nonce, and a replacement another. */
function toPost(card: ShownCard, drawings: Post['drawings'], { isRetry, replacedPosted = '' }: Attempt): Post {
  const hash = createHash('sha256').update(card.key + replacedPosted)
  return { card, drawings, isRetry, nonce: hash.digest('base64url').slice(0, maxNonceLength) }
}

/** Of the cards for one person, only a refusal or an offer may appear in a channel when there is no token. */
const mayBePublic = ({ message, offer }: ShownCard): boolean => message.error !== undefined || offer !== undefined
const needsOtherPlace = (result: SendResult): boolean => result.kind === 'rejected' && result.isPlaceClosed === true
const toPerson = (post: Post, user: string): Post => ({ ...post, card: { ...post.card, target: `discord:${user}` } })
const findOnlyReader = ({ onlyTo }: ShownCard): string | undefined => userIdOn('discord', onlyTo)
