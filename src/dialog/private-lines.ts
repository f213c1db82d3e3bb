/** Decides whether a line that a user types in the web chat is as private as its answer. */
import { answersPrivately } from '../core/cards/audience.ts'
import type { Catalogue, Entry } from '../syntax/catalogue.ts'
import { parseLine } from '../syntax/parse-line.ts'
import { guessCommand } from './resolver/guess-line.ts'

/** Interpreting free text is slow, so we only do it for a text of about a sentence. */
const maxSentenceLength = 300

/** Returns the commands that a text stands for: one for each exact line, or the one that its sentence clearly means. */
export function listTypedCommands(text: string, catalogue: Catalogue): Entry[] {
  const rows = text.split('\n').map((row) => parseLine(row, catalogue))
  const exact = rows.flatMap(({ entry }) => entry ?? [])
  if (exact.length > 0 || text.length > maxSentenceLength) return exact

  const wholeText = rows.find((row) => row.text === text) ?? parseLine(text, catalogue)
  const guess = guessCommand(wholeText, catalogue)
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
