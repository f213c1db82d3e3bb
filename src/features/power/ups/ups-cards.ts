/**
 * Builds the chat messages (cards) about a UPS, apart from the outage's main incident message.
 *
 * That main message is edited as the outage progresses, but an edit doesn't notify anyone. So important moments, such
 * as the start of the shutdown countdown or the return of mains power, each get a separate notice.
 *
 * Each message's key is derived from the stored state, for example `ups-<outage start>-countdown-<hash>`. Every poll
 * can therefore pass all messages to the outbox (the delivery queue), which posts each key only once.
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

/**
 * Returns the outage's start time from the key of its countdown notice, such as `ups-1700000000000-countdown-<hash>`.
 * Returns `undefined` for other keys.
 */
export function parseOutageCard(key: string): number | undefined {
  const beganAtMs = /^ups-(\d+)-countdown-\w+$/.exec(key)?.[1]
  return beganAtMs === undefined ? undefined : Number(beganAtMs)
}

/** Returns the outbox key for the message called `name` in the channel `target`. */
const nameUpsCard = (name: string, target: Target, { cluster, hash }: CardContext): string =>
  `ups-${name}-${hash([cluster, target])}`

/** Builds one channel's messages for this state: outage notices, and alerts about UPS warnings or silence. */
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
    // The outbox uses this to tell newer versions of a message from older ones.
    stage: version,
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

  // If the power failed again during the start, add the notice here. The next outage continues on the same incident
  // message, so nothing else would announce it.
  const notices = { ...outage.notices }
  if (stage === 'interrupted') notices['mains-lost-again'] ??= { atMs: readAtMs }

  const messages: MessagesByName = {}
  for (const [kind, { atMs }] of Object.entries(notices) as [NoticeKind, { atMs: number }][]) {
    const title = interpolate(texts.notices[kind], {
      cluster,
      time: timestampMarkup(toCardTime(atMs), context, 'time'),
    })
    const notice: Message = { title, state: noticeStates[kind] }
    messages[`${beganAtMs}-${kind}`] =
      kind === 'countdown' ? addAbortDetails(notice, outage, cardContext, context) : notice
  }
  return messages
}

/**
 * Adds the deadline and an Abort button to the countdown notice, or says who has aborted. The incident message has the
 * same button, but may have scrolled out of view by now.
 */
function addAbortDetails(
  notice: Message,
  outage: Outage,
  { toCardTime }: CardContext,
  context: RenderContext,
): Message {
  const texts = upsTexts[context.language]
  if (outage.abortedBy !== undefined) {
    return { ...notice, text: interpolate(texts.abortedBy, { who: context.nameOf(outage.abortedBy) }) }
  }

  const deadlineMs = findDeadlineMs(outage)
  if (deadlineMs === undefined) return notice

  const text = interpolate(texts.deadline, { time: timestampMarkup(toCardTime(deadlineMs), context, 'second') })
  return { ...notice, text, actions: [createAbortButton(texts)] }
}
