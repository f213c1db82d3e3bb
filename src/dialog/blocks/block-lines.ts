/** Turns the texts of a message into its lines, and answers those parts of a pasted block that do not run. */
import { answerCardKey, eventOfLine } from '../../core/cards/card-keys.ts'
import { quoteLine } from '../../core/cards/rest-of-block.ts'
import { defineTexts, interpolate, type Locale } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import { redact } from '../../core/redact.ts'
import type { DispatchServices, TypedLine } from '../../orders/events.ts'
import { shortTitle } from '../../orders/order-card.ts'
import { putAnswer, type UserRequest } from '../conversation/answers.ts'
import { readLocaleForLine } from '../resolver/guess-line.ts'

const texts = defineTexts({
  en: { notRun: 'Not run: {line}', skipped: 'Skipped as text between the commands' },
  es: { notRun: 'No se ejecutó: {line}', skipped: 'Texto omitido entre los comandos' },
})

/** Lines are ordered by their time, so those of the same millisecond get fractions of it. */
export const timeStepMs = 1 / 1024

/** `answered`: every line of the block has its card, and none runs. */
export type BlockVerdict = 'may-run' | 'answered'

/** Gives each text an event of its own, and with that a card. The lines do not wait for each other. */
export const toSeparateLines = (message: Omit<TypedLine, 'text'>, lineTexts: readonly string[]): TypedLine[] =>
  lineTexts.map((text, i) => ({ ...message, text, event: eventOfLine(message.event, i) }))

/** Like `toSeparateLines`, but each line waits for those before it. */
export function toLinesOfBlock(message: Omit<TypedLine, 'text'>, lineTexts: readonly string[]): TypedLine[] {
  const lines = toSeparateLines(message, lineTexts)
  return lines.map((separate, i) => {
    const line: TypedLine = { ...separate, laterLines: lineTexts.slice(i + 1).map((text) => redact(text)) }
    if (i > 0) line.follows = lines.slice(0, i).map(({ event }) => event)
    return line
  })
}

export function toRequest(line: TypedLine, locale: Locale, services: DispatchServices): UserRequest {
  const { identity, target, thread, text } = line
  return { identity, target, thread, card: answerCardKey(line, services), line: text, locale }
}

/** Answers a line for programs only, because the card `shownCard` tells people why the whole block does not run. */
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
  await putAnswer({ message, onlyTo: request.identity }, request, services)
}

/** Tells the author which prose was skipped, on a card after those of the lines. */
export async function nameSkippedProse(
  lines: readonly TypedLine[],
  skipped: readonly string[],
  services: DispatchServices,
): Promise<void> {
  const first = lines[0]!
  const locale = await readLocaleForLine(first, services)
  const quote = skipped.map((row) => shortTitle(redact(row))).join('\n')
  const message: Message = { title: texts[locale.language].skipped, state: 'info', quote }

  const request = toRequest({ ...first, event: eventOfLine(first.event, lines.length) }, locale, services)
  await putAnswer({ message, onlyTo: first.identity }, request, services)
}
