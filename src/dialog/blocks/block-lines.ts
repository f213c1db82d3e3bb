/**
 * Helpers for a chat message with several lines, such as a pasted "block" of commands. They turn each line into its own
 * event, which gets its own reply card, and reply to the parts of a block that aren't run.
 */
import { eventOfLine } from '../../core/cards/card-keys.ts'
import { quoteLine } from '../../core/cards/rest-of-block.ts'
import { defineTexts, interpolate } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import type { DispatchServices, Line, TypedLine } from '../../orders/events.ts'
import { shortTitle } from '../../orders/order-card.ts'
import type { ParsedLine } from '../../syntax/parse-line.ts'
import { postReply, toRequest, type UserRequest } from '../conversation/answers.ts'
import { readLocaleForLine } from '../resolver/guess-line.ts'

const texts = defineTexts({
  en: { notRun: 'Not run: {line}', skipped: 'Skipped as text between the commands' },
  es: { notRun: 'No se ejecutó: {line}', skipped: 'Texto omitido entre los comandos' },
})

/** Commands are ordered by timestamp, so lines from the same millisecond are spaced out by this fraction. */
export const timeStepMs = 1 / 1024

/** The result of checking a block. `answered` means that every line already has a reply and none should run. */
export type BlockVerdict = 'may-run' | 'answered'

/** Turns each line into a separate event, and so a separate reply card. The lines don't wait for each other. */
export function toSeparateLines(message: Omit<TypedLine, 'text'>, lines: readonly ParsedLine[]): Line[] {
  return lines.map((parsed, i) => ({
    typed: { ...message, text: parsed.text, event: eventOfLine(message.event, i) },
    parsed,
  }))
}

/** Like `toSeparateLines`, but each line waits for the lines before it, and carries the text of those after it. */
export function toLinesOfBlock(message: Omit<TypedLine, 'text'>, parsedLines: readonly ParsedLine[]): Line[] {
  const lines = toSeparateLines(message, parsedLines)
  for (const [i, { typed }] of lines.entries()) {
    typed.laterLines = parsedLines.slice(i + 1).map(({ text }) => text)
    if (i > 0) typed.follows = lines.slice(0, i).map((earlier) => earlier.typed.event)
  }
  return lines
}

/**
 * Marks a line as not run. The chat shows the card `shownCard` in place of this reply, because that explains the whole
 * block. The reply still records the line's outcome, for a redelivery and for the lines that follow it.
 */
export async function answerAsNotRun(
  request: UserRequest,
  { says, shownCard }: { says: string; shownCard: string },
  services: DispatchServices,
): Promise<void> {
  const line = quoteLine(request.line)
  const message: Message = {
    title: interpolate(texts[request.locale.language].notRun, { line }),
    state: 'refused',
    error: { code: 'line-dropped', says, hint: line },
    replacedBy: shownCard,
  }
  await postReply({ message, onlyTo: request.identity }, request, services)
}

/** Tells the author which text between the commands was ignored, on an extra card after those of the commands. */
export async function nameSkippedProse(
  lines: readonly Line[],
  skipped: readonly string[],
  services: DispatchServices,
): Promise<void> {
  const first = lines[0]!
  const locale = await readLocaleForLine(first, services)
  const quote = skipped.map((row) => shortTitle(row)).join('\n')
  const message: Message = { title: texts[locale.language].skipped, state: 'info', quote }

  const typed = { ...first.typed, event: eventOfLine(first.typed.event, lines.length) }
  const request = toRequest({ typed, parsed: first.parsed }, locale, services)
  await postReply({ message, onlyTo: typed.identity }, request, services)
}
