/**
 * Decides where and how each card appears in Slack. A card is a message that Quorum edits as its state changes.
 *
 * The delivery of cards calls `post` once and then `edit`, stores the returned place, and retries after any error but
 * `gone`. A post can succeed although its answer is lost, or the process can crash before the place is stored. So each
 * message carries the card's key as metadata, and a retry searches for it before posting again. Ephemeral messages,
 * which one person sees, cannot be searched, and are edited or removed only through a click on them.
 *
 * People can type `/pve` where the bot may not post, such as in a private channel. A short answer then goes through the
 * command's `response_url`, and a job's card to the person's direct messages, whose channel ids begin with `D`.
 */

import { isAnswer } from '../../core/cards/card-keys.ts'
import { pushTitleOf } from '../../core/cards/push.ts'
import { Gone, isTransientState, Throttled } from '../../core/cards/sending.ts'
import { asksBack, iconOf, type Message } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import { type FindRequester, findWaitingPerson, type GetCardStyle, type ShownCard, toStub, withNote } from '../cards.ts'
import { describeRefusedAnswer, describeUnsentAnswer, translate } from '../texts.ts'
import type { SlackClients } from './clients.ts'
import { classifyFailure, isThreadClosed } from './failure.ts'
import { filesAsText, listUploads, uploadFiles } from './files.ts'
import { withMentions } from './mentions.ts'
import type { Pace } from './pace.ts'
import { formatPlace, type MessageLocation, parsePlace, targetOf, threadKey, threadOf } from './place.ts'
import { type Rendered, render, renderFallbacks } from './render.ts'
import { Retries } from './retries.ts'
import { cutCode } from './texts.ts'

interface Options {
  clients: Pick<SlackClients, 'main' | 'progress' | 'health' | 'responses'>
  pace: Pace
  getStyle: GetCardStyle
  findRequester?: FindRequester
  /** Refuses the order of a card that only its asker sees, if others must approve it. True: the refusal is its next state. */
  refuseUnseenApproval?(card: string): Promise<boolean>
}

/** How many messages are searched for one whose answer was lost. */
const searchedMessageCount = 50
const maxPushLength = 300

interface Attempt {
  /** An earlier try may have posted the card, although its answer was lost. */
  isRetry: boolean
}

interface ListedMessage {
  ts?: string
  metadata?: { event_payload?: { key?: string } }
  files?: { title?: string | null }[]
}

/**
 * Shows cards in Slack with the bot token. A card is one message, which is edited; a refusal is shown to its asker alone;
 * files follow in the card's thread. What a thread refuses goes to its channel, and what a channel refuses to the asker.
 */
export class SlackSender {
  readonly platform = 'slack'
  readonly #options: Options
  readonly #retries = new Retries()

  constructor(options: Options) {
    this.#options = options
  }

  async post(card: ShownCard, isRetry: boolean, rootPosted: string | undefined): Promise<string> {
    return this.#post(card, rootPosted, { isRetry })
  }

  async #post(card: ShownCard, rootPosted: string | undefined, { isRetry }: Attempt): Promise<string> {
    const person = this.#isOrdinaryOffer(card) ? undefined : findOnlyReader(card)
    const thread = threadOf(card.thread, rootPosted)
    // The card of the thread may have been moved to the asker's direct messages.
    const addressedCard = rootPosted?.startsWith('D')
      ? { ...card, target: targetOf(parsePlace(rootPosted).channel) }
      : card

