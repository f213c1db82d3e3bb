/**
 * The web chat's scrolling message list, and its auto-scroll behaviour.
 *
 * Quorum edits its messages while their jobs run, so the list can change height without a new message. We therefore
 * auto-scroll on size changes, using a ResizeObserver:
 *
 * - A new message that is taller than the viewport is shown from its top.
 * - Auto-scroll stops when the user scrolls up, but not when the browser does so because a message shrank.
 * - After a button click we follow the response instead, wherever it appears, until the user scrolls.
 * - Sending a message always returns to the bottom.
 */
import type { RefObject, VNode } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { asksBack } from '../../../core/message.ts'
import { Thread } from './card.ts'
import { type Answers, listMessages, useAnswers } from './hooks/use-answers.ts'
import { html } from './html.ts'
import { Icon } from './icons.ts'
import { findNewestStep, NewestStepContext } from './newest-step.ts'
import { usePage } from './page-context.ts'
import { Command } from './rich-text.ts'
import type { Strings } from './texts.ts'
import type { Thread as ThreadOf } from './timeline.ts'
import type { ChatMessage } from './wire.ts'

const pageSize = 150
const nearEndPx = 60

interface MessageListProps {
  threads: readonly ThreadOf[]
  /** Whether a single thread is open, with all of its replies. */
  isThread: boolean
  /** Whether all messages have been loaded from the server. */
  loaded: boolean
  firstUnread: string | undefined
  /** Commands to suggest if the channel is empty. */
  starters: readonly string[]
  /** A summary of the cluster to show if the channel is empty. */
  summary: string
  /** How many messages the user has sent from this page. The list scrolls to the bottom whenever this changes. */
  sentLineCount: number
}

/** Renders the messages with the newest at the bottom, and follows new ones unless the user has scrolled away. */
export function MessageList(props: MessageListProps): VNode {
  const { threads, isThread, loaded, firstUnread, starters, summary, sentLineCount } = props
  const { strings } = usePage()
  const [shownCount, setShownCount] = useState(pageSize)
  const { box, content, pinned, scroller } = useAutoScroll(isThread, useAnswers(threads))
  const { resume, followAnew, followClick, reveal } = scroller
  useLayoutEffect(resume, [sentLineCount])
  const recordClick = useReplacements(threads, followAnew)
  const visible = threads.slice(-shownCount)
  const question = useQuestionAbove(visible, box)
  return html`<div class="messages-box">
    ${question && html`<button type="button" class="to-question" onClick=${() => reveal(question)}>↑ ${strings.questionAbove}</button>`}
    <div class="messages" ref=${box} onClick=${followClick} tabindex="0" role="region" aria-label=${strings.messages}>
      <ol ref=${content} onClick=${recordClick}>
        ${threads.length > shownCount && html`<li class="earlier"><button type="button" class="button" onClick=${() => setShownCount(shownCount + pageSize)}>${strings.earlier}</button></li>`}
        <${NewestStepContext.Provider} value=${findNewestStep(visible)}>${visible.flatMap((thread, index) => [
          html`<${DateSeparator} key=${`day ${thread.card.id}`} at=${thread.card.at} before=${visible[index - 1]?.card.at} />`,
          thread.card.id === firstUnread && html`<li key="new" class="rule new"><span>${strings.newSince}</span></li>`,
          html`<${Thread} key=${thread.card.id} ...${thread} isOpen=${isThread} />`,
        ])}<//>
        ${loaded && threads.length === 0 && (isThread ? html`<li class="empty"><p>${strings.noThread}</p></li>` : html`<${EmptyChannel} strings=${strings} starters=${starters} summary=${summary} />`)}
      </ol>
    </div>
    ${!pinned && html`<button type="button" class="to-end" aria-label=${strings.newest} title=${strings.newest} onClick=${resume}><${Icon} name="down" /></button>`}
  </div>`
}

function EmptyChannel({
  strings,
  starters,
  summary,
}: {
  strings: Strings
  starters: readonly string[]
  summary: string
}): VNode {
  return html`<li class="empty">${summary && html`<p class="summary">${summary}</p>`}<p>${strings.empty}</p>${starters.map((text) => html`<${Command} text=${text} />`)}</li>`
}

/** Renders a date separator, unless the previous message (`before`) is from the same day. */
function DateSeparator({ at, before }: { at: string | undefined; before: string | undefined }): VNode | null {
  const { language } = usePage()
  const formatDay = (iso: string) =>
    new Date(iso).toLocaleDateString(language, { weekday: 'long', day: 'numeric', month: 'long' })
  if (at === undefined || (before !== undefined && formatDay(before) === formatDay(at))) return null
  return html`<li class="rule"><span>${formatDay(at)}</span></li>`
}

