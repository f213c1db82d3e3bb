/** The messages about a UPS, other than the incident's card. Their keys follow from its state, so posting them again posts nothing. */
import type { Card } from '../../../core/cards/outbox.ts'
import { fill } from '../../../core/language.ts'
import type { Message, State, Target } from '../../../core/message.ts'
import { moment } from '../../../core/time.ts'
import type { Reader } from '../../incidents/cards/incident-lines.ts'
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

export function buildUpsCards(state: UpsState, { target, reader }: Post, about: About): Card[] {
  const { outage, version } = state
  const { cluster } = about
  const messages: MessagesByName = {}

  if (outage) Object.assign(messages, buildNotices(outage, about, reader))
  Object.assign(messages, buildAlertMessages(state, cluster, reader))

  return Object.entries(messages).map(([name, message]) => ({
    key: nameUpsCard(name, target, about),
    target,
    cluster,
    message,
    language: reader.language,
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

function buildNotices(outage: Outage, about: About, reader: Reader): MessagesByName {
  const { cluster, toCardTime } = about
  const { beganAtMs, stage, readAtMs } = outage
  const say = chooseOutageTexts(outage, reader.language)

  // The next outage continues on the same card, so nothing else would announce it.
  const notices = { ...outage.notices }
  if (stage === 'interrupted') notices['mains-lost-again'] ??= { atMs: readAtMs }

  const messages: MessagesByName = {}
  for (const [kind, { atMs }] of Object.entries(notices) as [NoticeKind, { atMs: number }][]) {
    const title = fill(say.notices[kind], {
      cluster,
      time: moment(toCardTime(atMs), reader, 'time'),
    })
    const notice: Message = { title, state: noticeStates[kind] }
    messages[`${beganAtMs}-${kind}`] = kind === 'countdown' ? addAbort(notice, outage, about, reader) : notice
  }
  return messages
}

/** The card of the incident may be far up in the channel by now. */
function addAbort(notice: Message, outage: Outage, { toCardTime }: About, reader: Reader): Message {
  const say = upsTexts[reader.language]
  if (outage.abortedBy !== undefined) {
    return { ...notice, text: fill(say.abortedBy, { who: reader.nameOf(outage.abortedBy) }) }
  }

  const deadlineMs = findDeadlineMs(outage)
  if (deadlineMs === undefined) return notice

  const text = fill(say.deadline, { time: moment(toCardTime(deadlineMs), reader, 'second') })
  return { ...notice, text, actions: [createAbortButton(say)] }
}
