/**
 * What Slack and Discord share in showing a card. For example, `vm start web1` has one card that goes from queued
 * through running to done.
 *
 * Both platforms limit the length of a message and read markup in its text. The helpers here shorten logs by whole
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

/** A card as the chat platforms get it. */
export interface ShownCard extends Omit<Card, 'order'> {
  /** An earlier message of the card, which could not be edited any more. */
  replaced?: { posted: string } | undefined
}

export interface PostAttempt {
  /** An earlier attempt may have posted the card, although its response was lost. */
  isRetry: boolean
  /** The place of the card that heads this card's thread. */
  rootPosted?: string | undefined
}

/** Finds the identity of the person who ordered a job, as long as the job is stored. */
export type FindRequester = (job: string) => Promise<string | undefined>

export interface CardStyle {
  /** The language of the few words that the platform adds. */
  language: Language
  /** The word that marks cards of the simulated cluster. */
  simulated?: string
}

export type GetCardStyle = (card: Pick<ShownCard, 'target' | 'language' | 'student'>) => CardStyle

const strings = defineTexts({
  en: { earlier: (count: number) => `(${count} earlier lines)` },
  es: { earlier: (count: number) => `(${count} líneas anteriores)` },
})

/** The last lines that fit into `maxLength` characters, and how many came before them. */
function takeNewestLines(lines: readonly string[], maxLength: number, language: Language): string {
  const fullText = lines.join('\n')
  if (fullText.length <= maxLength) return fullText

  const room = maxLength - strings[language].earlier(lines.length).length
  let firstIndex = lines.length
  for (let length = 0; firstIndex > 0; firstIndex--) {
    length += lines[firstIndex - 1]!.length + 1
    if (length > room) break
  }

  // A last line that is too long by itself is cut by the caller.
  if (firstIndex === lines.length) return lines.at(-1) ?? ''
  return [strings[language].earlier(firstIndex), ...lines.slice(firstIndex)].join('\n')
}

/** The first whole lines that fit into `maxLength` characters, and how many follow. */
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

/** Which lines a card shows of a long log: the end of a task's log, but the beginning of an export, whose file has the rest. */
export function chooseLogExcerpt({ log = [], files = [] }: Message): typeof firstLines {
  const isExport = files.some(({ text }) => text === `${log.join('\n')}\n`)
  return isExport ? firstLines : takeNewestLines
}

export const readFileBytes = ({ text, base64 }: AttachedFile): Buffer =>
  base64 === undefined ? Buffer.from(text) : Buffer.from(base64, 'base64')

/** Lines to paste are shown as code, where a chat changes no character, and never in part. */
export const isShellField = ({ name, value }: Field): boolean =>
  name === en.common.byShell || name === es.common.byShell || isShellLine(value)

/** Both chats draw `:ab:` and `:100:` as emoji. No emoji is named like the minutes of a time. */
export const hasEmojiCode = (text: string): boolean => /:(?!\d\d:)[\w+-]+:/.test(text)

/** Shows words such as MAC addresses, IPv6 addresses and task ids as code, where no part becomes an emoji. */
export const protectFromEmoji = (text: string): string =>
  text.replace(/`[^`\n]+`|https?:\/\/\S+|[\w:](?:[\w:.@!=/+-]*[\w:])?/g, (word) =>
    hasEmojiCode(word) && !/^(?:`|https?:)/.test(word) ? `\`${word}\`` : word,
  )

/**
 * The key under which a chat keeps the URL or token of a click on this card, which can change the card's own message.
 * The one under the card's key belongs to the event that the card answers, and may point to another message.
 */
export const clickOn = (card: string): string => `${card}~click`

/** What is left of a replaced card whose message has to stay. */
export const toStub = (card: ShownCard): ShownCard => ({
  ...card,
  message: { title: card.message.title, state: 'info' },
})

/** The id on this platform of the person who waits for the card of a job, if they have ordered it there. */
export async function findWaitingPerson(
  card: ShownCard,
  platform: 'slack' | 'discord',
  findRequester: FindRequester | undefined,
): Promise<string | undefined> {
  const { job } = card.message
  return job !== undefined && isAnswer(card) ? userIdOn(platform, await findRequester?.(job)) : undefined
}

/** `C1` for `slack:C1`. */
export const idOf = (target: string): string => target.slice(target.indexOf(':') + 1)

export const userIdOn = (platform: 'slack' | 'discord', identity: string | undefined): string | undefined =>
  identity?.startsWith(`${platform}:`) ? idOf(identity) : undefined

/** Makes links of the channels that Quorum itself names in a refusal. In any other text they stay text. */
export function linkChannels(escapedText: string, error: Message['error']): string {
  if (error?.code !== 'wrong-channel') return escapedText
  return escapedText.replace(/\b(?:slack:([CDG][A-Z0-9]+)|discord:(\d+))/g, '<#$1$2>')
}

/** Puts a sentence before the text of a message, where it is never cut off. */
export const withNote = (message: Message, note: string): Message => ({
  ...message,
  text: [note, message.text].filter(Boolean).join('\n'),
})

export function withMovedNote(card: ShownCard, getStyle: GetCardStyle): ShownCard {
  return { ...card, message: withNote(card.message, translate('movedHere', [getStyle(card).language])) }
}

export const listOptions = ({ type, options }: FormField): readonly { value: string; label: string }[] =>
  options ?? (type === 'boolean' ? ['true', 'false'].map((value) => ({ value, label: value })) : [])

/** A dialog can mark only a field that was just sent. In one that is drawn again, the fault takes the place of the hint. */
export function withFaultAsHint(field: FormField, faults: Readonly<Record<string, string>>): FormField {
  const fault = faults[field.name]
  return fault === undefined ? field : { ...field, hint: `⚠️ ${fault}` }
}

/** `████░░░░ 42 % · 3/6`, its bar as code so that all characters are equally wide. */
export function progressText({ percent = 0, step, of }: Progress): string {
  const shownPercent = Math.max(0, Math.min(100, Math.round(percent)))
  const filledCount = Math.round(shownPercent / (100 / progressBarLength))
  return `\`${'█'.repeat(filledCount)}${'░'.repeat(progressBarLength - filledCount)}\` ${shownPercent} % · ${step}/${of}`
}

/** Whether the URL of a field is https and has no character that ends a link in Slack or Discord. */
export const isLinkable = (url: string | undefined): url is string =>
  /^https:\/\/[\w.~:/?#[\]&+,;=%-]{1,300}$/.test(url ?? '')
