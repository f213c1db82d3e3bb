/**
 * The web chat's scrolling list of messages, which loads earlier ones when the user comes near its top. The rules for
 * scrolling are in hooks/use-auto-scroll.ts.
 */
import type { RefObject, VNode } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { linksOf } from '../../../core/cards/message-links.ts'
import { Thread } from './card.ts'
import { listMessages, useAnswers } from './hooks/use-answers.ts'
import { findCard, useAutoScroll } from './hooks/use-auto-scroll.ts'
import { html } from './html.ts'
import { Icon } from './icons.ts'
import { findNewestStep, NewestStepContext } from './newest-step.ts'
import { usePage } from './page-context.ts'
import { Command } from './rich-text.ts'
import { hrefOf } from './route.ts'
import type { Strings } from './texts.ts'
import type { Thread as ThreadOf } from './timeline.ts'
import type { ChatMessage } from './wire.ts'

/** How many threads are rendered at first, and how many more each time that the user reaches the top. */
const pageSize = 150
/** How close to the top of the list the user must be for earlier messages to be loaded. */
const nearTopPx = 400

interface MessageListProps {
  threads: readonly ThreadOf[]
  /** Whether a single thread is open, with all of its replies. */
  isThread: boolean
  /** Whether the server has answered, and is still connected. */
  loaded: boolean
  /** If the channel has earlier messages, the time (ISO 8601) from which it is complete. Older threads are hidden. */
  from: string | undefined
  /** Loads the messages before `from`. */
  onEarlier?(): void
  /** When the lab's cluster was last replaced (ISO 8601). */
  resetAt: string | undefined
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
  const { threads, isThread, loaded, from, onEarlier, resetAt, firstUnread, starters, summary, sentLineCount } = props
  const { strings, channel } = usePage()
  const [shownCount, setShownCount] = useState(pageSize)
  const { box, content, pinned, scroller } = useAutoScroll(isThread, useAnswers(threads))
  const { resume, followAnew, followClick, reveal } = scroller
  useLayoutEffect(resume, [sentLineCount])
  const recordClick = useReplacements(threads, followAnew)
  const isIncident = isThread && threads.length === 1 && threads[0]!.card.message.incidentState !== undefined
  useLayoutEffect(() => {
    if (isIncident) scroller.stayAtTop()
  }, [isIncident])

  const complete = threads.filter(({ card }) => (card.at ?? '') >= (from ?? ''))
  const visible = complete.slice(-shownCount)
  const hasEarlier = from !== undefined || complete.length > shownCount
  const showEarlier = (): void => {
    if (complete.length <= shownCount) onEarlier?.()
    setShownCount(visible.length + pageSize)
  }

  const question = useQuestionAbove(threads.slice(-shownCount), box, visible.length)
  const showQuestion = (id: string): void => {
    const card = findCard(box.current, id)
    if (card) reveal(card)
    else location.hash = hrefOf(channel, question?.threadId ?? id)
  }

  const lastBeforeReset = visible.findLast(({ card }) => (card.at ?? '') < (resetAt ?? ''))
  const isEmpty = loaded && threads.length === 0 && !hasEarlier
  return html`<div class="messages-box">
    ${question && html`<button type="button" class="to-question" onClick=${() => showQuestion(question.id)}>↑ ${strings.questionAbove}</button>`}
    <div class="messages" ref=${box} onClick=${followClick} tabindex="0" role="region" aria-label=${strings.messages}>
      <ol ref=${content} onClick=${recordClick}>
        ${hasEarlier && html`<${Earlier} box=${box} show=${showEarlier} progress=${`${loaded} ${from} ${visible[0]?.card.id}`} />`}
        <${NewestStepContext.Provider} value=${findNewestStep(visible)}>${visible.flatMap((thread, index) =>
          [
            html`<${DateSeparator} key=${`day ${thread.card.id}`} at=${thread.card.at} before=${visible[index - 1]?.card.at} />`,
            thread.card.id === firstUnread &&
              html`<li key="new" class="rule new"><span>${strings.newSince}</span></li>`,
            html`<${Thread} key=${thread.card.id} ...${thread} isOpen=${isThread} />`,
            thread === lastBeforeReset &&
              html`<li key="reset" class="rule lab-reset"><span>${strings.labReset}</span></li>`,
          ].filter(Boolean),
        )}<//>
        ${isEmpty && (isThread ? html`<li class="empty"><p>${strings.noThread}</p></li>` : html`<${EmptyChannel} strings=${strings} starters=${starters} summary=${summary} />`)}
      </ol>
    </div>
    ${!pinned && html`<button type="button" class="to-end" aria-label=${strings.newest} title=${strings.newest} onClick=${resume}><${Icon} name="down" /></button>`}
  </div>`
}

interface EarlierProps {
  box: RefObject<HTMLElement | null>
  show(): void
  /** Changes with each step back. We then check again, because a step may have added too little to fill the view. */
  progress: string
}

/** The top of a list that has earlier messages. It shows them when the user comes near, or presses its button. */
function Earlier({ box, show, progress }: EarlierProps): VNode {
  const { strings } = usePage()
  const element = useRef<HTMLLIElement>(null)
  const latestShow = useRef(show)
  latestShow.current = show

  useEffect(() => {
    const observer = new IntersectionObserver((changes) => changes.at(-1)!.isIntersecting && latestShow.current(), {
      root: box.current,
      rootMargin: `${nearTopPx}px 0px 0px`,
    })
    observer.observe(element.current!)
    return () => observer.disconnect()
  }, [progress])

  return html`<li class="earlier" ref=${element}><button type="button" class="button" onClick=${show}>${strings.earlier}</button></li>`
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
 * @param renderedCount how many of the last threads are rendered
 */
function useQuestionAbove(
  threads: readonly ThreadOf[],
  box: RefObject<HTMLElement | null>,
  renderedCount: number,
): ChatMessage | undefined {
  const [isAbove, setAbove] = useState(false)
  const isQuestion = (listed: ChatMessage): boolean => linksOf(listed).open === 'question'
  const newest = threads.flatMap(listMessages).findLast(isQuestion)
  const isRendered = threads
    .slice(threads.length - renderedCount)
    .flatMap(listMessages)
    .some(isQuestion)

  useEffect(() => {
    const buttons = newest && findCard(box.current, newest.id)?.querySelector('.actions')
    if (!buttons) return setAbove(!isRendered && newest !== undefined)

    // The huge bottom margin makes everything below the viewport count as visible.
    const observer = new IntersectionObserver((changes) => setAbove(!changes.at(-1)!.isIntersecting), {
      root: box.current,
      rootMargin: '0px 0px 1000000px',
    })
    observer.observe(buttons)
    return () => observer.disconnect()
  }, [newest?.id, newest?.revision, isRendered])

  return isAbove ? newest : undefined
}
