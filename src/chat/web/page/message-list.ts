/**
 * The scrolling list of messages in the web chat.
 *
 * Quorum edits its messages while their jobs run, so the list changes height without any new message. It therefore
 * follows size changes with a ResizeObserver. A new message that is taller than the window is shown from its beginning,
 * and following stops only when the person scrolls up, not when the browser does because a message shrank. After a click
 * it follows the answer instead, wherever that is, until the person scrolls. Sending a line always returns to the end.
 */
import type { RefObject, VNode } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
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
  /** One thread alone, with all its replies. */
  isThread: boolean
  /** All messages of the server are loaded. */
  loaded: boolean
  firstUnread: string | undefined
  /** Commands that an empty channel offers. */
  starters: readonly string[]
  /** What an empty channel says about its cluster. */
  summary: string
  /** How many lines the person has sent from this page. The list scrolls to its end whenever this grows. */
  sentLineCount: number
}

/** The messages, newest at the bottom. It follows new ones as long as the person has not scrolled away. */
export function MessageList(props: MessageListProps): VNode {
  const { threads, isThread, loaded, firstUnread, starters, summary, sentLineCount } = props
  const { strings } = usePage()
  const [shownCount, setShownCount] = useState(pageSize)
  const { box, content, pinned, resume, followAnew, followClick, reveal } = useFollowing(isThread, useAnswers(threads))
  useLayoutEffect(resume, [sentLineCount])
  const noteClick = useReplacements(threads, followAnew)
  const visible = threads.slice(-shownCount)
  const question = useQuestionAbove(visible, box)
  return html`<div class="messages-box">
    ${question && html`<button type="button" class="to-question" onClick=${() => reveal(question)}>↑ ${strings.questionAbove}</button>`}
    <div class="messages" ref=${box} onClick=${followClick} tabindex="0" role="region" aria-label=${strings.messages}>
      <ol ref=${content} onClick=${noteClick}>
        ${threads.length > shownCount && html`<li class="earlier"><button type="button" class="button" onClick=${() => setShownCount(shownCount + pageSize)}>${strings.earlier}</button></li>`}
        <${NewestStepContext.Provider} value=${findNewestStep(visible)}>${visible.flatMap((thread, index) => [
          html`<${Day} key=${`day ${thread.card.id}`} at=${thread.card.at} before=${visible[index - 1]?.card.at} />`,
          thread.card.id === firstUnread && html`<li key="new" class="rule new"><span>${strings.newSince}</span></li>`,
          html`<${Thread} key=${thread.card.id} ...${thread} isOpen=${isThread} />`,
        ])}<//>
        ${loaded && threads.length === 0 && (isThread ? html`<li class="empty"><p>${strings.noThread}</p></li>` : html`<${Empty} strings=${strings} starters=${starters} summary=${summary} />`)}
      </ol>
    </div>
    ${!pinned && html`<button type="button" class="to-end" aria-label=${strings.newest} title=${strings.newest} onClick=${resume}><${Icon} name="down" /></button>`}
  </div>`
}

