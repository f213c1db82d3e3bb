/**
 * Helpers that Slack and Discord share for displaying a card, a chat message that we edit as things change. For
 * example, `vm start web1` has one card that goes from queued to running to done.
 *
 * Both platforms limit the length of a message and interpret markup in it. So these helpers shorten logs by whole
 * lines, and keep values such as MAC addresses from turning into emoji.
 */

import { isAnswer } from '../core/cards/card-keys.ts'
import { andMore } from '../core/cards/name-list.ts'
import type { Card } from '../core/cards/outbox.ts'
import { defineTexts, type Language } from '../core/language.ts'
import type { AttachedFile, Field, FormField, Message, Progress } from '../core/message.ts'
import { isShellLine } from '../core/shell.ts'
import { en } from '../text/en.ts'
import { es } from '../text/es.ts'
import { translate } from './texts.ts'

const progressBarLength = 20

/** A card as it is passed to a chat platform. */
export interface ShownCard extends Omit<Card, 'stage'> {
  /** The card's previous message, which could no longer be edited. */
  replaced?: { posted: string } | undefined
}

export interface PostAttempt {
  /** True if an earlier attempt may have posted the card, although we never got the response. */
  isRetry: boolean
  /** The platform's ID for the message that starts this card's thread. */
  threadRootId?: string | undefined
}

/** Returns the identity of the user who requested a job, or `undefined` once the job is no longer stored. */
export type FindRequester = (job: string) => Promise<string | undefined>

export interface CardStyle {
  /** The language for the few texts that the platform adapter adds to the card. */
  language: Language
  /** The label that marks cards from the simulated cluster. */
  simulated?: string
}

export type GetCardStyle = (card: Pick<ShownCard, 'target' | 'language' | 'student'>) => CardStyle

const strings = defineTexts({
  en: { earlier: (count: number) => `(${count} earlier lines)` },
  es: { earlier: (count: number) => `(${count} líneas anteriores)` },
})

/** Returns the last lines that fit into `maxLength` characters, after a note on how many were omitted. */
function takeNewestLines(lines: readonly string[], maxLength: number, language: Language): string {
  const fullText = lines.join('\n')
  if (fullText.length <= maxLength) return fullText

  const room = maxLength - strings[language].earlier(lines.length).length
  let firstIndex = lines.length
  for (let length = 0; firstIndex > 0; firstIndex--) {
    length += lines[firstIndex - 1]!.length + 1
    if (length > room) break
  }

  // Not even the last line fits. Return it anyway, and let the caller truncate it.
  if (firstIndex === lines.length) return lines.at(-1) ?? ''
  return [strings[language].earlier(firstIndex), ...lines.slice(firstIndex)].join('\n')
}

/** Returns the first whole lines that fit into `maxLength` characters, followed by a note on how many remain. */
export function firstLines(lines: readonly string[], maxLength: number, language: Language): string {
  const fullText = lines.join('\n')
  if (fullText.length <= maxLength) return fullText

  let room = maxLength - andMore(lines.length, language).length
  const count = lines.findIndex((line) => {
    room -= line.length + 1
    return room < 0
  })
  return [...lines.slice(0, count), andMore(lines.length - count, language)].join('\n')
}

/**
 * Returns the function that shortens this message's log. We normally keep the end, as for a task's log. For an export,
 * where an attached file has the full text, we keep the beginning.
 */
export function chooseLogExcerpt({ log = [], files = [] }: Message): typeof firstLines {
  const isExport = files.some(({ text }) => text === `${log.join('\n')}\n`)
  return isExport ? firstLines : takeNewestLines
}

export const readFileBytes = ({ text, base64 }: AttachedFile): Buffer =>
  base64 === undefined ? Buffer.from(text) : Buffer.from(base64, 'base64')

/**
 * Returns whether a field holds shell commands for the user to paste. These are never truncated, and are shown as code
 * so that the platform doesn't alter any characters.
 */
export const isShellField = ({ name, value }: Field): boolean =>
  name === en.common.byShell || name === es.common.byShell || isShellLine(value)

/**
 * Returns whether the text has something like `:ab:` or `:100:`, which both platforms render as an emoji. Ignores two
 * digits, as in `14:05:00`, because no emoji has such a name.
 */
