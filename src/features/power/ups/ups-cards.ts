/** The messages about a UPS, other than the incident's card. Their keys follow from its state, so posting them again posts nothing. */
import type { Card } from '../../../core/cards/outbox.ts'
import { interpolate } from '../../../core/language.ts'
import type { Message, State, Target } from '../../../core/message.ts'
import { timestampMarkup } from '../../../core/time.ts'
import type { RenderContext } from '../../incidents/cards/incident-lines.ts'
import type { Post } from '../../incidents/cards/post-incident.ts'
import { buildAlertMessages } from '../nut/alert-messages.ts'
import { chooseOutageTexts } from './order-texts.ts'
import type { NoticeKind, Outage, UpsState } from './outage.ts'
import { createAbortButton, findDeadlineMs, type OutageContext } from './outage-card.ts'
import { upsTexts } from './texts.ts'

interface About extends Pick<OutageContext, 'cluster' | 'toCardTime'> {
  hash(value: unknown): string
}

type MessagesByName = Record<string, Message>

/** When the outage on a card began, if the card is about one. */
export function parseOutageCard(key: string): number | undefined {
  const beganAtMs = /^ups-(\d+)-(?:countdown-)?\w+$/.exec(key)?.[1]
  return beganAtMs === undefined ? undefined : Number(beganAtMs)
}

export const nameUpsCard = (name: string, target: Target, { cluster, hash }: About): string =>
  `ups-${name}-${hash([cluster, target])}`

export function buildUpsCards(state: UpsState, { target, renderContext }: Post, about: About): Card[] {
  const { outage, version } = state
  const { cluster } = about
  const messages: MessagesByName = {}

  if (outage) Object.assign(messages, buildNotices(outage, about, renderContext))
  Object.assign(messages, buildAlertMessages(state, cluster, renderContext))

  return Object.entries(messages).map(([name, message]) => ({
    key: nameUpsCard(name, target, about),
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

function buildNotices(outage: Outage, about: About, context: RenderContext): MessagesByName {
  const { cluster, toCardTime } = about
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
    messages[`${beganAtMs}-${kind}`] = kind === 'countdown' ? addAbort(notice, outage, about, context) : notice
  }
  return messages
}

/** The card of the incident may be far up in the channel by now. */
function addAbort(notice: Message, outage: Outage, { toCardTime }: About, context: RenderContext): Message {
  const texts = upsTexts[context.language]
  if (outage.abortedBy !== undefined) {
    return { ...notice, text: interpolate(texts.abortedBy, { who: context.nameOf(outage.abortedBy) }) }
  }

  const deadlineMs = findDeadlineMs(outage)
  if (deadlineMs === undefined) return notice

  const text = interpolate(texts.deadline, { time: timestampMarkup(toCardTime(deadlineMs), context, 'second') })
  return { ...notice, text, actions: [createAbortButton(texts)] }
}
