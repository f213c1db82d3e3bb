/**
 * The confirmation that appears when somebody presses Resolve on an incident whose problems are not over. It is a reply
 * to the clicked message, and is replaced by the answer.
 */
import { CardStage } from '../../../core/cards/outbox.ts'
import { interpolate, type Locale } from '../../../core/language.ts'
import type { Click, DispatchServices } from '../../../orders/events.ts'
import type { Incident } from '../incidents.ts'
import { createRenderContext } from './incident-lines.ts'
import { incidentTitle } from './incident-title.ts'

/**
 * The key of the card that asks whether to resolve an incident whose problems are not over: `i-4f2a9c.resolve.web.ops`. It
 * ends like the key of the clicked card, `i-4f2a9c.web.ops`, so that the same roles count for it.
 */
const questionKeyInfix = '.resolve.'

export const isResolveQuestion = ({ card }: Pick<Click, 'card'>): boolean => /^i-[a-z0-9]+\.resolve\./.test(card)

/** Asks the person who pressed Resolve, where they pressed it. */
export async function askToResolve(
  { card: thread, target }: Click,
  incident: Incident,
  locale: Locale,
  { access, strings, outbox }: DispatchServices,
): Promise<void> {
  const { actions, incidents } = strings[locale.language]
  const title = interpolate(incidents.resolveAsk, {
    title: incidentTitle(incident, createRenderContext(strings, access, locale)),
  })
  const buttons = [
    { id: 'confirm', label: actions.resolve, style: 'danger' } as const,
    { id: 'cancel', label: actions.cancel } as const,
  ]
  const message = { title, state: 'waiting', text: incidents.resolveBroken, actions: buttons, thread } as const
  const order = CardStage.waiting
  await outbox.put({
    key: thread.replace('.', questionKeyInfix),
    target,
    thread,
    language: locale.language,
    order,
    message,
  })
}

/** Replaces the question by its answer, without buttons. */
export async function closeQuestion(
  { card: key, target }: Click,
  title: string,
  { language }: Locale,
  { outbox }: DispatchServices,
): Promise<void> {
  const thread = key.replace(questionKeyInfix, '.')
  const message = { title, state: 'info', thread } as const
  await outbox.put({ key, target, thread, language, order: CardStage.decided, message })
}
