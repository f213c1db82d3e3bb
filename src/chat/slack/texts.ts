import { splitTimestamps, type TimestampPart, type TimestampStyle, timestampsAsText } from '../../core/time.ts'
import { hasEmojiCode, protectFromEmoji } from '../cards.ts'

const marks: Record<string, string> = { '&': '&amp;', '<': '&lt;', '>': '&gt;' }

/** Slack reads `<`, `>` and `&` as mentions, links and entities, unless they are escaped. */
export const escapeText = (text: string): string => text.replace(/[&<>]/g, (mark) => marks[mark]!)

export const unescapeText = (text: string): string =>
  text.replaceAll('&lt;', '<').replaceAll('&gt;', '>').replaceAll('&amp;', '&')

/** Removes control characters, and marks that reverse the reading direction of the text after them. */
const withoutControls = (text: string): string =>
  // biome-ignore lint/suspicious/noControlCharactersInRegex: these are removed.
  text.replace(/[\u0000-\u0008\u000B-\u001F\u007F\u200E\u200F\u202A-\u202E\u2066-\u2069]/g, '')

const segmenter = new Intl.Segmenter()

/**
 * Cuts a text for Slack's `plain_text` to at most `limit` UTF-16 units, between characters as people see them, with `…` at the
 * end. Times are written out.
 */
export const cut = (text: string, limit: number): string =>
  cutParts([timestampsAsText(withoutControls(text))], limit, (part) => part)

/** A text object of Slack, which must not be empty. */
export function plainText(text: string, limit: number): { type: 'plain_text'; text: string; emoji?: false } {
  const object = { type: 'plain_text' as const, text: cut(text, limit) || '–' }
  return hasEmojiCode(object.text) ? { ...object, emoji: false } : object
}

/** The same for `mrkdwn`: escaped, and Slack shows the times in the reader's zone. */
export const cutEscaped = (text: string, limit: number): string =>
  cutParts(
    splitTimestamps(withoutControls(text)).map((part) => (typeof part === 'string' ? protectFromEmoji(part) : part)),
    limit,
    escapeText,
  )

/** The same for code blocks of `mrkdwn`, in which times are written out. */
export const cutCode = (text: string, limit: number): string =>
  cutParts([timestampsAsText(withoutControls(text))], limit, escapeText)

function cutParts(parts: readonly (string | TimestampPart)[], limit: number, write: (part: string) => string): string {
  const whole = parts.map((part) => (typeof part === 'string' ? write(part) : dateMark(part))).join('')
  if (whole.length <= limit) return whole
  let kept = ''
  for (const next of charactersOf(parts, limit, write)) {
    if (kept.length + next.length > limit - 1) break
    kept += next
  }
  return `${kept}…`
}

/** The characters and times of a text, each as it is written in Slack. A text can be cut between any two of them. */
function* charactersOf(parts: readonly (string | TimestampPart)[], limit: number, write: (part: string) => string) {
  for (const part of parts) {
    if (typeof part !== 'string') yield dateMark(part)
    else for (const { segment } of segmenter.segment(part.slice(0, limit))) yield write(segment)
  }
}

/** docs.slack.dev/messaging/formatting-message-text#date-formatting; rich text has the same formats. */
export const dateFormats: Record<TimestampStyle, string> = {
  time: '{time}',
  minute: '{date_short_pretty} {time}',
  second: '{date_short_pretty} {time_secs}',
}

const dateMark = ({ seconds, style, text }: TimestampPart): string =>
  `<!date^${seconds}^${dateFormats[style]}|${escapeText(text)}>`

/**
 * Slack links a bare host name by putting `http://` before it, and then the label is what was typed. Any other label is a
 * title, or a pasted address that Slack has shortened.
 */
function typedLink(url: string, label: string): string {
  const linked = [`http://${label}`, `http://${label}/`]
  if (!label.includes('/')) linked.push(`https://${label}`, `https://${label}/`)
  return linked.some((address) => address.toLowerCase() === url.toLowerCase()) ? label : url
}

/** The text as the person typed it: Slack escapes it and turns addresses into `<http://…|…>`. */
export function readTyped(text: string): string {
  const unlinked = text
    .replace(/<#[A-Z0-9]+\|([^<>]+)>/g, '#$1')
    .replace(/<(?:mailto|tel):[^|<>]*\|([^<>]*)>/g, '$1')
    .replace(/<(https?:\/\/[^|<>]*)\|([^<>]*)>/g, (_, url: string, label: string) => typedLink(url, label))
    .replace(/<((?:https?:\/\/|mailto:)[^<>]*)>/g, '$1')
  return unescapeText(unlinked).trim()
}

/**
 * The command in a message that mentions the bot: the words after the mention. Undefined if the mention is inside of code, or
 * ends a sentence. `botUserId`: undefined while Slack has not said it; the first mention then counts.
 */
export function readMention(text: string, botUserId: string | undefined): string | undefined {
  const mention = splitAtMention(text, botUserId)
  if (!mention) return undefined

  const { before, command } = mention
  const isInCode = (before.match(/`/g)?.length ?? 0) % 2 === 1
  return isInCode || (command === '' && before.trim() !== '') ? undefined : command
}

/** The command in a direct message, which needs no mention. One at its end or after at most a greeting is left out. */
export function readDirectMessage(text: string, botUserId: string | undefined): string {
  const mention = splitAtMention(text, botUserId)
  if (!mention) return readTyped(text)
  if (mention.command === '') return readTyped(mention.before)

  const isAddress = /^[\p{L},!¡*_]*$/u.test(mention.before.trim())
  return isAddress ? mention.command : readTyped(text)
}

/** What people put between a name and their request: `@Quorum: …`, `*@Quorum*, …`, `@Quorum - …`. */
const afterAddress = /^[*_]?\s*(?:[:,;.!]+|[-–—](?=\s))?/

function splitAtMention(text: string, botUserId: string | undefined): { before: string; command: string } | undefined {
  const mentions = [...text.matchAll(/<@([A-Z0-9]+)(?:\|[^<>]*)?>/g)]
  const mention = mentions.find(([, user]) => botUserId === undefined || user === botUserId)
  if (!mention) return undefined

  const after = text.slice(mention.index + mention[0].length)
  return { before: text.slice(0, mention.index), command: readTyped(after.replace(afterAddress, '')) }
}
