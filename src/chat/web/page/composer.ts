/**
 * The web chat's message input, which behaves like a shell prompt.
 *
 * While suggestions are shown, the arrow keys select one, Tab accepts it and Escape closes the list. Otherwise,
 * starting from an empty input, the arrow keys browse the history of sent messages. Enter sends, and Shift+Enter starts
 * a new line. Sending clears the input immediately. If sending fails, we restore the text unless the user has typed
 * something else in the meantime.
 */
import type { VNode } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { ErrorPart } from './error-part.ts'
import { useCompletion } from './hooks/use-completion.ts'
import { html } from './html.ts'
import { Icon } from './icons.ts'
import { usePage } from './page-context.ts'
import type { ApiError, Completion } from './wire.ts'

interface ComposerProps {
  /**
   * A command that the user clicked, to put in the input. Each click passes a new object, so the same text works twice.
   */
  draft: { text: string } | undefined
  history: string[]
  /** Fetches the autocomplete suggestions for `text`. */
  ask: (text: string, signal: AbortSignal) => Promise<{ items: Completion[] }>
  onSend: (text: string) => Promise<ApiError | undefined>
}

/** Renders the input with its autocompletion and history, and the error if the last message couldn't be sent. */
export function Composer({ draft, history, ask, onSend }: ComposerProps): VNode {
  const { strings } = usePage()
  const input = useRef<HTMLTextAreaElement>(null)
  const [text, setText] = useState('')
  // The text to fetch suggestions for. `undefined` closes the list.
  const [query, setQuery] = useState<string>()
  const [activeIndex, setActiveIndex] = useState(-1)
  const [historyOffset, setHistoryOffset] = useState(0) // 1 is the last sent message, 0 is the current input
  const [fault, setFault] = useState<ApiError>()
  const items = useCompletion(query, ask)

  useFocusKeys(input)
  useEffect(() => {
    if (!draft) return
    setLine(draft.text)
    input.current?.focus()
  }, [draft])

  /** Replaces the input's text, and optionally shows suggestions for it. */
  function setLine(next: string, showsSuggestions = false): void {
    setText(next)
    setQuery(showsSuggestions ? next : undefined)
    setActiveIndex(-1)
    setHistoryOffset(0)
  }

  function readInput(): void {
    const typed = input.current!.value
    // Only suggest completions for a single command. A line break or a `/pve` after other text means that there are
    // several.
    const isSingleCommand = !/\n|\S\s+\/pve\s/.test(typed)
    setLine(typed, isSingleCommand)
  }

  function submit(event: Event): void {
    event.preventDefault()
    void send()
  }

  async function send(): Promise<void> {
    const line = text.trim()
    if (line === '') return
    setLine('')
    setFault(undefined)
    const sendError = await onSend(line)
    setFault(sendError)
    if (sendError) setText((typedSince) => typedSince || line)
  }

  function accept(index: number): void {
    const item = items[index]
    // Go on to suggest the next word, unless the item didn't change the text.
    if (item) setLine(item.value, item.value !== text)
    input.current?.focus()
  }

  function recallFromHistory(offset: number): void {
    const line = offset === 0 ? '' : history.at(-offset)
    if (line === undefined) return
    setLine(line)
    setHistoryOffset(offset)
  }

  function handleKeyDown(event: KeyboardEvent): void {
    const action = event.isComposing ? undefined : getKeyActions()[event.shiftKey ? `Shift+${event.key}` : event.key]
    if (!action) return
    event.preventDefault()
    action()
  }

  function getKeyActions(): Record<string, (() => void) | undefined> {
    const count = items.length
    if (count > 0) {
      return {
        ArrowDown: () => setActiveIndex((activeIndex + 1) % count),
        ArrowUp: () => setActiveIndex(activeIndex <= 0 ? count - 1 : activeIndex - 1),
        Tab: () => accept(Math.max(activeIndex, 0)),
        Enter: activeIndex >= 0 ? () => accept(activeIndex) : send,
        Escape: () => setQuery(undefined),
      }
    }
    const isBrowsingHistory = text === '' || historyOffset > 0
    return {
      Enter: send,
      ArrowUp: isBrowsingHistory ? () => recallFromHistory(historyOffset + 1) : undefined,
      ArrowDown: historyOffset > 0 ? () => recallFromHistory(historyOffset - 1) : undefined,
      Escape: text === '' ? undefined : () => setLine(''),
    }
  }

  return html`<form class="composer" onSubmit=${submit}>
    ${fault && html`<${ErrorPart} error=${fault} alert=${true} />`}
    <${Suggestions} items=${items} active=${activeIndex} onPick=${accept} />
    <div class="line">
      <textarea
        ref=${input} class="entry" rows=${text.split('\n').length} value=${text} autocomplete="off" autocapitalize="none" spellcheck=${false}
        enterkeyhint="send" placeholder=${strings.placeholder} aria-label=${strings.type}
        aria-autocomplete="list" aria-haspopup="listbox" aria-controls="suggestions"
        aria-activedescendant=${items[activeIndex] ? `suggestion-${activeIndex}` : undefined}
        onInput=${readInput}
        onKeyDown=${handleKeyDown} onBlur=${() => setQuery(undefined)}
      />
      <button type="submit" class="button primary send" aria-label=${strings.send} disabled=${text.trim() === ''}><${Icon} name="send" /></button>
    </div>
  </form>`
}

interface SuggestionsProps {
  items: Completion[]
  active: number
  onPick: (index: number) => void
}

function Suggestions({ items, active, onPick }: SuggestionsProps): VNode {
  const { strings } = usePage()
  const list = useRef<HTMLUListElement>(null)
  useEffect(() => list.current?.children[active]?.scrollIntoView({ block: 'nearest' }), [active])
  // Prevent the default of `mousedown`, which would blur the input and close the list before the click fires.
  const renderOption = ({ label, note }: Completion, index: number) =>
    html`<li id=${`suggestion-${index}`} role="option" aria-selected=${index === active}
      onMouseDown=${(event: Event) => event.preventDefault()} onClick=${() => onPick(index)}>
      <span class="suggested">${label}</span>${note && html`<span class="note">${note}</span>`}
    </li>`
  return html`<ul ref=${list} id="suggestions" class="suggestions" role="listbox" aria-label=${strings.suggestions} hidden=${items.length === 0}>
    ${items.map(renderOption)}
  </ul>`
}

/** Focuses the input on Ctrl+K or Cmd+K, or on `/` if the focus isn't in a form field. */
function useFocusKeys(input: { current: HTMLElement | null }): void {
  useEffect(() => {
    const handleShortcut = (event: KeyboardEvent) => {
      const isInField = (event.target as Element).closest('input, select, textarea') !== null
      const isShortcut =
        event.ctrlKey || event.metaKey ? event.key === 'k' : event.key === '/' && !isInField && !event.altKey
      if (!isShortcut) return
      // Let a `/` through, so that it is typed into the input and starts the command.
      if (event.key !== '/') event.preventDefault()
      input.current?.focus()
    }
    document.addEventListener('keydown', handleShortcut)
    return () => document.removeEventListener('keydown', handleShortcut)
  }, [])
}
