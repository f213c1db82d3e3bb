/**
 * The input line of the web chat, which behaves like a shell prompt.
 *
 * The keys have two modes. While suggestions are shown, the arrows choose one, Tab accepts it and Escape closes the
 * list. Otherwise, starting from an empty line, the arrows walk through the lines sent before. Sending clears the input
 * at once, and a failure puts the line back unless something else has been typed since.
 */
import type { VNode } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { ErrorPart } from './error-part.ts'
import { useCompletion } from './hooks/use-completion.ts'
import { html } from './html.ts'
import { Icon } from './icons.ts'
import { usePage } from './page-context.ts'
import type { ApiError, Completion } from './wire.ts'

/** Stands for a line break, which an input would turn into a space. A note would then swallow the next pasted line. */
const breakMark = '↵'

interface ComposerProps {
  /** A command somebody clicked; a new object each time. */
  draft: { text: string } | undefined
  history: string[]
  ask: (text: string, signal: AbortSignal) => Promise<{ items: Completion[] }>
  onSend: (text: string) => Promise<ApiError | undefined>
}

/** The input line, with completion, history and the error of the last line. */
export function Composer({ draft, history, ask, onSend }: ComposerProps): VNode {
  const { strings } = usePage()
  const input = useRef<HTMLInputElement>(null)
  const [text, setText] = useState('')
  const [query, setQuery] = useState<string>()
  const [active, setActive] = useState(-1)
  const [historyOffset, setHistoryOffset] = useState(0) // lines back in the history; 0 is the line being written
  const [fault, setFault] = useState<ApiError>()
  const items = useCompletion(query, ask)

  useFocusKeys(input)
  useEffect(() => {
    if (!draft) return
    setLine(draft.text)
    input.current?.focus()
  }, [draft])

  /** Sets the line; `showsSuggestions` shows completions for it. */
  function setLine(next: string, showsSuggestions = false): void {
    setText(next)
    setQuery(showsSuggestions ? next : undefined)
    setActive(-1)
    setHistoryOffset(0)
  }

  function readInput(): void {
    const typed = input.current!.value.replaceAll(breakMark, '\n')
    const isOneLine = !/\n|\S\s+\/pve\s/.test(typed)
    setLine(typed, isOneLine)
  }

  function handlePaste(event: ClipboardEvent): void {
    const rows = (event.clipboardData?.getData('text/plain') ?? '').trimEnd().split(/\r\n?|\n/)
    if (rows.length === 1) return

    event.preventDefault()
    const element = input.current!
    element.setRangeText(rows.join(breakMark), element.selectionStart!, element.selectionEnd!, 'end')
    readInput()
  }

  async function send(event: Event): Promise<void> {
    event.preventDefault()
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
    if (item) setLine(item.value, item.value !== text)
    input.current?.focus()
  }

  function recall(lines: number): void {
    const line = lines === 0 ? '' : history.at(-lines)
    if (line === undefined) return
    setLine(line)
    setHistoryOffset(lines)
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
        ArrowDown: () => setActive((active + 1) % count),
        ArrowUp: () => setActive(active <= 0 ? count - 1 : active - 1),
        Tab: () => accept(Math.max(active, 0)),
        Enter: active >= 0 ? () => accept(active) : undefined,
        Escape: () => setQuery(undefined),
      }
    }
    const isBrowsingHistory = text === '' || historyOffset > 0
    return {
      ArrowUp: isBrowsingHistory ? () => recall(historyOffset + 1) : undefined,
      ArrowDown: historyOffset > 0 ? () => recall(historyOffset - 1) : undefined,
      Escape: text === '' ? undefined : () => setLine(''),
    }
  }

  return html`<form class="composer" onSubmit=${send}>
    ${fault && html`<${ErrorPart} error=${fault} alert=${true} />`}
    <${Suggestions} items=${items} active=${active} onPick=${accept} />
    <div class="line">
      <input
        ref=${input} class="entry" type="text" value=${text.replaceAll('\n', breakMark)} autocomplete="off" autocapitalize="none" spellcheck=${false}
        enterkeyhint="send" placeholder=${strings.placeholder} role="combobox" aria-label=${strings.type}
        aria-autocomplete="list" aria-expanded=${items.length > 0} aria-controls="suggestions"
        aria-activedescendant=${items[active] ? `suggestion-${active}` : undefined}
        onInput=${readInput} onPaste=${handlePaste}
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
  // The default of mousedown is prevented, because it would move the focus and close the list before the click.
  const renderOption = ({ label, note }: Completion, index: number) =>
    html`<li id=${`suggestion-${index}`} role="option" aria-selected=${index === active}
      onMouseDown=${(event: Event) => event.preventDefault()} onClick=${() => onPick(index)}>
      <span class="suggested">${label}</span>${note && html`<span class="note">${note}</span>`}
    </li>`
  return html`<ul ref=${list} id="suggestions" class="suggestions" role="listbox" aria-label=${strings.suggestions} hidden=${items.length === 0}>
    ${items.map(renderOption)}
  </ul>`
}

/** Ctrl+K, and / outside of fields, move the focus to the input line. */
function useFocusKeys(input: { current: HTMLInputElement | null }): void {
  useEffect(() => {
    const handleShortcut = (event: KeyboardEvent) => {
      const isInField = (event.target as Element).closest('input, select, textarea') !== null
      const isShortcut =
        event.ctrlKey || event.metaKey ? event.key === 'k' : event.key === '/' && !isInField && !event.altKey
      if (!isShortcut) return
      if (event.key !== '/') event.preventDefault()
      input.current?.focus()
    }
    document.addEventListener('keydown', handleShortcut)
    return () => document.removeEventListener('keydown', handleShortcut)
  }, [])
}
