/** All messages that the state of a UPS asks for. Their keys follow from that state, so posting them again posts nothing. */
import type { Card } from '../../../core/cards/outbox.ts'
import { fill } from '../../../core/language.ts'
import type { Message, State } from '../../../core/message.ts'
import { moment } from '../../../core/time.ts'
import type { Reader } from '../../incidents/cards/incident-lines.ts'
import type { Post } from '../../incidents/cards/post-incident.ts'
import { describeUpsFault } from '../nut/texts.ts'
import type { NoticeKind, Outage, Silence, UpsState } from './outage.ts'
import { buildOutageMessage, type OutageContext } from './outage-card.ts'
import { upsTexts } from './texts.ts'

interface About extends Omit<OutageContext, 'isSilent'> {
  hash(value: unknown): string
}

type MessagesByName = Record<string, Message>

/** When the outage on a card began, if the card is about one. */
export function parseOutageCard(key: string): number | undefined {
  const beganAtMs = /^ups-(\d+)-\w+$/.exec(key)?.[1]
  return beganAtMs === undefined ? undefined : Number(beganAtMs)
}

export function buildUpsCards({ outage, silence, version }: UpsState, { target, reader }: Post, about: About): Card[] {
  const { cluster, hash } = about
  const messages: MessagesByName = {}

  if (outage) {
    const context = { ...about, isSilent: isSilent(outage, silence) }
    messages[outage.beganAtMs] = buildOutageMessage(outage, context, reader)
    Object.assign(messages, buildNotices(outage, cluster, reader))
  }
  if (silence) Object.assign(messages, buildSilenceMessages(silence, cluster, reader))

  const place = hash([cluster, target])
  return Object.entries(messages).map(([name, message]) => ({
    key: `ups-${name}-${place}`,
    target,
    cluster,
    message,
    language: reader.language,
    order: version,
  }))
}

/** A countdown that was lost has no time to show, even if the alert about the silence is not due yet. */
const isSilent = ({ stage, countdown }: Outage, silence: Silence | undefined): boolean =>
  silence?.phase === 'alerted' || (stage === 'counting' && countdown?.state !== 'running')

const noticeStates: Record<NoticeKind, State> = {
  countdown: 'warning',
  'mains-back': 'ok',
  'mains-lost-again': 'warning',
  'mains-stable': 'ok',
  'shutdown-failed': 'failed',
  'start-failed': 'failed',
}

function buildNotices({ beganAtMs, notices }: Outage, cluster: string, reader: Reader): MessagesByName {
  const messages: MessagesByName = {}
  for (const [kind, { atMs }] of Object.entries(notices) as [NoticeKind, { atMs: number }][]) {
    const title = fill(upsTexts[reader.language].notices[kind], { cluster, time: moment(atMs, reader, 'time') })
    messages[`${beganAtMs}-${kind}`] = { title, state: noticeStates[kind] }
  }
  return messages
}

function buildSilenceMessages(silence: Silence, cluster: string, reader: Reader): MessagesByName {
  const { firstAtMs, sinceMs, fault, phase, backAtMs } = silence
  const say = upsTexts[reader.language].silence
  const name = `silent-${firstAtMs}`

  if (phase === 'alerted') {
    const { says, hint } = describeUpsFault(fault, reader.language)
    const text = [says, fill(say.text, { time: moment(sinceMs, reader, 'time') }), hint].join('\n')
    return { [name]: { title: fill(say.title, { cluster }), state: 'warning', text } }
  }
  if (phase !== 'back' || backAtMs === undefined) return {}

  const text = fill(say.backText, { time: moment(firstAtMs, reader, 'time') })
  const notice = fill(say.backNotice, { cluster, time: moment(backAtMs, reader, 'time') })
  return {
    [name]: { title: fill(say.backTitle, { cluster }), state: 'ok', text },
    [`${name}-back`]: { title: notice, state: 'ok' },
  }
}
