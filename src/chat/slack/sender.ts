/**
 * Decides where each card appears in Slack. The outbox delivery calls `post` once, `edit` for each later state, and
 * `attach` for files. It stores the returned message location (the "place") and retries after any error except `Gone`.
 * After a crash, it repeats the call with `isRetry`, and poster.ts searches for the message before sending another. If
 * `edit` throws `Gone`, a result is posted again with `replaced` set, while progress is dropped. So is a card whose
 * `post` throws `Gone`.
 *
 * The `choose…` functions at the end of the file pick a case, and the class carries it out. The cases follow from two
 * limitations of Slack:
 * - An ephemeral message (visible to one user) can't have files, and can only be edited or removed after a click on it.
 * - Users can type `/pve` where the bot may not post, such as in a private channel. We then reach them through the
 *   command's response URL or by direct message.
 */

import { isAnswer } from '../../core/cards/card-keys.ts'
import { Gone, isTransientState } from '../../core/cards/sending.ts'
import { asksBack, type Message } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import {
  type FindRequester,
  findWaitingPerson,
  idOf,
  type PostAttempt,
  type ShownCard,
  toStub,
  userIdOn,
  withMovedNote,
  withNote,
} from '../cards.ts'
import { describeRefusedAnswer, describeUnsentAnswer, translate } from '../texts.ts'
import { type CallResult, classifyFailure, throwDeliveryError, tryCall } from './failure.ts'
import { filesAsText, listUploads } from './files.ts'
import {
  fetchPermalink,
  formatPlace,
  type MessageLocation,
  parsePlace,
  targetOf,
  threadKey,
  threadOf,
} from './place.ts'
import { type PosterOptions, SlackPoster } from './poster.ts'
import type { ResponseUrls } from './response-urls.ts'

interface Options extends PosterOptions {
  /** Finds a job's requester, so that they get the result even if the response URL is lost, as after a restart. */
  findRequester?: FindRequester
  /**
   * Rejects the card's order if it needs approval and no approver can see it. Returns `true` if it did, in which case
   * the rejection becomes the card's next state.
   */
  refuseUnseenApproval?(card: string): Promise<boolean>
}

type Retry = Pick<PostAttempt, 'isRetry'>
type Trigger = { answersMessage: boolean }
type TextKey = Parameters<typeof translate>[0]

/**
 * The place values for a card that has no message. The place keeps its channel and thread, so replies still go there.
 */
const noMessage = { ts: '', isPrivate: true }

export class SlackSender {
  readonly platform = 'slack'
  readonly #options: Options
  readonly #poster: SlackPoster
  readonly #responseUrls: ResponseUrls

  constructor(options: Options) {
    this.#options = options
    this.#poster = new SlackPoster(options)
    this.#responseUrls = options.clients.responses
  }