    try {
      if (card.message.replacedBy !== undefined) {
        const earlier = isRetry ? await this.#findPosted(addressedCard, thread) : undefined
        return await this.#remove(card, earlier ?? nowhere({ channel: getChannelId(addressedCard), root: thread }))
      }

      const place = await (person === undefined
        ? this.#postPublicly(addressedCard, { thread, isRetry }).catch((error) =>
            this.#postToCaller(card, error, { isRetry }),
          )
        : this.#postPrivately(inThreadOfReply(card, rootPosted), person, { isRetry }))
      await this.#deleteReplaced(card)
      return formatPlace(place)
    } catch (error) {
      await this.#tellOfRefusedContent(card, error)
      throw this.#toDeliveryError(error)
    }
  }

  async edit(card: ShownCard, posted: string, rootPosted: string | undefined): Promise<string> {
    const place = parsePlace(posted)
    const person = findOnlyReader(card)
    if (place.isPrivate && person === undefined) {
      // A private form has become a change, which the channel sees.
      const moved = await this.#post(card, rootPosted, { isRetry: false })
      await this.#options.clients.responses.remove(card.key)
      return moved
    }

    try {
      if (card.message.replacedBy !== undefined) return await this.#remove(card, place)
      if (place.isPrivate) {
        await this.#options.clients.responses.edit(card.key, this.#render(card))
        return posted
      }

      const isMovedToCaller = place.channel.startsWith('D') && place.channel !== getChannelId(card)
      // A line that has waited asks its question only now, where no approver sees it.
      const asksUnseen = isMovedToCaller && card.message.state === 'waiting' && isAnswer(card)
      if (asksUnseen && (await this.#options.refuseUnseenApproval?.(card.key))) return posted

      if (person === undefined || isMovedToCaller || this.#isOrdinaryOffer(card) || isClosedOffer(card)) {
        await this.#update(card, place)
        if (!isTransientState(card) && this.#options.clients.responses.wasUsed(card.key))
          await this.#respond(card, 'notInChannel')
        return posted
      }

      // The interim state was public, but the result is for the requester alone, so the public message is replaced.
      await this.#delete(place)
      return formatPlace(await this.#postPrivately(inThreadOfReply(card, rootPosted), person, { isRetry: false }))
    } catch (error) {
      throw this.#toDeliveryError(error)
    }
  }

  /**
   * A typed answer cannot remove an ephemeral message, so an offer is an ordinary one where that reveals nothing new. After a
   * mention that holds for a plan, which the exact command would show too, but not for a question, which may list other guests.
   */
  #isOrdinaryOffer(card: ShownCard): boolean {
    if (!asksBack(card.message)) return false
    if (getChannelId(card).startsWith('D')) return true
    return card.offer !== undefined && this.#options.clients.responses.answersMessage(card.key)
  }

  /** Removes the message of a card that another has replaced. The first message of a thread keeps its title. */
  async #remove(card: ShownCard, place: MessageLocation): Promise<string> {
    if (place.isPrivate) await this.#options.clients.responses.remove(card.key)
    else if ((await this.#mayHaveReplies(place)) || !(await this.#delete(place))) {
      await this.#update(toStub(card), place)
      return formatPlace(place)
    }
    return formatPlace(nowhere(place))
  }

  async #mayHaveReplies({ channel, ts, root }: MessageLocation): Promise<boolean> {
    if (root !== undefined) return false
    try {
      return (await this.#readMessages(channel, ts)).some((message) => message.ts !== ts)
    } catch (error) {
      if (['missing-scope', 'gone'].includes(classifyFailure(error).kind)) return true
      throw error
    }
  }

  /** Uploads the files of a card into its thread. If Slack refuses them, text that says the same is posted instead. */
  async attach(card: ShownCard, posted: string, isRetry: boolean): Promise<void> {
    const { message } = card
    const { channel, ts, root, isPrivate } = parsePlace(posted)
    const { health, main } = this.#options.clients
    const uploads = isPrivate ? [] : listUploads(message)
    // In direct messages a thread would only hide a picture. A student's stays below the card that says "simulated".
    const isDirectPicture = channel.startsWith('D') && message.image !== undefined && card.student === undefined
    const thread = isDirectPicture ? root : (root ?? ts)
    if (uploads.length === 0) return

    // Files are queued before the new place of their card is stored, so `posted` may still be its public interim message.
    if (card.onlyTo !== undefined && !channel.startsWith('D')) throw new Error('the private card has not moved yet')

    try {
      const isUploaded = isRetry && (await this.#hasFile({ channel, thread, afterTs: ts }, uploads[0]!.title))
      if (isUploaded) return
      await this.#retries.run(`${card.key} upload`, () =>
        health.watch('files.uploadV2', channel, () => uploadFiles(main, uploads, { channel, thread })),
      )
    } catch (error) {
      const { kind, code } = classifyFailure(error)
      if (kind === 'throttled' || kind === 'unavailable' || kind === 'revoked') throw this.#toDeliveryError(error)

      const reply = { channel, thread_ts: root ?? ts, ...filesAsText(message) }
      const isOutsideChannel = code === 'not_in_channel' || code === 'channel_not_found'
      if (isOutsideChannel)
        reply.text = `${translate('noFilesInSlack', [this.#options.getStyle(card).language])}\n${reply.text}`

      const postText = () => main.chat.postMessage(reply)
      await this.#call(card, 'post', 'chat.postMessage', channel, postText).catch((postError) => {
        throw this.#toDeliveryError(postError)
      })
    }
  }

  /** Slack shares a file with everybody in its channel, so a private card with files becomes a direct message. */
  async #postPrivately(card: ShownCard, person: string, attempt: Attempt): Promise<MessageLocation> {
    if (listUploads(card.message).length === 0)
      return this.#postEphemeral(card, person).catch((error) => this.#postToCaller(card, error, attempt))

    const { language } = this.#options.getStyle(card)
    try {
      const place = await this.#postPublicly({ ...card, target: targetOf(person) }, attempt)
      const pointer: Message = { title: card.message.title, state: 'info', text: translate('sentDirectly', [language]) }
      await bestEffort(this.#postNote({ ...card, message: pointer }, person), 'the direct message notifies its reader')
      return place
    } catch (error) {
      if (!['gone', 'refused', 'missing-scope'].includes(classifyFailure(error).kind)) throw error
      return this.#postNote({ ...card, message: describeUnsentAnswer(language) }, person)
    }
  }

  /** If Slack takes no form of an answer, its asker learns at least that. */
  async #tellOfRefusedContent(card: ShownCard, error: unknown): Promise<void> {
    const { kind, code } = classifyFailure(error)
    const caller = findOnlyReader(card) ?? this.#options.clients.responses.callerOf(card.key)
    if (kind !== 'refused' || caller === undefined || isTransientState(card)) return

    const message = describeRefusedAnswer(code!, this.#options.getStyle(card).language)
    await bestEffort(this.#postNote({ ...card, message }, caller), 'the refusal is logged too')
  }

  /** Tells a person something where they have asked, also if the bot may not post there. */
  #postNote(note: ShownCard, person: string): Promise<MessageLocation> {
    return this.#postEphemeral(note, person).catch(async (error) => {
      if (classifyFailure(error).kind === 'gone') await this.#respond(note)
      throw error
    })
  }

  /**
   * Where the bot may not post, the asker still gets the card. A response URL works five times in 30 minutes and takes no
   * files, so jobs and files go to the asker's direct messages, where they can be edited for as long as it takes.
   * @throws `refusal` unless the card is now a message that can be edited
   */
  async #postToCaller(card: ShownCard, refusal: unknown, { isRetry }: Attempt): Promise<MessageLocation> {
    const { message, key } = card
    if (classifyFailure(refusal).kind !== 'gone') throw refusal
    if (isClosedOffer(card) && (await this.#options.clients.responses.edit(key, this.#render(card)))) throw refusal

    const caller =
      findOnlyReader(card) ??
      this.#options.clients.responses.callerOf(key) ??
      (await findWaitingPerson(card, 'slack', this.#options.findRequester))
    if (caller === undefined) throw refusal
    if (message.state === 'waiting' && (await this.#options.refuseUnseenApproval?.(key))) throw refusal
    if (card.replaced)
      return this.#postPublicly({ ...this.#withMovedNote(card), target: targetOf(caller) }, { isRetry })

    const needsMessage = message.job !== undefined || listUploads(message).length > 0
    if (!needsMessage) {
      const isInterim = message.state === 'running' && message.fields === undefined && message.table === undefined
      if (isInterim || (await this.#respond(card, 'notInChannel'))) throw refusal
    }

    const place = await this.#postPublicly({ ...card, target: targetOf(caller) }, { isRetry })
    await this.#respond(card, 'notInChannel', 'seeDirectMessages')
    return place
  }

  #respond(card: ShownCard, ...notes: ('notInChannel' | 'seeDirectMessages')[]): Promise<boolean> {
    const note = notes.map((key) => translate(key, [this.#options.getStyle(card).language])).join(' ')
    return this.#options.clients.responses.send(
      card.key,
      this.#render({ ...card, message: withNote(card.message, note) }),
    )
  }

  async #postPublicly(
    card: ShownCard,
    { thread, isRetry }: Attempt & { thread?: string | undefined },
  ): Promise<MessageLocation> {
    const existingPlace = isRetry ? await this.#findPosted(card, thread) : undefined
    if (existingPlace) return existingPlace

    this.#throwIfThrottled(this.#options.pace.post(card.key, getChannelId(card)))
    try {
      return await this.#postMessage(card, thread)
    } catch (error) {
      if (thread === undefined || !isThreadClosed(error)) throw error

      const existingInChannel = isRetry ? await this.#findPosted(card, undefined) : undefined
      return existingInChannel ?? this.#postMessage(this.#withMovedNote(card), undefined)
    }
  }

  #withMovedNote(card: ShownCard): ShownCard {
    return { ...card, message: withNote(card.message, translate('movedHere', [this.#options.getStyle(card).language])) }
  }

  async #postMessage(card: ShownCard, thread: string | undefined): Promise<MessageLocation> {
    const channel = getChannelId(card)
    const metadata = { event_type: 'quorum_card', event_payload: { key: card.key } }
    const inThread = thread === undefined ? {} : { thread_ts: thread }
    const postOptions = { metadata, unfurl_links: false, unfurl_media: false, ...inThread }

    const posted = await this.#send(card, 'post', 'chat.postMessage', (body) =>
      this.#options.clients.main.chat.postMessage({ channel, ...body, ...postOptions }),
    )

    // A message to a person is in their direct messages, and can be edited only there.
    return { channel: posted.channel ?? channel, ts: posted.ts!, root: thread, isPrivate: false }
  }

  /** Slack shows these messages only in threads that have replies, so the answer to a card in the channel goes there. */
  async #postEphemeral(card: ShownCard, user: string): Promise<MessageLocation> {
    const channel = getChannelId(card)
    const root = threadOf(card.thread, undefined) ?? this.#options.clients.responses.threadOfClick(card.key)
    const inThread = root === undefined ? {} : { thread_ts: root }
    const { message_ts } = await this.#send(card, 'post', 'chat.postEphemeral', (body) =>
      this.#options.clients.main.chat.postEphemeral({ channel, user, ...body, ...inThread }),
    )
    return { channel, ts: message_ts!, root, isPrivate: true }
  }

  async #update(card: ShownCard, { channel, ts }: MessageLocation): Promise<void> {
    const { pace, clients } = this.#options
    this.#throwIfThrottled(pace.edit(card.key, isTransientState(card)))
    const client = isTransientState(card) ? clients.progress : clients.main
    await this.#send(card, 'edit', 'chat.update', (body) => client.chat.update({ channel, ts, ...body }), channel)
  }

  /** False if the workspace does not allow it. */
  async #delete({ channel, ts }: MessageLocation): Promise<boolean> {
    try {
      await this.#retries.run(`${channel} ${ts} delete`, () => this.#options.clients.main.chat.delete({ channel, ts }))
      return true
    } catch (error) {
      const { code, isUnfamiliar } = classifyFailure(error)
      if (!isUnfamiliar && code !== 'message_not_found' && code !== 'cant_delete_message') throw error
      return code === 'message_not_found'
    }
  }

  /** The old message would show its last progress for good. It stays where Slack refuses to delete it. */
  async #deleteReplaced({ replaced }: ShownCard): Promise<void> {
    if (replaced) await this.#delete(parsePlace(replaced.posted)).catch(() => {})
  }

  /** The message with the key of this card, if an earlier try has posted it. */
  async #findPosted(card: ShownCard, thread: string | undefined): Promise<MessageLocation | undefined> {
    const targetId = getChannelId(card)
    const afterTs = card.replaced && parsePlace(card.replaced.posted).ts
    try {
      const channel = isPersonId(targetId) ? await this.#openDirectMessages(targetId) : targetId
      const messages = await this.#readMessages(channel, thread, afterTs)
      const newer = messages.filter(({ ts }) => Number(ts) > Number(afterTs ?? 0))
      const ts = newer.find(({ metadata }) => metadata?.event_payload?.key === card.key)?.ts
      return ts === undefined ? undefined : { channel, ts, root: thread, isPrivate: false }
    } catch (error) {
      // Where the bot may post but not read, a message twice is better than none.
      if (['missing-scope', 'gone'].includes(classifyFailure(error).kind)) return undefined
      throw error
    }
  }

  /** An earlier picture of the same screen has the same title, so only what follows the card counts. */
  async #hasFile(
    { channel, thread, afterTs }: { channel: string; thread: string | undefined; afterTs: string },
    title: string,
  ): Promise<boolean> {
    const messages = await this.#readMessages(channel, thread, afterTs)
    return messages.some(({ ts, files }) => Number(ts) > Number(afterTs) && files?.some((file) => file.title === title))
  }

  /** The newest messages of a channel, or the first replies in one of its threads after `afterTs`. */
  async #readMessages(channel: string, thread: string | undefined, afterTs = '0'): Promise<ListedMessage[]> {
    const { health, main } = this.#options.clients
    const page = { channel, limit: searchedMessageCount, include_all_metadata: true }
    const { messages } = await (thread === undefined
      ? health.watch('conversations.history', channel, () => main.conversations.history(page))
      : health.watch('conversations.replies', channel, () =>
          main.conversations.replies({ ...page, ts: thread, oldest: afterTs }),
        ))
    return (messages ?? []) as ListedMessage[]
  }

  /** Slack posts to a person by their id, but lists messages only by the id of the conversation with them. */
  async #openDirectMessages(user: string): Promise<string> {
    const { health, main } = this.#options.clients
    const { channel } = await health.watch('conversations.open', undefined, () =>
      main.conversations.open({ users: user }),
    )
    return channel!.id!
  }

  #render = (card: ShownCard): Rendered => {
    const { message, key, mentions } = card
    const text = cutCode(`${iconOf(message)} ${pushTitleOf(message)}`, maxPushLength)
    return withMentions({ ...render(message, key, this.#options.getStyle(card)), text }, mentions)
  }

  /** Sends a card. If Slack refuses its content, simpler forms are sent instead. */
  async #send<T>(
    card: ShownCard,
    kind: 'post' | 'edit',
    method: string,
    call: (body: Rendered) => Promise<T>,
    channel = getChannelId(card),
  ): Promise<T> {
    const send = (body: Rendered): Promise<T> => this.#call(card, kind, method, channel, () => call(body))
    const sendSimpler = (error: unknown, [body, ...simpler] = renderFallbacks(card.message, card.key)): Promise<T> => {
      if (classifyFailure(error).kind !== 'refused' || body === undefined) throw error
      return send(withMentions(body, card.mentions)).catch((nextError) => sendSimpler(nextError, simpler))
    }
    return send(this.#render(card)).catch(sendSimpler)
  }

  async #call<T>(
    { key }: ShownCard,
    kind: 'post' | 'edit',
    method: string,
    channel: string,
    call: () => Promise<T>,
  ): Promise<T> {
    try {
      const { health } = this.#options.clients
      return await this.#retries.run(`${key} ${method} ${channel}`, () => health.watch(method, channel, call))
    } catch (error) {
      const failure = classifyFailure(error)
      if (failure.kind === 'throttled') this.#options.pace.pause(kind, channel, failure.retryAfterMs)
      throw error
    }
  }

  #throwIfThrottled(ms: number): void {
    if (ms > 0) throw new Throttled(ms)
  }

  /** What is refused even as plain text is given up, so that the thread goes on. */
  #toDeliveryError(error: unknown): unknown {
    const { kind, code, retryAfterMs } = classifyFailure(error)
    if (kind === 'throttled') return new Throttled(retryAfterMs)
    return kind === 'gone' || kind === 'refused' ? new Gone(code!) : error
  }
}

const getChannelId = ({ target }: ShownCard): string => target.slice('slack:'.length)

/** The place of a card without a message. Its replies go where it would have been. */
const nowhere = ({ channel, root }: Pick<MessageLocation, 'channel' | 'root'>): MessageLocation => ({
  channel,
  ts: '',
  root,
  isPrivate: true,
})

/** A person who acts on a reply has its thread open, which on a phone hides the channel. */
function inThreadOfReply(card: ShownCard, rootPosted: string | undefined): ShownCard {
  const { channel, ts, root } = parsePlace(rootPosted ?? '')
  const answersReply = root !== undefined && ts !== '' && channel === getChannelId(card)
  return answersReply ? { ...card, thread: threadKey(channel, root) } : card
}

const isClosedOffer = ({ offer, message }: ShownCard): boolean => offer !== undefined && !asksBack(message)

const isPersonId = (id: string): boolean => /^[UW]/.test(id)

const findOnlyReader = ({ onlyTo }: ShownCard): string | undefined =>
  onlyTo?.startsWith('slack:') ? onlyTo.slice('slack:'.length) : undefined
