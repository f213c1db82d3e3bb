/**
 * Scrolls the web chat's message list.
 *
 * Quorum edits its messages while their jobs run, so the list can change height without a new message. We therefore
 * auto-scroll on size changes, using a ResizeObserver:
 *
 * - A new message that is taller than the viewport is shown from its top.
 * - Auto-scroll stops when the user scrolls up, but not when the browser does so because a message shrank.
 * - After a button click we follow the response instead, wherever it appears, until the user scrolls.
 * - Sending a message always returns to the bottom.
 * - An incident's thread opens at its card, which has the buttons.
 * - What the user is reading stays in place when something above it changes, such as when earlier messages arrive.
 */
import type { RefObject } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { ChatMessage } from '../wire.ts'
import type { Answers } from './use-answers.ts'

const nearEndPx = 60

export const findCard = (box: HTMLElement | null, id: string): HTMLElement | null | undefined =>
  box?.querySelector<HTMLElement>(`[data-id="${id}"]`)

const getScrollRange = (box: HTMLElement): number => box.scrollHeight - box.clientHeight

/** Returns the last thread of a channel, or the last reply of an open thread. */
const findNewestItem = (box: HTMLElement, isThread: boolean): HTMLElement | null =>
  (isThread ? box.querySelector<HTMLElement>('.thread:last-child .replies > :last-child') : null) ??
  box.querySelector<HTMLElement>('.thread:last-child')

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
    const card = answer && findCard(box, answer.id)
    card?.scrollIntoView({ block: card.offsetHeight > box.clientHeight ? 'start' : 'nearest' })
  }
}

/**
 * Connects an `AutoScroller` to the list's scroll events and size changes. `box` is the scroll container and `content`
 * the list inside it. `pinned` is true while we are following the newest message.
 */
export function useAutoScroll(isThread: boolean, answers: Answers) {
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
  /** The first thread in view, and where it was in the list. */
  #anchor: { element: HTMLElement; offsetPx: number } | undefined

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
    if (!box) return
    this.#keepAnchor(box)

    const clickResponses = this.#answers.list()
    if (clickResponses) {
      scrollToAnswers(box, clickResponses)
      this.#rememberPosition(box)
    } else if (this.#isFollowing) this.#scrollToNewest()
    else this.#setPinned(this.#isNearEnd(box))
  }

  /** Scrolls to the first message and turns auto-scroll off. */
  stayAtTop(): void {
    const box = this.#box.current!
    this.#isFollowing = false
    box.scrollTop = 0
    this.#rememberPosition(box)
    this.#setPinned(this.#isNearEnd(box))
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

  /** If the user clicked a button of a card, prepares to scroll to the reply when it arrives. */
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
    // A scroll event comes before the `ResizeObserver` of the same frame.
    this.#keepAnchor(box)

    // Our own scroll event can fire after the next message has arrived, so require that the position has changed.
    // Also require an unchanged height, because the browser scrolls up when a card briefly shrinks during an edit.
    const isMovedByUser = box.scrollTop !== this.#lastTopPx && getScrollRange(box) === this.#lastRangePx
    if (isMovedByUser) this.#answers.forget()

    if (this.#isNearEnd(box)) this.#isFollowing = true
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

  #isNearEnd(box: HTMLElement): boolean {
    return box.scrollTop > getFollowPosition(box, this.#isThread) - nearEndPx
  }

  /** Scrolls by as much as the first thread in view has moved within the list, so that it stays in place. */
  #keepAnchor(box: HTMLElement): void {
    const anchor = this.#anchor
    if (!anchor?.element.isConnected || box.clientHeight === 0) return
    const movedPx = anchor.element.offsetTop - anchor.offsetPx
    if (movedPx === 0) return

    // If the list has become too short for the old position, the browser has already scrolled up.
    const topPx = this.#lastTopPx > getScrollRange(box) ? this.#lastTopPx : box.scrollTop
    box.scrollTop = topPx + movedPx
    anchor.offsetPx += movedPx
    this.#lastTopPx += movedPx
    this.#lastRangePx += movedPx
  }

  #rememberPosition(box: HTMLElement): void {
    const threads = [...box.querySelectorAll<HTMLElement>('.thread')]
    const element = threads.find(({ offsetTop, offsetHeight }) => offsetTop + offsetHeight > box.scrollTop)
    this.#anchor = element && { element, offsetPx: element.offsetTop }
    this.#lastTopPx = box.scrollTop
    this.#lastRangePx = getScrollRange(box)
  }
}
