/** Handles a typed "yes", "no" or name as if the user had clicked the corresponding button on the question. */
import { UserError } from '../core/errors.ts'
import { interpolate, type Locale } from '../core/language.ts'
import type { Message } from '../core/message.ts'
import type { DispatchServices, TypedAnswer } from '../orders/events.ts'
import { parseLine } from '../syntax/parse-line.ts'
import { findClickHandler } from './clicks.ts'
import { postReply, replyWithError, toRequest, type UserRequest } from './conversation/answers.ts'
import { remember } from './conversation/history.ts'
import { titleAsStatement } from './conversation/offer-buttons.ts'
import { resolverTexts } from './resolver/texts.ts'

export async function handleAnswer(answer: TypedAnswer, userLocale: Locale, services: DispatchServices): Promise<void> {
  const { typed, question, click } = answer
  // Reply in the language of the question, because "no" could be either English or Spanish.
  const language = question.turn.language ?? question.card.language ?? userLocale.language
  const locale = { ...userLocale, language }
  const request = toRequest(answer, locale, services)

  const handler = await findClickHandler(click, locale, services)
  if (!handler) return replyWithError(new UserError('nothing-waits'), request, services)

  try {
    // `take` throws if the typed name is wrong. Record the message as an aside (one that doesn't close the question)
    // first, so that the user can try again.
    if (click.action === 'form.submit') await remember(typed, { isAside: true }, services)
    await handler.take()
  } catch (thrown) {
    // The error is about the command that the question was for, so quote that instead of the "yes".
    const command = { typed, parsed: parseLine(handler.line, services.catalogue) }
    return replyWithError(thrown, toRequest(command, locale, services), services)
  }
  await acknowledge(answer, request, services)
}

/**
 * Replies to the typed message, because the click has only edited the question's card. An accepted offer needs no such
 * reply, since it already has its command's card.
 */
async function acknowledge(
  { typed, question: { card, pending }, click }: TypedAnswer,
  request: UserRequest,
  services: DispatchServices,
): Promise<void> {
  const isNo = click.action.endsWith('cancel')
  if (!isNo && !pending) return

  const { confirmed, cancelled } = resolverTexts[request.locale.language]
  const title = interpolate(isNo ? cancelled : confirmed, { title: titleAsStatement(card) })
  const message: Message = { title, state: 'info' }
  if (pending) message.replacedBy = card.key

  await remember(typed, { isAside: false }, services)
  await postReply({ message, onlyTo: typed.identity }, request, services)
}