const getScrollRange = (box: HTMLElement): number => box.scrollHeight - box.clientHeight

/** Returns the last thread of a channel, or the last reply of an open thread. */
const findNewestItem = (box: HTMLElement, isThread: boolean): HTMLElement | null =>
  box.querySelector<HTMLElement>(isThread ? '.replies > :last-child' : '.thread:last-child')

/**
 * Returns the scroll position for the newest message. That is the bottom of the list, unless it would push the top of
 * the message out of view. If a user's message comes directly before it, we keep that in view too.
 */
function getFollowPosition(box: HTMLElement, isThread: boolean): number {
  const last = findNewestItem(box, isThread)
  const before = last?.previousElementSibling as HTMLElement | null
  const firstToShow = before?.querySelector('.said') ? before : last
  const end = getScrollRange(box)
  return firstToShow ? Math.min(end, firstToShow.offsetTop) : end
}

/** Moves the focus from a clicked card to the card that replaces it. Returns the list's click handler. */
function useReplacements(threads: readonly ThreadOf[], onReplaced: () => void): (event: Event) => void {
  const clickedId = useRef('')
  const messages = threads.flatMap(listMessages)

  // `replacedIds` lists the cards that a message has replaced, so this effect runs after each replacement.
  useLayoutEffect(() => {
    onReplaced()
    const successor = messages.find(({ replacedIds }) => replacedIds?.includes(clickedId.current))
    const element = successor && document.querySelector<HTMLElement>(`[data-id="${successor.id}"]`)
    if (!element) return

    clickedId.current = ''
    element.tabIndex = -1
    if (document.activeElement === document.body) element.focus({ preventScroll: true })
  }, [messages.flatMap(({ replacedIds }) => replacedIds).length])

  return ({ target }) => {
    clickedId.current = (target as Element).closest('article')?.dataset.id ?? ''
  }
}

/**
 * Returns the newest card that is waiting for a decision, if its buttons are above the viewport. This happens when a
 * command that had to wait asks for confirmation on its original card, above later messages.
 */
function useQuestionAbove(threads: readonly ThreadOf[], box: RefObject<HTMLElement | null>): HTMLElement | undefined {
  const [question, setQuestion] = useState<HTMLElement>()
  const newest = threads
    .flatMap(listMessages)
    .findLast(({ message }) => message.state === 'waiting' && !asksBack(message) && message.actions?.length)

  useEffect(() => {
    const card = newest && box.current?.querySelector<HTMLElement>(`[data-id="${newest.id}"]`)
    const buttons = card?.querySelector('.actions')
    if (!card || !buttons) return setQuestion(undefined)

    // The huge bottom margin makes everything below the viewport count as visible.
    const observer = new IntersectionObserver(
      (changes) => setQuestion(changes.at(-1)!.isIntersecting ? undefined : card),
      { root: box.current, rootMargin: '0px 0px 1000000px' },
    )
    observer.observe(buttons)
    return () => observer.disconnect()
  }, [newest?.id, newest?.revision])

  return question
}

/**
 * Scrolls just far enough to show the responses to a click. If they don't all fit, the newest one that has buttons or
 * is waiting for the user takes priority. A card that is too tall is shown from its top.
 */
function scrollToAnswers(box: HTMLElement, answers: readonly ChatMessage[]): void {
  // Don't scroll while a field has the focus. A phone's keyboard shrinks the list, and the browser keeps the field in
  // view.
  if (box.querySelector(':is(input, select):enabled:focus')) return

  const awaitingUser = answers.findLast(({ message }) => message.actions?.length || message.state === 'waiting')
  for (const answer of [answers.at(-1), awaitingUser]) {
    const card = answer && box.querySelector<HTMLElement>(`[data-id="${answer.id}"]`)
    card?.scrollIntoView({ block: card.offsetHeight > box.clientHeight ? 'start' : 'nearest' })
  }
}

/**
 * Connects an `AutoScroller` to the list's scroll events and size changes. `box` is the scroll container and `content`
 * the list inside it. `pinned` is true while we are following the newest message.
 */
function useAutoScroll(isThread: boolean, answers: Answers) {
  const box = useRef<HTMLDivElement>(null)
  const content = useRef<HTMLOListElement>(null)
  const [pinned, setPinned] = useState(true)
  // The first render's arguments stay valid: `answers` reads from refs, and each channel or thread gets a new list.
  const [scroller] = useState(() => new AutoScroller(box, isThread, answers, setPinned))

  useEffect(() => {
    const element = box.current
    element?.addEventListener('scroll', scroller.handleScroll, { passive: true })
    return () => element?.removeEventListener('scroll', scroller.handleScroll)
  }, [])

  useLayoutEffect(() => {
    const resizeObserver = new ResizeObserver(scroller.follow)
    if (box.current) resizeObserver.observe(box.current)
    if (content.current) resizeObserver.observe(content.current)
    return () => resizeObserver.disconnect()
  }, [])

  return { box, content, pinned, scroller }
}

