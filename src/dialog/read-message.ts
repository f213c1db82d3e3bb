/**
 * Decides what a user has typed. This is the only place that parses a message from the inbox, and all later code gets
 * the resulting `Line`.
 *
 * - A block, such as `/pve vm stop web1 /pve vm start web2`, is run line by line in line-order.ts.
 * - An answer to a question, such as "yes", goes to typed-answer.ts.
 * - A sentence, such as "why is web down", goes to typed-sentence.ts.
 * - A command, such as `vm stop web1`, becomes an order in dispatch.ts.
 *
 * This takes two steps. `readMessage` only needs the text, and runs as soon as the message arrives. `classifyLine` runs
 * when the lines before this one have been handled, because one of them may ask the question that this one answers.
 */
import type { ClassifiedLine, DispatchServices, Line, TypedLine } from '../orders/events.ts'
import type { Catalogue } from '../syntax/catalogue.ts'
import { type ParsedLine, parseLine } from '../syntax/parse-line.ts'
import { maxBlockLines, splitBlock } from '../syntax/pasted-block.ts'
import { splitSentences } from './blocks/split-sentences.ts'
import { findTypedAnswer } from './conversation/open-question.ts'
import { mayBeSentence } from './resolver/resolve-line.ts'

export interface ReadMessage {
  /**
   * - `block`: several pasted commands, which are checked together and run in order.
   * - `long-block`: more commands than a block may have.
   * - `separate-lines`: one line, or several requests that don't depend on each other.
   */
  kind: 'block' | 'long-block' | 'separate-lines'
  lines: ParsedLine[]
  /** The prose between and after the commands, which is ignored. */
  skipped: string[]
}

/** Splits a message into its lines, and parses each of them. */
export function readMessage(message: TypedLine, catalogue: Catalogue): ReadMessage {
  // Only the web chat lets users leave out `/pve`, so only there can a bare row start another command.
  const hasOptionalPrefix = message.target.startsWith('web:')
  const { lines: texts, skipped } = splitBlock(message.text, catalogue, { hasOptionalPrefix })
  if (texts.length === 1) return { kind: 'separate-lines', lines: splitSentences(message, catalogue), skipped }

  const lines = texts.map((text) => parseLine(text, catalogue))
  if (lines.length > maxBlockLines) return { kind: 'long-block', lines, skipped }

  const hasCommand = lines.some(({ entry }) => entry !== undefined)
  return { kind: hasCommand ? 'block' : 'separate-lines', lines, skipped }
}

/** Decides whether a line answers an open question, is a sentence or is a command. */
export async function classifyLine(line: Line, services: DispatchServices): Promise<ClassifiedLine> {
  const { typed, parsed } = line
  const answer = await findTypedAnswer(line, services)
  if (answer) return answer

  // An unknown command or surplus words are what a sentence looks like to the parser.
  if (parsed.error && mayBeSentence(parsed.error)) return { kind: 'sentence', typed, parsed, refusal: parsed.error }
  return { kind: 'command', typed, parsed }
}
