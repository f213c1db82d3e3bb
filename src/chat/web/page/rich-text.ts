/**
 * Draws the little markup that Quorum's texts have: inline code and fenced blocks. Everything else stays plain text. A
 * suggested command becomes a button that puts it into the input line, so the person still decides to send it.
 */
import type { VNode } from 'preact'
import { html } from './html.ts'
import { usePage } from './page-context.ts'

interface Piece {
  kind: 'text' | 'code' | 'block'
  value: string
}

/** Splits a text at `code` and at fenced blocks. */
function splitAtCode(text: string): Piece[] {
  const matches = text.matchAll(/```(?:\w*\n)?([\s\S]*?)\n?```\n?|`([^`\n]+)`|[^`]+|`/g)
  return [...matches].map(([match, block, code]) => {
    if (block !== undefined) return { kind: 'block', value: block }
    return code === undefined ? { kind: 'text', value: match } : { kind: 'code', value: code }
  })
}

/** Plain text with its newlines; a command in backticks that begins with /pve can be clicked. */
export function RichText({ text }: { text: string }): VNode {
  return html`<div class="text">${splitAtCode(text).map(Span)}</div>`
}

/** The SHA-256 of a certificate. People compare it by eye, so it is set in two equal rows. */
const fingerprint = /^(?:\w\w:){31}\w\w$/

function Span({ kind, value }: Piece): VNode | string {
  if (fingerprint.test(value)) return html`<span class="fingerprint">${value}</span>`
  if (kind === 'text') return value
  if (kind === 'block') return html`<pre class="block">${value}</pre>`
  return value.startsWith('/pve ') ? html`<${Command} text=${value} />` : html`<code>${value}</code>`
}

/** A command that goes into the input line when clicked. */
export function Command({ text, label = text }: { text: string; label?: string }): VNode {
  const { strings, suggest, isReadOnly } = usePage()
  if (isReadOnly) return html`<code>${label}</code>`
  return html`<button type="button" class="command" title=${strings.useThis} onClick=${() => suggest(text)}>${label}</button>`
}

/**
 * The next step after a failure, in which `commands` can be clicked. Where nobody says which they are: what stands in
 * backticks, else all of it unless it is a sentence, which nobody would want to send.
 */
export function Hint({ text, commands }: { text: string; commands: readonly string[] | undefined }): VNode | null {
  if (text.trim() === '') return null
  const parts = commands ? splitAtCommands(text, commands) : splitAtCode(text)
  if (!commands && parts.every((part) => part.kind === 'text') && !/[.!?…]\s*$/.test(text)) {
    return html`<p class="hint"><${Command} text=${text.trim()} /></p>`
  }
  return html`<p class="hint">${parts.map(({ kind, value }) => (kind === 'text' ? splitAtCode(value).map(Span) : html`<${Command} text=${value} />`))}</p>`
}

/** Splits a text at the commands, with or without backticks around them. */
function splitAtCommands(text: string, commands: readonly string[]): Piece[] {
  if (commands.length === 0) return [{ kind: 'text', value: text }]
  const longestFirst = [...commands].sort((a, b) => b.length - a.length)
  const alternatives = longestFirst.map((command) => command.replace(/[.*+?^${}()|[\]\\]/g, '\\$&')).join('|')
  const parts = text.split(new RegExp(`\`?(${alternatives})\`?`))
  return parts.map((value, index) => ({ kind: index % 2 ? 'code' : 'text', value }))
}