  async post(card: ShownCard, isRetry: boolean, rootPosted: string | undefined): Promise<string> {
    return formatPlace(await this.#post(card, { isRetry, rootPosted }))
  }

  async edit(card: ShownCard, posted: string, rootPosted: string | undefined): Promise<string> {
    const editing = this.#edit(card, parsePlace(posted), { isRetry: false, rootPosted })
    return formatPlace(await editing.catch(throwDeliveryError))
  }

  linkTo(posted: string): Promise<string | undefined> {
    return fetchPermalink(posted, this.#options.clients.main)
  }

  /** Uploads a card's files to its thread. If Slack rejects them, posts their content as text instead. */
  async attach(card: ShownCard, posted: string, isRetry: boolean): Promise<void> {
    const place = parsePlace(posted)
    if (place.isPrivate || !hasFiles(card)) return

    // Throw to retry later if a private card is still at its public progress message, where everyone would see its
    // files.
    if (card.onlyTo !== undefined && !isDirect(place.channel)) throw new Error('the private card has not moved yet')

    const uploading = this.#poster.upload(card, place, { thread: chooseFileThread(card, place), isRetry })
    // `tryCall` returns the listed failures as `rejected` and throws all others, such as a rate limit.
    const upload = await tryCall(uploading, ['gone', 'refused', 'missing-scope']).catch(throwDeliveryError)
    if (upload.kind === 'accepted') return

    const reply = filesAsText(card.message)
    const needsInvitation = upload.code === 'not_in_channel' || upload.code === 'channel_not_found'
    if (needsInvitation) reply.text = `${this.#translate(card, 'noFilesInSlack')}\n${reply.text}`
    await this.#poster.postReply(card, place, reply).catch(throwDeliveryError)
  }

  async #post(card: ShownCard, attempt: PostAttempt): Promise<MessageLocation> {
    const choice = choosePost(card, { answersMessage: this.#responseUrls.answersMessage(card.key) })
    try {
      if (choice === 'skip') return await this.#removeEarlierPost(card, attempt)
      const place = await (choice === 'public' ? this.#postPublicly(card, attempt) : this.#postPrivately(card, attempt))

      // Delete the old message that couldn't be edited, since it shows stale progress. If that fails too, leave it.
      if (card.replaced) await this.#poster.delete(parsePlace(card.replaced.posted)).catch(() => {})
      return place
    } catch (error) {
      const { kind, code } = classifyFailure(error)
      if (kind === 'refused') await this.#reportRefusedContent(card, code!)
      return throwDeliveryError(error)
    }
  }

  async #edit(card: ShownCard, place: MessageLocation, attempt: PostAttempt): Promise<MessageLocation> {
    switch (chooseEdit(card, place, { answersMessage: this.#responseUrls.answersMessage(card.key) })) {
      case 'update':
        return this.#update(card, place)
      case 'check-approval':
        return (await this.#options.refuseUnseenApproval?.(card.key)) ? place : this.#update(card, place)
      case 'update-ephemeral':
        await this.#responseUrls.edit(card.key, this.#poster.render(card))
        return place
      case 'make-public': {
        // Post first, so that the user still has their private form if posting fails.
        const publicPlace = await this.#post(card, attempt)
        await this.#responseUrls.remove(card.key)
        return publicPlace
      }
      case 'make-private':
        await this.#poster.delete(place)
        return this.#postPrivately(card, attempt)
      case 'remove':
        return this.#remove(card, place)
    }
  }

  async #postPublicly(card: ShownCard, { isRetry, rootPosted }: PostAttempt): Promise<MessageLocation> {
    const thread = threadOf(card.thread, rootPosted)
    const posting = this.#poster.post(followMovedRoot(card, rootPosted), { thread, isRetry })
    return this.#postOrFallBack(card, posting, { isRetry })
  }

  /** Shows a card to a single user: as an ephemeral message, or as a direct message if it has files. */
  async #postPrivately(original: ShownCard, { isRetry, rootPosted }: PostAttempt): Promise<MessageLocation> {
    const card = inThreadOfReply(original, rootPosted)
    const recipient = findSoleRecipient(card)!
    if (!hasFiles(card)) return this.#postOrFallBack(card, this.#poster.postEphemeral(card, recipient), { isRetry })

    // Slack shares a file with everyone in the channel, so send a private card with files as a direct message.
    const posting = this.#poster.post({ ...card, target: targetOf(recipient) }, { isRetry })
    const direct = await tryCall(posting, ['gone', 'refused', 'missing-scope'])
    if (direct.kind === 'accepted') {
      const sentDirectlyNote: Message = {
        title: card.message.title,
        state: 'info',
        text: this.#translate(card, 'sentDirectly'),
      }
      await bestEffort(
        this.#postNote({ ...card, message: sentDirectlyNote }, recipient),
        'the direct message notifies its reader',
      )
      return direct.value
    }

    // The direct message failed, so tell the user that we couldn't send the answer.
    const message = describeUnsentAnswer(this.#options.getStyle(card).language)
    const note = await this.#postNote({ ...card, message }, recipient)
    if (note.kind === 'rejected') throw new Gone(note.code)
    return note.value
  }

  async #postOrFallBack(card: ShownCard, posting: Promise<MessageLocation>, retry: Retry): Promise<MessageLocation> {
    const post = await tryCall(posting, ['gone'])
    if (post.kind === 'accepted') return post.value

    // Throw `Gone` if the fallback left no message to edit. The card stays unposted, so its next state tries the
    // channel again.
    const fallback = await this.#reachCaller(card, retry)
    if (fallback === 'responded' || fallback === 'not-shown') throw new Gone(post.code)
    return fallback
  }

  /**
   * Gets the card to the user who typed or clicked when the bot may not post in the channel. Returns the place of the
   * direct message, `responded` if it used the response URL, or `not-shown`.
   */
  async #reachCaller(card: ShownCard, retry: Retry): Promise<MessageLocation | 'responded' | 'not-shown'> {
    const { findRequester, refuseUnseenApproval } = this.#options
    // An offer that was shown through a response URL would keep its buttons, so replace it through the click's URL.
    if (isClosedOffer(card) && (await this.#responseUrls.edit(card.key, this.#poster.render(card)))) return 'responded'

    const caller = this.#findCaller(card) ?? (await findWaitingPerson(card, 'slack', findRequester))
    if (caller === undefined) return 'not-shown'
    if (card.message.state === 'waiting' && (await refuseUnseenApproval?.(card.key))) return 'not-shown'

    const choice = chooseFallback(card)
    if (choice === 'skip') return 'not-shown'
    if (choice === 'response-url' && (await this.#respond(card, 'notInChannel'))) return 'responded'

    // Send a direct message. This is also the fallback if the response URL has expired.
    const shownCard = choice === 'move' ? withMovedNote(card, this.#options.getStyle) : card
    const place = await this.#poster.post({ ...shownCard, target: targetOf(caller) }, retry)
    if (choice !== 'move') await this.#respond(card, 'notInChannel', 'seeDirectMessages')
    return place
  }

  async #update(card: ShownCard, place: MessageLocation): Promise<MessageLocation> {
    await this.#poster.update(card, place)
    // If the user saw an earlier state through a response URL, send the result there too. Skip progress updates, which
    // would exhaust the URL's five uses.
    if (!isTransientState(card) && this.#responseUrls.wasUsed(card.key)) await this.#respond(card, 'notInChannel')
    return place
  }

  /**
   * Handles a card that was superseded before its place was stored. An attempt before a crash may still have posted it,
   * so search for that message and remove it.
   */
  async #removeEarlierPost(card: ShownCard, { isRetry, rootPosted }: PostAttempt): Promise<MessageLocation> {
    const thread = threadOf(card.thread, rootPosted)
    const addressedCard = followMovedRoot(card, rootPosted)
    const earlier = await this.#poster.findEarlierPost(addressedCard, { thread, isRetry })
    return this.#remove(card, earlier ?? { channel: idOf(addressedCard.target), root: thread, ...noMessage })
  }

  /** Removes the card's message, or reduces it to its title if it may have replies or deleting is forbidden. */
  async #remove(card: ShownCard, place: MessageLocation): Promise<MessageLocation> {
    if (place.isPrivate) await this.#responseUrls.remove(card.key)
    else if ((await this.#poster.mayHaveReplies(place)) || (await this.#poster.delete(place)) === 'forbidden') {
      await this.#poster.update(toStub(card), place)
      return place
    }
    return { ...place, ...noMessage }
  }

  /** Tells the user that Slack rejected our response even as plain text, so that they don't keep waiting for it. */
  async #reportRefusedContent(card: ShownCard, code: string): Promise<void> {
    const caller = this.#findCaller(card)
    if (caller === undefined || isTransientState(card)) return

    const message = describeRefusedAnswer(code, this.#options.getStyle(card).language)
    await bestEffort(this.#postNote({ ...card, message }, caller), 'the refusal is logged too')
  }

  /** Posts an ephemeral note where the user asked, or uses the response URL if the bot may not post there. */
  async #postNote(note: ShownCard, user: string): Promise<CallResult<MessageLocation>> {
    const post = await tryCall(this.#poster.postEphemeral(note, user), ['gone'])
    if (post.kind === 'rejected') await this.#respond(note)
    return post
  }

  /** Sends the card through its response URL with `notes` added. Returns whether that worked. */
  #respond(card: ShownCard, ...notes: TextKey[]): Promise<boolean> {
    const message = withNote(card.message, notes.map((key) => this.#translate(card, key)).join(' '))
    return this.#responseUrls.send(card.key, this.#poster.render({ ...card, message }))
  }

  #findCaller = (card: ShownCard) => findSoleRecipient(card) ?? this.#responseUrls.callerOf(card.key)
  #translate = (card: ShownCard, key: TextKey) => translate(key, [this.#options.getStyle(card).language])
}

/**
 * Decides whether a new card is posted publicly, shown to one user only, or skipped because it has been superseded.
 * @param answersMessage whether the card responds to a mention or direct message, rather than a slash command or click
 */
export function choosePost(card: ShownCard, { answersMessage }: Trigger): 'public' | 'private' | 'skip' {
  if (card.message.replacedBy !== undefined) return 'skip'
  if (findSoleRecipient(card) === undefined) return 'public'
  // `asksBack` is true if the card asks the user to clarify their message.
  if (card.isConfidential || !asksBack(card.message)) return 'private'

  // Typing "yes" can't remove an ephemeral question, so post it as a normal message if that reveals nothing. That is
  // true in a direct message, and for an offer after a mention, since the exact command would show the same plan. Other
  // questions may list other guests.
  const revealsNothing = isDirect(idOf(card.target)) || (card.offer !== undefined && answersMessage)
  return revealsNothing ? 'public' : 'private'
}

/** Decides what to do with a card's existing message when the card gets a new state. */
export function chooseEdit(card: ShownCard, place: MessageLocation, trigger: Trigger) {
  // The card is no longer private. For example, a private form has turned into a change that the channel must see.
  if (place.isPrivate && findSoleRecipient(card) === undefined) return 'make-public'
  if (card.message.replacedBy !== undefined) return 'remove'
  if (place.isPrivate) return 'update-ephemeral'

  // The card was moved to a direct message. A queued order may only now ask for approval, where no approver can see it.
  const wasMovedToCaller = isDirect(place.channel) && place.channel !== idOf(card.target)
  if (wasMovedToCaller) return card.message.state === 'waiting' && isAnswer(card) ? 'check-approval' : 'update'
  if (isClosedOffer(card) || choosePost(card, trigger) === 'public') return 'update'

  // The progress was public, but the result (such as a rejection) is only for the requester.
  return 'make-private'
}

/**
 * Decides how to deliver a card when the bot may not post in its channel. `move` is a direct message with a note that
 * the card has moved.
 */
export function chooseFallback(card: ShownCard): 'move' | 'direct-message' | 'response-url' | 'skip' {
  const { job, state, fields, table } = card.message
  // The card had a message in the channel, but the channel has since been archived or the bot has been removed.
  if (card.replaced) return 'move'
  // A response URL can't take files and only works five times in 30 minutes. That is too few for a job's updates, and
  // too few to spend on mere progress.
  if (job !== undefined || hasFiles(card)) return 'direct-message'
  const isMereProgress = state === 'running' && fields === undefined && table === undefined
  return isMereProgress ? 'skip' : 'response-url'
}

/**
 * Returns the thread for a card's files. An image in a direct message doesn't start a new thread, which would only hide
 * it. The exception is a student's simulated cluster, whose image stays under the card that says "simulated".
 */
function chooseFileThread({ message, student }: ShownCard, { channel, ts, root }: MessageLocation): string | undefined {
  const isDirectPicture = isDirect(channel) && message.image !== undefined && student === undefined
  return isDirectPicture ? root : (root ?? ts)
}

/** Redirects a reply to a user's direct messages if the thread's root card was sent there. */
function followMovedRoot(card: ShownCard, rootPosted = ''): ShownCard {
  const { channel } = parsePlace(rootPosted)
  return isDirect(channel) ? { ...card, target: targetOf(channel) } : card
}

/**
 * If the card responds to a reply in a thread, moves it into that thread. The user has the thread open, which on a
 * phone hides the channel.
 */
function inThreadOfReply(card: ShownCard, rootPosted = ''): ShownCard {
  const { channel, ts, root } = parsePlace(rootPosted)
  const answersReply = root !== undefined && ts !== noMessage.ts && channel === idOf(card.target)
  return answersReply ? { ...card, thread: threadKey(channel, root) } : card
}

/** Returns whether this is a direct message channel. Slack's IDs for those start with `D`. */
const isDirect = (channel: string): boolean => channel.startsWith('D')
/** Returns whether the card offered a plan in response to a free-text sentence, and no longer asks its question. */
const isClosedOffer = ({ offer, message }: ShownCard): boolean => offer !== undefined && !asksBack(message)
const hasFiles = ({ message }: ShownCard): boolean => listUploads(message).length > 0
/** Returns the Slack ID of the only user who may see the card, if it is restricted to one. */
const findSoleRecipient = ({ onlyTo }: ShownCard): string | undefined => userIdOn('slack', onlyTo)
