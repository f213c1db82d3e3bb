/**
 * Formats the latest messages of a student's chat for the teacher's `class chat` command. The result is plain text
 * without buttons, and is short enough for a single message on every chat platform.
 */

import type { Locale } from '../../../core/language.ts'
import { iconOf, type ListedMessage } from '../../../core/message.ts'
import { formatTime, timestampsAsText } from '../../../core/time.ts'
import { shortTitle } from '../../../orders/order-card.ts'

/** Stays below the limits of Discord (4,000 characters per message) and Slack (3,000 per block). */
const maxLength = 2800
const maxMessages = 20

export function summarizeChat(messages: readonly ListedMessage[], studentName: string, reader: Locale): string {
  const inPostedOrder = [...messages].sort((a, b) => a.at.localeCompare(b.at))
  const entries = inPostedOrder.slice(-maxMessages).map((listed) => describeMessage(listed, studentName, reader))

  while (entries.join('\n').length > maxLength) entries.shift()
  return entries.join('\n')
}

function describeMessage({ author, at, message }: ListedMessage, studentName: string, reader: Locale): string {
  const title = shorten(message.title)
  if (author !== 'quorum') return `${formatTime(Date.parse(at), reader)} ${studentName}: ${title}`

  const heading = `${iconOf(message)} ${title}`
  const body = message.error?.says ?? message.quote ?? message.text
  return body ? `${heading}\n    ${shorten(body)}` : heading
}

const shorten = (text: string): string => shortTitle(timestampsAsText(text)).replaceAll('`', "'")
