/**
 * Decides where each card appears in Slack. The delivery of cards calls `post` once, `edit` for each later state and
 * `attach` for files. It stores the returned place, and retries after any error but `Gone`. After a crash it repeats the
 * call with `isRetry`, and poster.ts then searches for the message before it sends another.
 * After `Gone` from `edit`, a result is posted again with `replaced` set. Progress, or a failed `post`, is dropped.
 *
 * The `choose…` functions at the end name a case, and the class carries it out. Two facts about Slack make the cases:
 * - An ephemeral message, which one person sees, takes no files, and can be edited or removed only after a click on it.
 * - People can type `/pve` where the bot may not post, such as in a private channel. They are then reached through the
 *   command's response URL or by a direct message.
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
  /** Finds who ordered a job once the response URL is forgotten, as after a restart, so that they still get the result. */
  findRequester?: FindRequester
  /** Refuses the card's order if it needs an approver and none can see it. True: the refusal is the card's next state. */
  refuseUnseenApproval?(card: string): Promise<boolean>
}

type Retry = Pick<PostAttempt, 'isRetry'>
type Trigger = { answersMessage: boolean }
type TextKey = Parameters<typeof translate>[0]

/** Marks the place of a card without a message. The place keeps its channel and thread, where replies still go. */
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

  /** Uploads the files of a card into its thread. If Slack rejects them, their content is posted as text. */
  async attach(card: ShownCard, posted: string, isRetry: boolean): Promise<void> {
    const place = parsePlace(posted)
    if (place.isPrivate || !hasFiles(card)) return

    // `posted` may still be the public progress message of a private card, where everybody would get its files.
    // The error makes the delivery retry the upload later.
    if (card.onlyTo !== undefined && !isDirect(place.channel)) throw new Error('the private card has not moved yet')

    const uploading = this.#poster.upload(card, place, { thread: chooseFileThread(card, place), isRetry })
    // `tryCall` returns the listed failures as `rejected`, and throws all others, such as a rate limit.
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

      // The card's old message, which could not be edited, would show stale progress. It stays if this fails too.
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
        // The post comes first, so that the person keeps their form if it fails.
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

  async #postPrivately(original: ShownCard, { isRetry, rootPosted }: PostAttempt): Promise<MessageLocation> {
    const card = inThreadOfReply(original, rootPosted)
    const reader = findOnlyReader(card)!
    if (!hasFiles(card)) return this.#postOrFallBack(card, this.#poster.postEphemeral(card, reader), { isRetry })

    // Slack shares a file with everybody in its channel, so a private card with files becomes a direct message.
    const posting = this.#poster.post({ ...card, target: targetOf(reader) }, { isRetry })
    const direct = await tryCall(posting, ['gone', 'refused', 'missing-scope'])
    if (direct.kind === 'accepted') {
      const pointer: Message = { title: card.message.title, state: 'info', text: this.#translate(card, 'sentDirectly') }
      await bestEffort(this.#postNote({ ...card, message: pointer }, reader), 'the direct message notifies its reader')
      return direct.value
    }

    const message = describeUnsentAnswer(this.#options.getStyle(card).language)
    const note = await this.#postNote({ ...card, message }, reader)
    if (note.kind === 'rejected') throw new Gone(note.code)
    return note.value
  }

  async #postOrFallBack(card: ShownCard, posting: Promise<MessageLocation>, retry: Retry): Promise<MessageLocation> {
    const post = await tryCall(posting, ['gone'])
    if (post.kind === 'accepted') return post.value

    // Without a message to edit, the card counts as not posted, so its next state tries the channel again.
    const fallback = await this.#reachCaller(card, retry)
    if (fallback === 'responded' || fallback === 'not-shown') throw new Gone(post.code)
    return fallback
  }

  /** The bot may not post in the channel, so the person who typed or clicked gets the card another way. */
  async #reachCaller(card: ShownCard, retry: Retry): Promise<MessageLocation | 'responded' | 'not-shown'> {
    const { findRequester, refuseUnseenApproval } = this.#options
    // The offer was shown through a response URL, and would keep its buttons unless the click's URL replaces it.
    if (isClosedOffer(card) && (await this.#responseUrls.edit(card.key, this.#poster.render(card)))) return 'responded'

    const caller = this.#findCaller(card) ?? (await findWaitingPerson(card, 'slack', findRequester))
    if (caller === undefined) return 'not-shown'
    if (card.message.state === 'waiting' && (await refuseUnseenApproval?.(card.key))) return 'not-shown'

    const choice = chooseFallback(card)
    if (choice === 'skip') return 'not-shown'
    if (choice === 'response-url' && (await this.#respond(card, 'notInChannel'))) return 'responded'

    // A card whose response URL has expired becomes a direct message too.
    const shownCard = choice === 'move' ? withMovedNote(card, this.#options.getStyle) : card
    const place = await this.#poster.post({ ...shownCard, target: targetOf(caller) }, retry)
    if (choice !== 'move') await this.#respond(card, 'notInChannel', 'seeDirectMessages')
    return place
  }

  async #update(card: ShownCard, place: MessageLocation): Promise<MessageLocation> {
    await this.#poster.update(card, place)
    // A person who saw an earlier state through a response URL gets the result there too. Progress would use the URL up.
    if (!isTransientState(card) && this.#responseUrls.wasUsed(card.key)) await this.#respond(card, 'notInChannel')
    return place
  }

  /** A card was superseded before its place was stored. An attempt before a crash may have posted it all the same. */
  async #removeEarlierPost(card: ShownCard, { isRetry, rootPosted }: PostAttempt): Promise<MessageLocation> {
    const thread = threadOf(card.thread, rootPosted)
    const addressedCard = followMovedRoot(card, rootPosted)
    const earlier = await this.#poster.findEarlierPost(addressedCard, { thread, isRetry })
    return this.#remove(card, earlier ?? { channel: idOf(addressedCard.target), root: thread, ...noMessage })
  }

  /** A message that heads a thread, or that the workspace forbids to delete, is cut down to its title instead. */
  async #remove(card: ShownCard, place: MessageLocation): Promise<MessageLocation> {
    if (place.isPrivate) await this.#responseUrls.remove(card.key)
    else if ((await this.#poster.mayHaveReplies(place)) || (await this.#poster.delete(place)) === 'forbidden') {
      await this.#poster.update(toStub(card), place)
      return place
    }
    return { ...place, ...noMessage }
  }

  /** Slack has refused an answer even as plain text. Without a note, the person would go on waiting for it. */
  async #reportRefusedContent(card: ShownCard, code: string): Promise<void> {
    const caller = this.#findCaller(card)
    if (caller === undefined || isTransientState(card)) return

    const message = describeRefusedAnswer(code, this.#options.getStyle(card).language)
    await bestEffort(this.#postNote({ ...card, message }, caller), 'the refusal is logged too')
  }

  /** Tells a person something where they have asked, through the response URL if the bot may not post there. */
  async #postNote(note: ShownCard, person: string): Promise<CallResult<MessageLocation>> {
    const post = await tryCall(this.#poster.postEphemeral(note, person), ['gone'])
    if (post.kind === 'rejected') await this.#respond(note)
    return post
  }

  /** Sends the card through its response URL, and returns whether that has worked. */
  #respond(card: ShownCard, ...notes: TextKey[]): Promise<boolean> {
    const message = withNote(card.message, notes.map((key) => this.#translate(card, key)).join(' '))
    return this.#responseUrls.send(card.key, this.#poster.render({ ...card, message }))
  }

  #findCaller = (card: ShownCard) => findOnlyReader(card) ?? this.#responseUrls.callerOf(card.key)
  #translate = (card: ShownCard, key: TextKey) => translate(key, [this.#options.getStyle(card).language])
}

/** `answersMessage`: the card answers a mention or a direct message, and not a slash command or a click. */
export function choosePost(card: ShownCard, { answersMessage }: Trigger): 'public' | 'private' | 'skip' {
  if (card.message.replacedBy !== undefined) return 'skip'
  if (findOnlyReader(card) === undefined) return 'public'
  if (!asksBack(card.message)) return 'private'

  // A typed "yes" cannot remove an ephemeral question, so it is an ordinary message where that reveals nothing. After a
  // mention this holds for an offer, whose plan the exact command would show too. Other questions may list other guests.
  const revealsNothing = isDirect(idOf(card.target)) || (card.offer !== undefined && answersMessage)
  return revealsNothing ? 'public' : 'private'
}

export function chooseEdit(card: ShownCard, place: MessageLocation, trigger: Trigger) {
  // For example, a private form has become a change, which the channel must see.
  if (place.isPrivate && findOnlyReader(card) === undefined) return 'make-public'
  if (card.message.replacedBy !== undefined) return 'remove'
  if (place.isPrivate) return 'update-ephemeral'

  // An order that was queued may ask for its approval only now, in a direct message that no approver sees.
  const wasMovedToCaller = isDirect(place.channel) && place.channel !== idOf(card.target)
  if (wasMovedToCaller) return card.message.state === 'waiting' && isAnswer(card) ? 'check-approval' : 'update'
  if (isClosedOffer(card) || choosePost(card, trigger) === 'public') return 'update'

  // The progress was public, but the result, such as a refusal, is for the requester alone.
  return 'make-private'
}

export function chooseFallback(card: ShownCard): 'move' | 'direct-message' | 'response-url' | 'skip' {
  const { job, state, fields, table } = card.message
  // The card had a message in the channel, which has since been archived or has removed the bot.
  if (card.replaced) return 'move'
  // A response URL takes no files and works five times in 30 minutes, which is too little for a job or for mere progress.
  if (job !== undefined || hasFiles(card)) return 'direct-message'
  const isMereProgress = state === 'running' && fields === undefined && table === undefined
  return isMereProgress ? 'skip' : 'response-url'
}

/** In direct messages a new thread would only hide a picture. A student's stays below the card that says "simulated". */
function chooseFileThread({ message, student }: ShownCard, { channel, ts, root }: MessageLocation): string | undefined {
  const isDirectPicture = isDirect(channel) && message.image !== undefined && student === undefined
  return isDirectPicture ? root : (root ?? ts)
}

/** If the card that heads the thread went to somebody's direct messages, its replies must go there too. */
function followMovedRoot(card: ShownCard, rootPosted = ''): ShownCard {
  const { channel } = parsePlace(rootPosted)
  return isDirect(channel) ? { ...card, target: targetOf(channel) } : card
}

/** A person who acts on a reply has its thread open, which on a phone hides the channel. So they are answered there. */
function inThreadOfReply(card: ShownCard, rootPosted = ''): ShownCard {
  const { channel, ts, root } = parsePlace(rootPosted)
  const answersReply = root !== undefined && ts !== noMessage.ts && channel === idOf(card.target)
  return answersReply ? { ...card, thread: threadKey(channel, root) } : card
}

const isDirect = (channel: string): boolean => channel.startsWith('D')
const isClosedOffer = ({ offer, message }: ShownCard): boolean => offer !== undefined && !asksBack(message)
const hasFiles = ({ message }: ShownCard): boolean => listUploads(message).length > 0
const findOnlyReader = ({ onlyTo }: ShownCard): string | undefined => userIdOn('slack', onlyTo)
