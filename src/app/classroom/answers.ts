/**
 * Posts the replies and refusals that the classroom code can give directly, without starting a student's lab (their
 * simulated cluster).
 */

import { answerCardKey, replyCardKey } from '../../core/cards/card-keys.ts'
import { CardStage } from '../../core/cards/outbox.ts'
import type { Language } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import { guessCommand, readLocaleForLine } from '../../dialog/resolver/guess-line.ts'
import { type NoticeArguments, type NoticeCode, refusal } from '../../features/course/classroom/notices.ts'
import type { Click, DispatchServices, TypedLine } from '../../orders/events.ts'
import { readLocale } from '../../orders/read-order.ts'

/** Returns the first word of the command in `line`, in English, or an empty string if the line isn't a command. */
export const findCommandGroup = (line: string, { catalogue }: DispatchServices): string =>
  guessCommand(line, catalogue)?.path.split(' ')[0] ?? ''

/** Replies to a typed message in the same channel, visible only to its author. */
export async function answerLine(
  typed: TypedLine,
  services: DispatchServices,
  buildMessage: (language: Language) => Message,
): Promise<void> {
  const { language } = await readLocaleForLine(typed, services)
  const card = { key: answerCardKey(typed, services), target: typed.target, onlyTo: typed.identity, language }
  await services.outbox.put({ ...card, message: buildMessage(language), order: CardStage.waiting })
}

/** Replies privately to a typed message or a click with the refusal for `code`. */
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