/** Implements the auto-scroll rules in the file header. The public methods are bound, because they are callbacks. */
class AutoScroller {
  readonly #box: RefObject<HTMLElement | null>
  readonly #isThread: boolean
  /** Tracks the responses to the last click. */
  readonly #answers: Answers
  readonly #setPinned: (pinned: boolean) => void
  #isFollowing = true
  #lastTopPx = 0
  #lastRangePx = 0
  /** The newest thread, once its end has been visible. From then on we follow its end, however tall it grows. */
  #fullySeenThread: Element | null = null

  constructor(
    box: RefObject<HTMLElement | null>,
    isThread: boolean,
    answers: Answers,
    setPinned: (pinned: boolean) => void,
  ) {
    this.#box = box
    this.#isThread = isThread
    this.#answers = answers
    this.#setPinned = setPinned
  }

  /** Scrolls to the newest message and turns auto-scroll back on, regardless of earlier scrolling or clicks. */
  readonly resume = (): void => {
    this.#isFollowing = true
    this.#setPinned(true)
    this.#scrollToNewest()
  }

  /** Scrolls to the responses to the last click, or else to the newest message if auto-scroll is on. */
  readonly follow = (): void => {
    const box = this.#box.current
    const clickResponses = this.#answers.list()
    if (clickResponses && box) {
      scrollToAnswers(box, clickResponses)
      this.#rememberPosition(box)
    } else if (this.#isFollowing) this.#scrollToNewest()
  }

  /**
   * Recomputes the position after a card is replaced, which could otherwise push the top of a tall message out of view.
   */
  readonly followAnew = (): void => {
    const box = this.#box.current
    if (this.#answers.list()) this.follow()
    else if (this.#isFollowing && box) {
      // `#scrollToNewest` never scrolls up, so start from the top.
      box.scrollTop = 0
      this.#scrollToNewest()
    }
  }

  /** Starts following the response if the user clicked one of a card's buttons. */
  readonly followClick = ({ target }: Event): void => {
    const cardId = (target as Element).closest('.actions button')?.closest('article')?.dataset.id
    if (cardId === undefined) return
    this.#answers.expect(cardId)
    this.#rememberPosition(this.#box.current!)
  }

  /** Scrolls to a card and focuses it, which turns auto-scroll off. */
  readonly reveal = (card: HTMLElement): void => {
    this.#isFollowing = false
    this.#answers.forget()
    card.tabIndex = -1
    card.focus({ preventScroll: true })
    card.scrollIntoView({ block: 'start' })
  }

  /** Turns auto-scroll on near the newest message, and off if the user has scrolled away from it. */
  readonly handleScroll = (): void => {
    const box = this.#box.current
    if (!box?.clientHeight) return // the list is hidden on a phone, so it has no position

    // Our own scroll event can fire after the next message has arrived, so require that the position has changed.
    // Also require an unchanged height, because the browser scrolls up when a card briefly shrinks during an edit.
    const isMovedByUser = box.scrollTop !== this.#lastTopPx && getScrollRange(box) === this.#lastRangePx
    if (isMovedByUser) this.#answers.forget()

    const isNearEnd = box.scrollTop > getFollowPosition(box, this.#isThread) - nearEndPx
    if (isNearEnd) this.#isFollowing = true
    else if (isMovedByUser) this.#isFollowing = false
    this.#rememberPosition(box)
    this.#setPinned(this.#isFollowing)
  }

  #scrollToNewest(): void {
    const box = this.#box.current
    if (!box) return
    this.#answers.forget()

    const last = findNewestItem(box, this.#isThread)
    const rangePx = getScrollRange(box)
    const endPx = last === this.#fullySeenThread ? rangePx : getFollowPosition(box, this.#isThread)
    // Never scroll back up, since the user may have read further into a tall message.
    box.scrollTop = Math.max(box.scrollTop, endPx)
    this.#rememberPosition(box)

    // A running or queued card, or a form, doesn't count as seen, so that its replacement is shown from the top.
    const isProvisional = last?.querySelector('.state-running, .state-queued, form')
    const isEndVisible = box.clientHeight > 0 && endPx === rangePx
    this.#fullySeenThread = isEndVisible && !isProvisional ? last : null
  }

  #rememberPosition(box: HTMLElement): void {
    this.#lastTopPx = box.scrollTop
    this.#lastRangePx = getScrollRange(box)
  }
}
