/**
 * Posts the replies and refusals that the classroom code can give directly, without starting a student's lab (their
 * simulated cluster).
 */

import { answerCardKey, replyCardKey } from '../../core/cards/card-keys.ts'
import { CardStage } from '../../core/cards/outbox.ts'
import type { Language } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import { readLocaleForLine } from '../../dialog/resolver/guess-line.ts'
import { type NoticeArguments, type NoticeCode, refusal } from '../../features/course/classroom/notices.ts'
import type { Click, DispatchServices, Line } from '../../orders/events.ts'
import { readLocale } from '../../orders/read-order.ts'
import type { Entry } from '../../syntax/catalogue.ts'

/** Returns the first word of a command, such as `learn` or `doctor`. */
export const groupOf = (entry: Entry | undefined): string | undefined => entry?.path.split(' ')[0]

/** Replies to a typed message in the same channel, visible only to its author. */
export async function answerLine(
  line: Line,
  services: DispatchServices,
  buildMessage: (language: Language) => Message,
): Promise<void> {
  const { typed } = line
  const { language } = await readLocaleForLine(line, services)
  const card = { key: answerCardKey(typed, services), target: typed.target, onlyTo: typed.identity, language }
  await services.outbox.put({ ...card, message: buildMessage(language), stage: CardStage.waiting })
}

/** Replies privately to a typed message or a click with the refusal for `code`. */
export async function decline<Code extends NoticeCode>(
  event: Line | Click,
  services: DispatchServices,
  code: Code,
  ...values: NoticeArguments<Code>
): Promise<void> {
  if ('typed' in event) return answerLine(event, services, (language) => refusal(code, language, ...values))
  const { language } = await readLocale(event, services)
  const card = { key: replyCardKey(services.hash(event.event)), target: event.target, onlyTo: event.identity, language }
  await services.outbox.put({ ...card, message: refusal(code, language, ...values), stage: CardStage.waiting })
}
