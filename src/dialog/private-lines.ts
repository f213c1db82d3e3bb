/** Decides whether a line that a user types in the web chat is as private as its answer. */
import { answersPrivately } from '../core/cards/audience.ts'
import { tryReadLine } from '../orders/read-order.ts'
import type { Catalogue, Entry } from '../syntax/catalogue.ts'
import { guessCommand } from './resolver/guess-line.ts'

/** Interpreting free text is slow, so we only do it for a text of about a sentence. */
const maxSentenceLength = 300

/** Returns the commands that a text stands for: one for each exact line, or the one that its sentence clearly means. */
export function listTypedCommands(text: string, catalogue: Catalogue): Entry[] {
  const exact = text.split('\n').flatMap((line) => tryReadLine(line, catalogue)?.entry ?? [])
  if (exact.length > 0 || text.length > maxSentenceLength) return exact

  const guess = guessCommand(text, catalogue)
  return guess ? [guess] : []
}

/**
 * Returns whether the text asks for something that a viewer may not read, or is a teacher's command. If it leads to a
 * change, the channel still sees the command on that change's card.
 */
export function isPrivateLine(text: string, catalogue: Catalogue): boolean {
  const commands = listTypedCommands(text, catalogue)
  return commands.some(({ command, path }) => path.startsWith('class ') || answersPrivately(command))
}
