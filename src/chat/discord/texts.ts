/**
 * Cleans, escapes and truncates text for Discord, so that text from users and guests can't add markdown or mentions or
 * exceed a length limit.
 */
import { splitTimestamps, type TimestampStyle, timestampsAsText } from '../../core/time.ts'
import { protectFromEmoji } from '../cards.ts'

const terminalColours = /(?![\n\t])\p{Cc}\[[\d;?]*[A-Za-z]/gu
/** Matches control characters, unpaired surrogates, and marks that change the text direction. */
const invisible = /(?![\n\t])[\p{Cc}\p{Cs}\u202a-\u202e\u2066-\u2069]/gu

const clean = (text: string): string => text.replace(/\r\n?/g, '\n').replace(terminalColours, '').replace(invisible, '')

/** Cleans text for places where Discord doesn't render markdown, and writes timestamps out as plain text. */
export const plain = (text: string): string => timestampsAsText(clean(text))

/**
 * Truncates text to `limit` UTF-16 code units, including the `…`, without splitting a character. Discord counts
 * characters, so this never exceeds its limit.
 */
export function cut(text: string, limit: number): string {
  if (text.length <= limit) return text
  let kept = ''
  for (const character of text) {
    if (kept.length + character.length > limit - 1) break
    kept += character
  }
  return `${kept}…`
}

/** Matches URLs and inline code, in which Discord doesn't interpret markdown. */
const verbatim = /https?:\/\/[^\s<>()[\]*`|~\\]+|`[^`\n]+`/g
const markdownCharacters = /[\\*_~`|<[\]]/g
/** Matches what begins a heading, quote or list at the start of a line: `#`, `>`, `+`, `-` or the `1` of `1.`. */
const lineStarts = /^([^\S\n]*)([#>+-]|\d+(?=\.))/gm

/**
 * Escapes markdown: `*a*` becomes `\*a\*`, and `1.` at the start of a line `1\.`. A zero-width space disarms
 * `@everyone` and `@here`.
 */
const escapeMarkdown = (text: string): string =>
  text
    .replace(markdownCharacters, '\\$&')
    .replace(lineStarts, (_, space: string, mark: string) =>
      /\d/.test(mark) ? `${space}${mark}\\` : `${space}\\${mark}`,
    )
    .replace(/@(?=everyone|here)/gi, '@\u200b')

/** Escapes markdown and mentions. Skips inline code and URLs, where a backslash would become part of the text. */
export function escapeText(text: string): string {
  let escaped = ''
  let from = 0
  for (const match of text.matchAll(verbatim)) {
    escaped += escapeMarkdown(text.slice(from, match.index)) + match[0]
    from = match.index + match[0].length
  }
  return escaped + escapeMarkdown(text.slice(from))
}

/** Turns `/pve vm start` into `/vm start`, as it is typed in Discord. Leaves `/pve line:…` unchanged. */
export const withoutPve = (text: string): string => text.replace(/(^|[\s`«“"(])\/pve (?!line:)(?=[a-z])/g, '$1/')

/** A time that is this close to the present needs no date. Discord shows the date when the reader points at it. */
const nearSeconds = 12 * 3600

const isNear = (seconds: number): boolean => Math.abs(Date.now() / 1000 - seconds) < nearSeconds

/** Discord's timestamp markup, shown in the reader's time zone. No single style has both the date and seconds. */
const timeMarks: Record<TimestampStyle, (seconds: number) => string> = {
  time: (seconds) => `<t:${seconds}:t>`,
  minute: (seconds) => `<t:${seconds}:${isNear(seconds) ? 't' : 'f'}>`,
  second: (seconds) => (isNear(seconds) ? `<t:${seconds}:T>` : `<t:${seconds}:d> <t:${seconds}:T>`),
}

/** Escapes text and truncates it to `limit` characters, counting the backslashes and timestamp markup. */
export function escaped(text: string, limit: number): string {
  const parts = splitTimestamps(withoutPve(clean(text))).map((part) =>
    typeof part === 'string' ? protectFromEmoji(part) : part,
  )
  let kept = ''
  for (const [i, part] of parts.entries()) {
    // Unless this is the last part, reserve one character for the `…` in case we have to truncate.
    const room = limit - kept.length - (i < parts.length - 1 ? 1 : 0)
    // Escaping never shortens text, so there is no need to escape what lies beyond `room`.
    const formatted =
      typeof part === 'string' ? escapeText(part.slice(0, room + 1)) : timeMarks[part.style](part.seconds)
    if (formatted.length > room) return kept + (typeof part === 'string' ? escapedCut(part, room) : '…')
    kept += formatted
  }
  return kept
}

/** Truncates text repeatedly until its escaped form fits into `limit`. Returns an empty string if it never does. */
function escapedCut(text: string, limit: number): string {
  let kept = cut(text, limit)
  let escapedText = escapeText(kept)
  while (escapedText.length > limit && kept.length > 1) {
    // Escaping at most doubles a character, so remove half of the excess, plus one for the `…`.
    kept = cut(kept, Math.max(1, kept.length - Math.ceil((escapedText.length - limit) / 2) - 1))
    escapedText = escapeText(kept)
  }
  return escapedText.length > limit ? '' : escapedText
}

const fence = '```'
/** How many characters a code block adds around its text. */
export const codeOverhead = 2 * fence.length + 2

/** Wraps text in a code block, in which Discord ignores markdown and mentions. */
export const code = (text: string): string => `${fence}\n${text.replaceAll(fence, "'''")}\n${fence}`
