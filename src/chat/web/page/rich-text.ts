/**
 * Renders the small amount of markup in Quorum's texts: inline code and fenced code blocks. The rest is plain text.
 *
 * A suggested command becomes a button that only copies it into the input, so the user still decides whether to send
 * it.
 */
import type { VNode } from 'preact'
import { html } from './html.ts'
import { usePage } from './page-context.ts'

interface Piece {
  kind: 'text' | 'code' | 'block'
  value: string
}

/** Splits a text into plain text, inline code and fenced code blocks. */
function splitAtCode(text: string): Piece[] {
  // The alternatives are a fenced block, inline code, a run of plain text, and an unmatched backtick.
  const matches = text.matchAll(/```(?:\w*\n)?([\s\S]*?)\n?```\n?|`([^`\n]+)`|[^`]+|`/g)
  return [...matches].map(([match, block, code]) => {
    if (block !== undefined) return { kind: 'block', value: block }
    return code === undefined ? { kind: 'text', value: match } : { kind: 'code', value: code }
  })
}

/** Renders a text, preserving its line breaks. Inline code that starts with `/pve ` becomes a clickable command. */
export function RichText({ text }: { text: string }): VNode {
  return html`<div class="text">${splitAtCode(text).map(Span)}</div>`
}

/** Matches a certificate's SHA-256 fingerprint. Users compare these by eye, so we show them in two equal rows. */
const fingerprintPattern = /^(?:\w\w:){31}\w\w$/

function Span({ kind, value }: Piece): VNode | string {
  if (fingerprintPattern.test(value)) return html`<span class="fingerprint">${value}</span>`
  if (kind === 'text') return value
  if (kind === 'block') return html`<pre class="block">${value}</pre>`
  return value.startsWith('/pve ') ? html`<${Command} text=${value} />` : html`<code>${value}</code>`
}

/** Renders a command as a button that copies it into the input, or as plain code in a read-only chat. */
export function Command({ text, label = text }: { text: string; label?: string }): VNode {
  const { strings, suggest, isReadOnly } = usePage()
  if (isReadOnly) return html`<code>${label}</code>`
  return html`<button type="button" class="command" title=${strings.useThis} onClick=${() => suggest(text)}>${label}</button>`
}

/**
 * Renders an error's hint, making each of `commands` clickable. If `commands` is undefined, anything in backticks is
 * treated as a command. If there are no backticks either, the whole hint is one, unless it ends like a sentence.
 */
export function Hint({ text, commands }: { text: string; commands: readonly string[] | undefined }): VNode | null {
  if (text.trim() === '') return null
  const parts = commands ? splitAtCommands(text, commands) : splitAtCode(text)
  if (!commands && parts.every((part) => part.kind === 'text') && !/[.!?…]\s*$/.test(text)) {
    return html`<p class="hint"><${Command} text=${text.trim()} /></p>`
  }
  return html`<p class="hint">${parts.map(({ kind, value }) => (kind === 'text' ? splitAtCode(value).map(Span) : html`<${Command} text=${value} />`))}</p>`
}

/** Splits a text into plain text and the given commands, dropping any backticks around them. */
function splitAtCommands(text: string, commands: readonly string[]): Piece[] {
  if (commands.length === 0) return [{ kind: 'text', value: text }]
  const longestFirst = [...commands].sort((a, b) => b.length - a.length)
  const alternatives = longestFirst.map((command) => command.replace(/[.*+?^${}()|[\]\\]/g, '\\$&')).join('|')
  const parts = text.split(new RegExp(`\`?(${alternatives})\`?`))
  // `split` puts the captured commands at the odd indexes.
  return parts.map((value, index) => ({ kind: index % 2 ? 'code' : 'text', value }))
}
