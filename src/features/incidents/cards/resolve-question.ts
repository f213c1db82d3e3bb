/**
 * Asks for confirmation when a user presses Resolve on an incident whose problems aren't over. The question is posted
 * as a reply to the message that they clicked, and is then replaced by the outcome.
 */
import { hash } from 'node:crypto'
import { CardStage } from '../../../core/cards/outbox.ts'
import { interpolate, type Locale } from '../../../core/language.ts'
import type { Click, DispatchServices } from '../../../orders/events.ts'
import { scheduleExpiry } from '../../../orders/flow/expiry.ts'
import type { Incident } from '../incidents.ts'
import { createRenderContext } from './incident-lines.ts'
import { incidentTitle } from './incident-title.ts'

/**
 * Matches what is inserted into the key of the clicked message (card) to form the question's key, so that
 * `i-4f2a9c.web.ops` becomes `i-4f2a9c.resolve-7c01.web.ops`. Both keys end the same way, which makes the same roles
 * apply to them.
 */
const questionInfix = /(?<=^i-[a-z0-9]+)\.resolve(?:-\w+)?\./

export const isResolveQuestion = ({ card }: Pick<Click, 'card'>): boolean => questionInfix.test(card)

/** Returns a key for each click, because a question that has been answered can't be shown again. */
const toQuestionKey = ({ card, event }: Click): string =>
  card.replace('.', `.resolve-${hash('sha256', event).slice(0, 4)}.`)

/** Posts the question in the place where the user pressed Resolve. */
export async function askToResolve(
  click: Click,
  incident: Incident,
  locale: Locale,
  services: DispatchServices,
): Promise<void> {
  const { access, strings, outbox } = services
  const { card: thread, target } = click
  const { actions, incidents } = strings[locale.language]
  const title = interpolate(incidents.resolveAsk, {
    title: incidentTitle(incident, createRenderContext(strings, access, locale)),
  })
  const buttons = [
    { id: 'confirm', label: actions.resolve, style: 'danger' } as const,
    { id: 'cancel', label: actions.cancel } as const,
  ]
  const message = { title, state: 'waiting', text: incidents.resolveBroken, actions: buttons } as const
  const stage = CardStage.waiting
  const key = toQuestionKey(click)
  await outbox.put({
    key,
    target,
    thread,
    audience: { cluster: incident.cluster },
    language: locale.language,
    stage,
    message,
  })
  await scheduleExpiry(key, services)
}

/** Replaces the question and its buttons with `title`. */
export async function closeQuestion(
  { card: key, target }: Click,
  title: string,
  { language }: Locale,
  { outbox }: DispatchServices,
): Promise<void> {
  const thread = key.replace(questionInfix, '.')
  const message = { title, state: 'info' } as const
  const audience = (await outbox.find(key))?.audience
  await outbox.put({ key, target, thread, audience, language, stage: CardStage.decided, message })
}
