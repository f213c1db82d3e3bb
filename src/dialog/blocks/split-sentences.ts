/**
 * Splits a multi-line chat message in natural language into separate requests, such as "what is down?" and "give web1
 * 8gb of ram", so that each gets its own reply.
 *
 * The requests don't need to run in order, because a change that is phrased in natural language is only proposed and
 * still needs a click. When in doubt, we don't split the message.
 */
import type { TypedLine } from '../../orders/events.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import { type ParsedLine, parseLine } from '../../syntax/parse-line.ts'
import { unwrapLine } from '../../syntax/pasted.ts'
import { maxBlockLines } from '../../syntax/pasted-block.ts'
import { maxLineLength } from '../../syntax/tokenize.ts'
import { findMeantCandidate, interpret } from '../resolver/interpret.ts'

/** Returns one line per row if every row is a request on its own. Otherwise returns the whole message as one line. */
export function splitSentences(message: TypedLine, catalogue: Catalogue): ParsedLine[] {
  const rows = listRows(message).map((row) => parseLine(row, catalogue))
  const areRequests = rows.length > 0 && rows.every((row, i) => isRequest(row, rows[i - 1]?.text ?? '', catalogue))
  return areRequests ? rows : [parseLine(message.text, catalogue)]
}

/** Returns the rows of the message, or an empty list if it has only one or too many. */
function listRows({ text, target }: TypedLine): string[] {
  // Discord turns line breaks into spaces, so there we also split after a question mark.
  const rowEnd = target.startsWith('discord:') ? /\n|(?<=\?)\s/ : /\n/
  if (text.length > maxLineLength || !rowEnd.test(text)) return []

  const rows = unwrapLine(text)
    .replace(/^chat\n/, '')
    .split(rowEnd)
    .map((row) => row.trim())
    .filter((row) => row !== '')
  return rows.length < 2 || rows.length > maxBlockLines ? [] : rows
}

/** Matches a row that continues the previous one, such as "but not before the backup" after "stop web1". */
const continuation =
  /^(?:but|if|unless|not|except|when|after|before|because|and|or|pero|si|no|salvo|cuando|porque|y|o)\s/i

/** Returns whether a row is a request on its own that can't change anything without a further click. */
function isRequest({ text: row, entry, error }: ParsedLine, rowBefore: string, catalogue: Catalogue): boolean {
  if (/\/pve\b/i.test(row) || (continuation.test(row) && !row.endsWith('?'))) return false

  // An exact command only qualifies if it is read-only. Anything else is interpreted as natural language.
  if (entry && entry.command.risk !== 'reads') return false
  if (entry && !error) return true

  const intendedEntry = findMeantCandidate(interpret(row, catalogue))?.entry
  if (!intendedEntry || intendedEntry.path === 'hello') return false
  // A remark such as "it is slow" below "restart web1" also resembles a read-only command, so require a question mark.
  return intendedEntry.command.risk !== 'reads' || row.endsWith('?') || rowBefore.endsWith('?')
}
