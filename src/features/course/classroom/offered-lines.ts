/**
 * Finds out which commands a student has copied from Quorum's cards (chat messages) instead of knowing them.
 *
 * Cards suggest next steps, such as `/pve vm start web1` under a stopped VM. In a graded challenge that could give the
 * solution away, so such a command counts as a hint. It does not count if the card answers a command that the student
 * thought of, since finding the right question is part of the task.
 */
import type { Card } from '../../../core/cards/outbox.ts'
import { UserError } from '../../../core/errors.ts'
import { type Message, offerCode } from '../../../core/message.ts'
import { tryReadLine } from '../../../orders/read-order.ts'
import type { Catalogue } from '../../../syntax/catalogue.ts'
import { assignArguments } from '../../../syntax/parse.ts'

const commandInText = /`\/pve ([^`\n]+)`/g

/** The commands that cards have given to a student: those of the buttons that were pressed, and those in their texts. */
export class OfferedLines {
  readonly #catalogue: Catalogue
  readonly #offered = new Set<string>()
  /** The answers to lines that the student thought of. What these suggest, the student has found. */
  readonly #earnedCards = new Set<string>()

  constructor(catalogue: Catalogue) {
    this.#catalogue = catalogue
  }

  addTypedLine(line: string, answerCard: string): void {
    const isAboutCourse = tryReadLine(line, this.#catalogue)?.entry.path.startsWith('learn ')
    if (!isAboutCourse && !this.has(line)) this.#earnedCards.add(answerCard)
  }

  addTexts({ key, thread = key, message }: Card): void {
    if (this.#earnedCards.has(key) || this.#earnedCards.has(thread) || echoesStudentInput(message)) return

    const { text = '', fields = [], table, error } = message
    const texts = [text, ...fields.map(({ value }) => value), ...(table?.rows.flat() ?? []), error?.hint ?? '']
    const lines = [...texts.join('\n').matchAll(commandInText)].map(([, line]) => line!)
    for (const line of [...lines, ...(error?.commands ?? [])]) this.#offered.add(normalizeLine(line, this.#catalogue))
  }

  /** A button that is only shown gives nothing away, because most cards of a guest have one for each of its verbs. */
  addPressedButton(message: Message, line: string): void {
    if (!echoesStudentInput(message)) this.#offered.add(normalizeLine(line, this.#catalogue))
  }

  has = (line: string): boolean => this.#offered.has(normalizeLine(line, this.#catalogue))
}

/** Gives the same text for a line in either language, and with its arguments in any order. */
export function normalizeLine(line: string, catalogue: Catalogue): string {
  const parsed = tryReadLine(line, catalogue)
  if (!parsed) return line

  try {
    const { values } = assignArguments(parsed.rest, parsed.entry.command)
    const pairs = Object.entries(values).map(([name, value]) => `${name}:${value}`)
    return [parsed.entry.path, ...pairs.sort()].join(' ').toLowerCase()
  } catch (error) {
    if (error instanceof UserError) return line
    throw error
  }
}

/** The answer to a sentence or a typing error offers only what the student has asked for. */
function echoesStudentInput({ error }: Message): boolean {
  return error !== undefined && (error.code === offerCode || error.code.startsWith('unknown-'))
}
