/**
 * Splits a message without commands into requests that are answered one by one, such as "what is down?" and "give web1
 * 8gb of ram". A change among them is only offered, so they need no order. In doubt the message stays whole.
 */
import type { TypedLine } from '../../orders/events.ts'
import { tryReadLine } from '../../orders/read-order.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import { readArguments } from '../../syntax/parse.ts'
import { unwrapLine } from '../../syntax/pasted.ts'
import { maxBlockLines } from '../../syntax/pasted-block.ts'
import { maxLineLength } from '../../syntax/tokenize.ts'
import { findMeantCandidate, interpret } from '../resolver/interpret.ts'

export function splitSentences({ text, target }: TypedLine, catalogue: Catalogue): string[] {
  // Discord turns line breaks into spaces, so there a question mark ends a row too.
  const rowEnd = target.startsWith('discord:') ? /\n|(?<=\?)\s/ : /\n/
  if (text.length > maxLineLength || !rowEnd.test(text)) return [text]

  const rows = unwrapLine(text)
    .replace(/^chat\n/, '')
    .split(rowEnd)
    .map((row) => row.trim())
    .filter((row) => row !== '')
  if (rows.length < 2 || rows.length > maxBlockLines) return [text]
  return rows.every((row, i) => isRequest(row, rows[i - 1] ?? '', catalogue)) ? rows : [text]
}

/** A row that begins like this belongs to the one before it, as in "stop web1" and "but not before the backup". */
const continuation =
  /^(?:but|if|unless|not|except|when|after|before|because|and|or|pero|si|no|salvo|cuando|porque|y|o)\s/i

/** Whether a row asks for something by itself, and cannot change anything without a further click. */
function isRequest(row: string, rowBefore: string, catalogue: Catalogue): boolean {
  if (/\/pve\b/i.test(row) || (continuation.test(row) && !row.endsWith('?'))) return false

  const read = tryReadLine(row, catalogue)
  if (read && read.entry.command.risk !== 'reads') return false
  if (read && readArguments(read.rest, read.entry.command).faults.length === 0) return true

  const meant = findMeantCandidate(interpret(row, catalogue))?.entry
  if (!meant || meant.path === 'hello') return false
  // A remark, such as "it is slow" below "restart web1", also resembles a command that reads.
  return meant.command.risk !== 'reads' || row.endsWith('?') || rowBefore.endsWith('?')
}
