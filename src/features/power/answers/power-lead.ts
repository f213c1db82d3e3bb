/**
 * Puts the UPS at the top of the answers that people take for "all is well": `status`, `down`, `health`, `why` and the
 * brief.
 *
 * Proxmox knows nothing of a power cut, so a cluster with a minute of battery left looks healthy to it. The card then
 * becomes:
 *
 *     ❌ Power failure: main runs on battery, about 9 min left
 *     Quorum shuts the cluster down in 42 s (3 Mar, 03:12:40), unless you abort it.   [Abort]
 */

import { amendButtons, amendText } from '../../../core/cards/amend.ts'
import type { Lead } from '../../../core/command.ts'
import { interpolate } from '../../../core/language.ts'
import { type Action, commandButton, type Message, withField } from '../../../core/message.ts'
import { formatDuration, timestampMarkup } from '../../../core/time.ts'
import { describeBattery, describeUpsFault, describeUpsSource, describeUpsWarning } from '../nut/texts.ts'
import { leadTexts } from './texts.ts'
import { isAbortable, type OnBattery, readUpsSituation, type UpsSituation } from './ups-situation.ts'

type LeadContext = Parameters<Lead>[1]

/** For a verdict on the whole cluster. A green title is that verdict, and no longer true, so it is dropped. */
export const leadWithUps: Lead = async (card, context) => {
  const situation = await readUpsSituation(context.services.power, context.cluster)
  if (situation.kind === 'fine') return card
  if (situation.kind !== 'on-battery') return withUpsWarning(card, situation, context)

  const hasOwnProblem = card.state !== 'ok' && card.state !== 'running' && (!card.error || card.text !== undefined)
  return withPowerCut(hasOwnProblem ? withOpening(card, `${card.title}.`) : card, situation, context)
}

/** For an answer about one guest or node, which a worn battery does not concern. */
export const leadWithPowerCut: Lead = async (card, context) => {
  const situation = await readUpsSituation(context.services.power, context.cluster)
  if (situation.kind !== 'on-battery') return card

  const { nothingToDo } = context.services.strings[context.locale.language].ha.outlook
  const fields = card.fields?.filter(({ value }) => value !== nothingToDo) ?? []
  return withPowerCut(withOpening({ ...card, fields }, `${card.title}.`), situation, context)
}

/** For an answer that already describes the battery, and so only needs the countdown. */
export const leadWithCountdown: Lead = async (card, context) => {
  const { outage } = await context.services.power.readUpsState(context.cluster)
  return card.state === 'ok' ? card : withCountdown(card, outage, context)
}

/** The rule runs in real time, while the cards of a lab show the simulated clock. */
const toCardTime = (ms: number, { services }: LeadContext): number => ms + services.health.now() - Date.now()

function withPowerCut(card: Message, situation: OnBattery, context: LeadContext): Message {
  const { cluster, locale } = context
  const { status, outage, lastAnswerAtMs } = situation
  const texts = leadTexts[locale.language]

  const sentences: string[] = []
  if (lastAnswerAtMs !== undefined)
    sentences.push(
      interpolate(texts.lastAnswer, { time: timestampMarkup(toCardTime(lastAnswerAtMs, context), locale) }),
    )
  if (status.isForcedShutdown) sentences.push(describeUpsSource(status, locale.language))
  sentences.push(describeBattery(status, locale.language))
  sentences.push(...(status.warnings ?? []).map((warning) => describeUpsWarning(warning, locale.language)))

  const stages: Partial<Record<string, string>> = texts.stages
  const next = outage && stages[outage.stage]
  if (next) sentences.push(next)

  const runtime = formatDuration(status.runtimeSeconds ?? 0)
  const title = interpolate(texts.titles[chooseTitle(situation)], { cluster, runtime })
  const result = withCountdown(withOpening({ ...card, title }, sentences.join(' ')), outage, context)

  // A card with an error keeps its state, because scripts recognise the error by it.
  if (!card.error) result.state = 'failed'
  return result
}

function chooseTitle({ status, lastAnswerAtMs }: OnBattery): keyof (typeof leadTexts)['en']['titles'] {
  if (status.isOrderedOnMains) return 'ordered'
  if (lastAnswerAtMs !== undefined) return 'silentOnBattery'
  return status.runtimeSeconds === undefined ? 'battery' : 'runtime'
}

function withCountdown(card: Message, outage: OnBattery['outage'], context: LeadContext): Message {
  if (!outage || !isAbortable(outage)) return card

  const { locale } = context
  const texts = leadTexts[locale.language]
  const endsAtMs = outage.countdown?.state === 'running' ? outage.countdown.endsAtMs : 0
  const leftSeconds = Math.floor((endsAtMs - Date.now()) / 1000)
  const values = {
    time: timestampMarkup(toCardTime(endsAtMs, context), locale, 'second'),
    left: formatDuration(Math.max(0, leftSeconds)),
  }
  const deadline = leftSeconds > 0 ? interpolate(texts.deadline, values) : texts.due

  const abort: Action = { ...commandButton('cluster abort', texts.abort), style: 'danger' }
  return amendButtons(withOpening(card, deadline), (actions) => [abort, ...actions])
}

function withUpsWarning(
  card: Message,
  situation: Extract<UpsSituation, { kind: 'silent' | 'warning' }>,
  { cluster, locale: { language } }: LeadContext,
): Message {
  const texts = leadTexts[language]
  const sentences: string[] = []
  if (situation.kind === 'silent') {
    sentences.push(describeUpsFault(situation.fault, language).says, texts.blind)
  } else {
    if (situation.isBatteryLow) sentences.push(texts.lowOnMains)
    sentences.push(...situation.warnings.map((warning) => describeUpsWarning(warning, language)))
  }

  const withWarning = withField(card, {
    name: interpolate(texts.field, { cluster }),
    value: sentences.join(' '),
    tone: 'warning',
  })
  if (card.state !== 'ok') return withWarning
  return { ...withWarning, state: 'warning', title: interpolate(texts.titles[situation.kind], { cluster }) }
}

const withOpening = (card: Message, opening: string): Message => amendText(card, (text) => `${opening}\n${text}`)
