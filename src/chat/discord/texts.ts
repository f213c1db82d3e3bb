import { splitTimestamps, type TimestampStyle, timestampsAsText } from '../../core/time.ts'
import { protectFromEmoji } from '../cards.ts'

const terminalColours = /(?![\n\t])\p{Cc}\[[\d;?]*[A-Za-z]/gu
/** Control characters, halves of broken characters, and marks that reverse the reading direction. */
const invisible = /(?![\n\t])[\p{Cc}\p{Cs}\u202a-\u202e\u2066-\u2069]/gu

const clean = (text: string): string => text.replace(/\r\n?/g, '\n').replace(terminalColours, '').replace(invisible, '')

/** A text for places where Discord reads no markdown. Times are written out. */
export const plain = (text: string): string => timestampsAsText(clean(text))

/** Cuts a text to at most `limit` UTF-16 units, never within a character. Discord counts characters, which are fewer. */
export function cut(text: string, limit: number): string {
  if (text.length <= limit) return text
  let kept = ''
  for (const character of text) {
    if (kept.length + character.length > limit - 1) break
    kept += character
  }
  return `${kept}…`
}

/** In addresses and between backticks Discord reads no markdown. */
const verbatim = /https?:\/\/[^\s<>()[\]*`|~\\]+|`[^`\n]+`/g
const marks = /[\\*_~`|<[\]]/g
const lineStarts = /^([^\S\n]*)([#>+-]|\d+(?=\.))/gm

const escapeMarks = (text: string): string =>
  text
    .replace(marks, '\\$&')
    .replace(lineStarts, (_, space: string, mark: string) =>
      /\d/.test(mark) ? `${space}${mark}\\` : `${space}\\${mark}`,
    )
    .replace(/@(?=everyone|here)/gi, '@\u200b')

/** Escapes markdown and mentions, except in addresses, where a backslash would become part of them, and between backticks. */
export function escapeText(text: string): string {
  let escaped = ''
  let from = 0
  for (const match of text.matchAll(verbatim)) {
    escaped += escapeMarks(text.slice(from, match.index)) + match[0]
    from = match.index + match[0].length
  }
  return escaped + escapeMarks(text.slice(from))
}

/** In Discord commands are typed without `/pve`, except for `/pve line:…` itself. */
export const withoutPve = (text: string): string => text.replace(/(^|[\s`«“"(])\/pve (?!line:)(?=[a-z])/g, '$1/')

/** Discord shows these in the reader's zone. None of its styles has both the day and seconds. */
const timeMarks: Record<TimestampStyle, (seconds: number) => string> = {
  time: (seconds) => `<t:${seconds}:t>`,
  minute: (seconds) => `<t:${seconds}:f>`,
  second: (seconds) => `<t:${seconds}:d> <t:${seconds}:T>`,
}

/** Escapes a text and cuts it to `limit` characters, backslashes and times included. */
export function escaped(text: string, limit: number): string {
  const parts = splitTimestamps(withoutPve(clean(text))).map((part) =>
    typeof part === 'string' ? protectFromEmoji(part) : part,
  )
  let kept = ''
  for (const [i, part] of parts.entries()) {
    // Before the last part one character stays free for the `…` of a cut.
    const room = limit - kept.length - (i < parts.length - 1 ? 1 : 0)
    // Escaped text is never shorter, so what lies beyond `room` cannot fit.
    const whole = typeof part === 'string' ? escapeText(part.slice(0, room + 1)) : timeMarks[part.style](part.seconds)
    if (whole.length > room) return kept + (typeof part === 'string' ? escapedCut(part, room) : '…')
    kept += whole
  }
  return kept
}

function escapedCut(text: string, limit: number): string {
  let kept = cut(text, limit)
  let whole = escapeText(kept)
  while (whole.length > limit && kept.length > 1) {
    kept = cut(kept, Math.max(1, kept.length - Math.ceil((whole.length - limit) / 2) - 1))
    whole = escapeText(kept)
  }
  return whole.length > limit ? '' : whole
}

const fence = '```'
/** Characters of a code block besides its text. */
export const codeOverhead = 2 * fence.length + 2

/** A code block, in which Discord reads neither markdown nor mentions. */
export const code = (text: string): string => `${fence}\n${text.replaceAll(fence, "'''")}\n${fence}`
