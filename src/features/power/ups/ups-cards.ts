/**
 * Builds the chat messages about a UPS, other than the card of its incident.
 *
 * That card is edited as the outage goes on, and an edit notifies nobody. So the moments that matter, such as the start
 * of the countdown and the return of the mains, each get a notice of their own. The key of a message follows from the
 * stored state, such as `ups-<start of the outage>-countdown-<hash>`, so every poll can hand all of them to the outbox,
 * which posts each once.
 */
import type { Card } from '../../../core/cards/outbox.ts'
import { interpolate } from '../../../core/language.ts'
import type { Message, State, Target } from '../../../core/message.ts'
import { timestampMarkup } from '../../../core/time.ts'
import type { RenderContext } from '../../incidents/cards/incident-lines.ts'
import type { IncidentChannel } from '../../incidents/cards/post-incident.ts'
import { buildAlertMessages } from '../nut/alert-messages.ts'
import { chooseOutageTexts } from './order-texts.ts'
import type { NoticeKind, Outage, UpsState } from './outage.ts'
import { createAbortButton, findDeadlineMs, type OutageContext } from './outage-card.ts'
import { upsTexts } from './texts.ts'

interface CardContext extends Pick<OutageContext, 'cluster' | 'toCardTime'> {
  hash(value: unknown): string
}

type MessagesByName = Record<string, Message>

/** When the outage on a card began, if the card is about one. */
export function parseOutageCard(key: string): number | undefined {
  const beganAtMs = /^ups-(\d+)-(?:countdown-)?\w+$/.exec(key)?.[1]
  return beganAtMs === undefined ? undefined : Number(beganAtMs)
}

export const nameUpsCard = (name: string, target: Target, { cluster, hash }: CardContext): string =>
  `ups-${name}-${hash([cluster, target])}`

export function buildUpsCards(
  state: UpsState,
  { target, renderContext }: IncidentChannel,
  cardContext: CardContext,
): Card[] {
  const { outage, version } = state
  const { cluster } = cardContext
  const messages: MessagesByName = {}

  if (outage) Object.assign(messages, buildNotices(outage, cardContext, renderContext))
  Object.assign(messages, buildAlertMessages(state, cluster, renderContext))

  return Object.entries(messages).map(([name, message]) => ({
    key: nameUpsCard(name, target, cardContext),
    target,
    cluster,
    message,
    language: renderContext.language,
    order: version,
  }))
}

const noticeStates: Record<NoticeKind, State> = {
  countdown: 'warning',
  'mains-back': 'ok',
  'mains-lost-again': 'warning',
  'mains-stable': 'ok',
  'shutdown-failed': 'failed',
  'start-failed': 'failed',
}

function buildNotices(outage: Outage, cardContext: CardContext, context: RenderContext): MessagesByName {
  const { cluster, toCardTime } = cardContext
  const { beganAtMs, stage, readAtMs } = outage
  const texts = chooseOutageTexts(outage, context.language)

  // The next outage continues on the same card, so nothing else would announce it.
  const notices = { ...outage.notices }
  if (stage === 'interrupted') notices['mains-lost-again'] ??= { atMs: readAtMs }

  const messages: MessagesByName = {}
  for (const [kind, { atMs }] of Object.entries(notices) as [NoticeKind, { atMs: number }][]) {
    const title = interpolate(texts.notices[kind], {
      cluster,
      time: timestampMarkup(toCardTime(atMs), context, 'time'),
    })
    const notice: Message = { title, state: noticeStates[kind] }
    messages[`${beganAtMs}-${kind}`] = kind === 'countdown' ? addAbort(notice, outage, cardContext, context) : notice
  }
  return messages
}

/** The card of the incident may be far up in the channel by now. */
function addAbort(notice: Message, outage: Outage, { toCardTime }: CardContext, context: RenderContext): Message {
  const texts = upsTexts[context.language]
  if (outage.abortedBy !== undefined) {
    return { ...notice, text: interpolate(texts.abortedBy, { who: context.nameOf(outage.abortedBy) }) }
  }

  const deadlineMs = findDeadlineMs(outage)
  if (deadlineMs === undefined) return notice

  const text = interpolate(texts.deadline, { time: timestampMarkup(toCardTime(deadlineMs), context, 'second') })
  return { ...notice, text, actions: [createAbortButton(texts)] }
}