function Empty({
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

/** The date above the first message of a day. */
function Day({ at, before }: { at: string | undefined; before: string | undefined }): VNode | null {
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
 * How far to scroll for the newest message: to its end, or to its beginning where it is taller than the window, with
 * the line that it answers.
 */
function getFollowPosition(box: HTMLElement, isThread: boolean): number {
  const last = findNewestItem(box, isThread)
  const before = last?.previousElementSibling as HTMLElement | null
  const first = before?.querySelector('.said') ? before : last
  const end = getScrollRange(box)
  return first ? Math.min(end, first.offsetTop) : end
}

/** Passes the focus from a clicked card to the one that replaces it. Returns the handler for clicks in the list. */
function useReplacements(threads: readonly ThreadOf[], onReplaced: () => void): (event: Event) => void {
  const clickedId = useRef('')
  const messages = threads.flatMap(listMessages)

  useLayoutEffect(() => {
    onReplaced()
    const successor = messages.find(({ formerIds }) => formerIds?.includes(clickedId.current))
    const element = successor && document.querySelector<HTMLElement>(`[data-id="${successor.id}"]`)
    if (!element) return

    clickedId.current = ''
    element.tabIndex = -1
    if (document.activeElement === document.body) element.focus({ preventScroll: true })
  }, [messages.flatMap(({ formerIds }) => formerIds).length])

  return ({ target }) => {
    clickedId.current = (target as Element).closest('article')?.dataset.id ?? ''
  }
}

/** The newest question whose buttons are above the window. A line that has waited asks on its old card, above later ones. */
function useQuestionAbove(threads: readonly ThreadOf[], box: RefObject<HTMLElement | null>): HTMLElement | undefined {
  const [question, setQuestion] = useState<HTMLElement>()
  const newest = threads
    .flatMap(listMessages)
    .findLast(({ message }) => message.state === 'waiting' && message.actions?.length)

  useEffect(() => {
    const card = newest && box.current?.querySelector<HTMLElement>(`[data-id="${newest.id}"]`)
    const buttons = card?.querySelector('.actions')
    if (!card || !buttons) return setQuestion(undefined)

    // The margin makes all that is below the window count as seen.
    const observer = new IntersectionObserver(
      (changes) => setQuestion(changes.at(-1)!.isIntersecting ? undefined : card),
      { root: box.current, rootMargin: '0px 0px 1000000px' },
    )
    observer.observe(buttons)
    return () => observer.disconnect()
  }, [newest?.id, newest?.revision])

  return question
}

/** Scrolls no further than needed. If not all fit, the newest answer that has buttons or waits for the person wins, from its beginning. */
function scrollToAnswers(box: HTMLElement, answers: readonly ChatMessage[]): void {
  // A phone's keyboard makes the list smaller, and the browser then keeps the field in view.
  if (box.querySelector(':is(input, select):enabled:focus')) return

  const asking = answers.findLast(({ message }) => message.actions?.length || message.state === 'waiting')
  for (const answer of [answers.at(-1), asking]) {
    const card = answer && box.querySelector<HTMLElement>(`[data-id="${answer.id}"]`)
    card?.scrollIntoView({ block: card.offsetHeight > box.clientHeight ? 'start' : 'nearest' })
  }
}

function useFollowing(isThread: boolean, answers: Answers) {
  const box = useRef<HTMLDivElement>(null)
  const content = useRef<HTMLOListElement>(null)
  const [pinned, setPinned] = useState(true)
  const isFollowing = useRef(true)
  const lastTopPx = useRef(0)
  const lastRangePx = useRef(0)
  /** The newest thread, once it has been in view to its end. From then on its end is followed, however tall it grows. */
  const fullySeenThread = useRef<Element | null>(null)
  const rememberPosition = (element: HTMLElement) => {
    lastTopPx.current = element.scrollTop
    lastRangePx.current = getScrollRange(element)
  }

  const toEnd = () => {
    const element = box.current
    if (!element) return
    answers.forget()
    const last = findNewestItem(element, isThread)
    const rangePx = getScrollRange(element)
    const endPx = last === fullySeenThread.current ? rangePx : getFollowPosition(element, isThread)
    // Does not scroll back up if the person has read on in a tall message.
    element.scrollTop = Math.max(element.scrollTop, endPx)
    rememberPosition(element)

    // What replaces a card in progress, or a form, is read from its beginning.
    const isProvisional = last?.querySelector('.state-running, .state-queued, form')
    fullySeenThread.current = element.clientHeight > 0 && endPx === rangePx && !isProvisional ? last : null
  }

  /** Returns to the newest message and follows it again, wherever the person has scrolled or clicked before. */
  const resume = () => {
    isFollowing.current = true
    setPinned(true)
    toEnd()
  }

  const follow = () => {
    const found = answers.list()
    if (found && box.current) {
      scrollToAnswers(box.current, found)
      rememberPosition(box.current)
    } else if (isFollowing.current) toEnd()
  }

  const followClick = ({ target }: Event) => {
    const cardId = (target as Element).closest('.actions button')?.closest('article')?.dataset.id
    if (cardId === undefined) return
    answers.expect(cardId)
    rememberPosition(box.current!)
  }

  useEffect(() => {
    const element = box.current
    const handleScroll = () => {
      if (!element || element.clientHeight === 0) return // hidden on a phone: no position to judge by
      // The event of our own scrolling can come after the next message, so only another position ends the following.
      // The browser itself moves upwards when a card shrinks for a moment while it is edited.
      const isMovedByPerson = element.scrollTop !== lastTopPx.current && getScrollRange(element) === lastRangePx.current
      if (isMovedByPerson) answers.forget()
      if (element.scrollTop > getFollowPosition(element, isThread) - nearEndPx) isFollowing.current = true
      else if (isMovedByPerson) isFollowing.current = false
      rememberPosition(element)
      setPinned(isFollowing.current)
    }
    element?.addEventListener('scroll', handleScroll, { passive: true })
    return () => element?.removeEventListener('scroll', handleScroll)
  }, [])

  useLayoutEffect(() => {
    const resizeObserver = new ResizeObserver(follow)
    if (box.current) resizeObserver.observe(box.current)
    if (content.current) resizeObserver.observe(content.current)
    return () => resizeObserver.disconnect()
  }, [])

  /** When a card above it goes, the beginning of a tall message would move out of view. */
  const followAnew = () => {
    if (answers.list()) return follow()
    if (!isFollowing.current || !box.current) return
    box.current.scrollTop = 0
    toEnd()
  }

  const reveal = (card: HTMLElement) => {
    isFollowing.current = false
    answers.forget()
    card.tabIndex = -1
    card.focus({ preventScroll: true })
    card.scrollIntoView({ block: 'start' })
  }

  return { box, content, pinned, resume, followAnew, followClick, reveal }
}
