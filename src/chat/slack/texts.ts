/**
 * Converts text to and from Slack's format. Outgoing text is escaped and truncated to Slack's length limits. For
 * incoming messages, we undo Slack's formatting and extract the command.
 */
import { splitTimestamps, type TimestampPart, type TimestampStyle, timestampsAsText } from '../../core/time.ts'
import { hasEmojiCode, protectFromEmoji } from '../cards.ts'

const htmlEntities: Record<string, string> = { '&': '&amp;', '<': '&lt;', '>': '&gt;' }

/** Escapes `<`, `>` and `&`, which Slack would otherwise interpret as mentions, links and entities. */
export const escapeText = (text: string): string => text.replace(/[&<>]/g, (character) => htmlEntities[character]!)

export const unescapeText = (text: string): string =>
  text.replaceAll('&lt;', '<').replaceAll('&gt;', '>').replaceAll('&amp;', '&')

/** Removes control characters other than tab and newline, and the Unicode marks that change the text direction. */
const withoutControls = (text: string): string =>
  // biome-ignore lint/suspicious/noControlCharactersInRegex: these are removed.
  text.replace(/[\u0000-\u0008\u000B-\u001F\u007F\u200E\u200F\u202A-\u202E\u2066-\u2069]/g, '')

const segmenter = new Intl.Segmenter()

/**
 * Prepares text for a `plain_text` field. Converts timestamps to text, and truncates the result to at most `limit`
 * UTF-16 code units, including a trailing `…`. It doesn't split a grapheme, such as a compound emoji.
 */
export const cut = (text: string, limit: number): string =>
  cutParts([timestampsAsText(withoutControls(text))], limit, (part) => part)

/** Builds a `plain_text` object. Slack doesn't allow empty text, so an empty string becomes a dash. */
export function plainText(text: string, limit: number): { type: 'plain_text'; text: string; emoji?: false } {
  const object = { type: 'plain_text' as const, text: cut(text, limit) || '–' }
  // Keep Slack from turning part of a value, such as `:ab:` in a MAC address, into an emoji.
  return hasEmojiCode(object.text) ? { ...object, emoji: false } : object
}

/** Like `cut`, but for `mrkdwn`. Escapes the text, and has Slack show timestamps in the reader's time zone. */
export const cutEscaped = (text: string, limit: number): string =>
  cutParts(
    splitTimestamps(withoutControls(text)).map((part) => (typeof part === 'string' ? protectFromEmoji(part) : part)),
    limit,
    escapeText,
  )

/** Like `cut`, but for a `mrkdwn` code block. Escapes the text and converts timestamps to plain text. */
export const cutCode = (text: string, limit: number): string =>
  cutParts([timestampsAsText(withoutControls(text))], limit, escapeText)

/** Encodes and joins the parts, then truncates the result without splitting an escape sequence or a timestamp. */
function cutParts(parts: readonly (string | TimestampPart)[], limit: number, encode: (part: string) => string): string {
  const fullText = parts.map((part) => (typeof part === 'string' ? encode(part) : toDateMarkup(part))).join('')
  if (fullText.length <= limit) return fullText
  let kept = ''
  for (const piece of charactersOf(parts, limit, encode)) {
    if (kept.length + piece.length > limit - 1) break
    kept += piece
  }
  return `${kept}…`
}

/** Yields each grapheme and timestamp, encoded for Slack. It is safe to truncate between any two of them. */
function* charactersOf(parts: readonly (string | TimestampPart)[], limit: number, encode: (part: string) => string) {
  for (const part of parts) {
    if (typeof part !== 'string') yield toDateMarkup(part)
    else for (const { segment } of segmenter.segment(part.slice(0, limit))) yield encode(segment)
  }
}

/**
 * Slack's date format for each timestamp style, in both `mrkdwn` and rich text. See
 * docs.slack.dev/messaging/formatting-message-text#date-formatting.
 */
export const dateFormats: Record<TimestampStyle, string> = {
  time: '{time}',
  minute: '{date_short_pretty} {time}',
  second: '{date_short_pretty} {time_secs}',
}

const toDateMarkup = ({ seconds, style, text }: TimestampPart): string =>
  `<!date^${seconds}^${dateFormats[style]}|${escapeText(text)}>`

/**
 * Returns what the user originally entered for a Slack link `<url|label>`.
 *
 * Slack turns a bare host name into a link by prepending `http://`, and in that case we return the label. Any other
 * label is a title or a shortened form of a pasted URL, so we return the URL.
 */
function restoreTypedLink(url: string, label: string): string {
  const autoLinkedUrls = [`http://${label}`, `http://${label}/`]
  if (!label.includes('/')) autoLinkedUrls.push(`https://${label}`, `https://${label}/`)
  return autoLinkedUrls.some((address) => address.toLowerCase() === url.toLowerCase()) ? label : url
}

/** Restores the text that the user typed, by undoing Slack's escaping and link markup such as `<http://…|…>`. */
export function readTyped(text: string): string {
  const unlinked = text
    // In order: `<#C1|ops>` becomes `#ops`, an email or phone link becomes its label, and a web link becomes what was
    // typed.
    .replace(/<#[A-Z0-9]+\|([^<>]+)>/g, '#$1')
    .replace(/<(?:mailto|tel):[^|<>]*\|([^<>]*)>/g, '$1')
    .replace(/<(https?:\/\/[^|<>]*)\|([^<>]*)>/g, (_, url: string, label: string) => restoreTypedLink(url, label))
    .replace(/<((?:https?:\/\/|mailto:)[^<>]*)>/g, '$1')
  return unescapeText(unlinked).trim()
}

/**
 * Returns the command in a message that mentions the bot, which is the text after the mention. Returns `undefined` if
 * there is no mention, if it is inside backticks, or if it only ends a sentence, as in "Thanks @Quorum".
 *
 * @param botUserId `undefined` until Slack has reported it, in which case the first mention is used.
 */
export function readMention(text: string, botUserId: string | undefined): string | undefined {
  const mention = splitAtMention(text, botUserId)
  if (!mention) return undefined

  const { before, command } = mention
  const isInCode = (before.match(/`/g)?.length ?? 0) % 2 === 1
  return isInCode || (command === '' && before.trim() !== '') ? undefined : command
}

/**
 * Returns the command in a direct message, which doesn't need to mention the bot. A mention is stripped if it ends the
 * message, or if at most one word comes before it, as in "Hi @Quorum status".
 */
export function readDirectMessage(text: string, botUserId: string | undefined): string {
  const mention = splitAtMention(text, botUserId)
  if (!mention) return readTyped(text)
  if (mention.command === '') return readTyped(mention.before)

  const isGreetingOrEmpty = /^[\p{L},!¡*_]*$/u.test(mention.before.trim())
  return isGreetingOrEmpty ? mention.command : readTyped(text)
}

/** Matches the punctuation between a mention and the command, as in `@Quorum: …`, `*@Quorum*, …` or `@Quorum - …`. */
const punctuationAfterMention = /^[*_]?\s*(?:[:,;.!]+|[-–—](?=\s))?/

function splitAtMention(text: string, botUserId: string | undefined): { before: string; command: string } | undefined {
  const mentions = [...text.matchAll(/<@([A-Z0-9]+)(?:\|[^<>]*)?>/g)]
  const mention = mentions.find(([, user]) => botUserId === undefined || user === botUserId)
  if (!mention) return undefined

  const after = text.slice(mention.index + mention[0].length)
  return { before: text.slice(0, mention.index), command: readTyped(after.replace(punctuationAfterMention, '')) }
}