export const hasEmojiCode = (text: string): boolean => /:(?!\d\d:)[\w+-]+:/.test(text)

/**
 * Wraps words such as MAC addresses, IPv6 addresses and task IDs in backticks, so that no part of them becomes an
 * emoji. Leaves URLs and existing inline code unchanged.
 */
export const protectFromEmoji = (text: string): string =>
  // Match inline code, a URL or a word, in that order, so that we skip over the first two as a whole.
  text.replace(/`[^`\n]+`|https?:\/\/\S+|[\w:](?:[\w:.@!=/+-]*[\w:])?/g, (word) =>
    hasEmojiCode(word) && !/^(?:`|https?:)/.test(word) ? `\`${word}\`` : word,
  )

/**
 * Returns the key for storing the response URL or token of a click on this card, which lets us edit the card's own
 * message. The card's plain key holds the URL or token of the event that the card responds to, and that may point to a
 * different message.
 */
export const clickOn = (card: string): string => `${card}~click`

/** Reduces a card to its title. Used for a replaced message that we can't or shouldn't delete. */
export const toStub = (card: ShownCard): ShownCard => ({
  ...card,
  message: { title: card.message.title, state: 'info' },
})

/**
 * Returns the platform user ID of whoever requested the card's job. Returns `undefined` if the card isn't a direct
 * response about a job, or if the requester is unknown or on another platform.
 */
export async function findWaitingPerson(
  card: ShownCard,
  platform: 'slack' | 'discord',
  findRequester: FindRequester | undefined,
): Promise<string | undefined> {
  const { job } = card.message
  return job !== undefined && isAnswer(card) ? userIdOn(platform, await findRequester?.(job)) : undefined
}

/** Strips the platform prefix, so `slack:C1` becomes `C1`. */
export const idOf = (target: string): string => target.slice(target.indexOf(':') + 1)

export const userIdOn = (platform: 'slack' | 'discord', identity: string | undefined): string | undefined =>
  identity?.startsWith(`${platform}:`) ? idOf(identity) : undefined

/** Turns the channels in Quorum's `wrong-channel` error into links. In any other message they stay plain text. */
export function linkChannels(escapedText: string, error: Message['error']): string {
  if (error?.code !== 'wrong-channel') return escapedText
  return escapedText.replace(/\b(?:slack:([CDG][A-Z0-9]+)|discord:(\d+))/g, '<#$1$2>')
}

/** Adds a note before the message's text, where it won't be truncated. */
export const withNote = (message: Message, note: string): Message => ({
  ...message,
  text: [note, message.text].filter(Boolean).join('\n'),
})

/** Adds a note that the card continues here because Quorum can no longer post in the original place. */
export function withMovedNote(card: ShownCard, getStyle: GetCardStyle): ShownCard {
  return { ...card, message: withNote(card.message, translate('movedHere', [getStyle(card).language])) }
}

/** Returns the choices for a form field: its own, `true` and `false` for a boolean, or none for free text. */
export const listOptions = ({ type, options }: FormField): readonly { value: string; label: string }[] =>
  options ?? (type === 'boolean' ? ['true', 'false'].map((value) => ({ value, label: value })) : [])

/**
 * Replaces a field's hint with its validation error, if it has one. We need this when redrawing a dialog, because a
 * dialog can only mark errors on fields that were just submitted.
 */
export function withFaultAsHint(field: FormField, faults: Readonly<Record<string, string>>): FormField {
  const fault = faults[field.name]
  return fault === undefined ? field : { ...field, hint: `⚠️ ${fault}` }
}

/** Formats progress like `████░░░░ 42 % · 3/6`. The bar is inline code, so its characters are equally wide. */
export function progressText({ percent = 0, step, of }: Progress): string {
  const shownPercent = Math.max(0, Math.min(100, Math.round(percent)))
  const filledCount = Math.round(shownPercent / (100 / progressBarLength))
  return `\`${'█'.repeat(filledCount)}${'░'.repeat(progressBarLength - filledCount)}\` ${shownPercent} % · ${step}/${of}`
}

/** Returns whether a URL uses HTTPS and contains no character that would end a link in Slack or Discord. */
export const isLinkable = (url: string | undefined): url is string =>
  /^https:\/\/[\w.~:/?#[\]&+,;=%-]{1,300}$/.test(url ?? '')
