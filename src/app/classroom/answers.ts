/** Answers and refusals that the class gives by itself, without starting a student's lab. */

import { answerCardKey, replyCardKey } from '../../core/cards/card-keys.ts'
import { CardStage } from '../../core/cards/outbox.ts'
import type { Language } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import { guessCommand, readLocaleForLine } from '../../dialog/resolver/guess-line.ts'
import { type NoticeArguments, type NoticeCode, refusal } from '../../features/course/classroom/notices.ts'
import type { Click, DispatchServices, TypedLine } from '../../orders/events.ts'
import { readLocale } from '../../orders/read-order.ts'

/** The first word of the command that a line orders, in English. Empty if it orders none. */
export const findCommandGroup = (line: string, { catalogue }: DispatchServices): string =>
  guessCommand(line, catalogue)?.path.split(' ')[0] ?? ''

/** Answers a line where it was typed, to its author alone. */
export async function answerLine(
  typed: TypedLine,
  services: DispatchServices,
  write: (language: Language) => Message,
): Promise<void> {
  const { language } = await readLocaleForLine(typed, services)
  const card = { key: answerCardKey(typed, services), target: typed.target, onlyTo: typed.identity, language }
  await services.outbox.put({ ...card, message: write(language), order: CardStage.waiting })
}

export async function decline<Code extends NoticeCode>(
  event: TypedLine | Click,
  services: DispatchServices,
  code: Code,
  ...values: NoticeArguments<Code>
): Promise<void> {
  if ('text' in event) return answerLine(event, services, (language) => refusal(code, language, ...values))
  const { language } = await readLocale(event, services)
  const card = { key: replyCardKey(services.hash(event.event)), target: event.target, onlyTo: event.identity, language }
  await services.outbox.put({ ...card, message: refusal(code, language, ...values), order: CardStage.waiting })
}
