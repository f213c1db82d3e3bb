/**
 * Adds the state of the UPS to the replies that users rely on to see that all is well: `status`, `down`, `health`,
 * `why` and the brief. Each exported `Lead` takes a reply (a "card") and returns it with any urgent notice on top.
 *
 * Proxmox doesn't know about power cuts, so a cluster with a minute of battery left looks healthy to it. We change the
 * reply to:
 *
 *     ❌ Power failure: main runs on battery, about 9 min left
 *     Quorum shuts the cluster down in 42 s (3 Mar, 03:12:40), unless you abort it.   [Abort]
 */

import { interpolate, type Locale } from '../../../core/language.ts'
import { type Action, commandButton, type Field, type Message } from '../../../core/message.ts'
import type { Services } from '../../../core/services.ts'
import { formatDuration, timestampMarkup } from '../../../core/time.ts'
import { describeBattery, describeUpsFault, describeUpsSource, describeUpsWarning } from '../nut/texts.ts'
import { leadTexts } from './texts.ts'
import { isAbortable, type OnBattery, readUpsSituation, type UpsSituation } from './ups-situation.ts'

interface LeadContext {
  cluster: string
  locale: Locale
  services: Services
}

/** Returns the card with any urgent notice added on top. It doesn't query Proxmox. */
export type Lead = (card: Message, context: LeadContext) => Promise<Message>

/**
 * Adds a power cut or UPS warning to a reply about the whole cluster. An "all is well" title is no longer true, so it
 * is replaced. In a power cut, a title that reports another problem moves into the text.
 */
export const leadWithUps: Lead = async (card, context) => {
  const situation = await readUpsSituation(context.services.power, context.cluster)
  if (situation.kind === 'fine') return card
  if (situation.kind !== 'on-battery') return withUpsWarning(card, situation, context)

  const hasOwnProblem = card.state !== 'ok' && card.state !== 'running' && (!card.error || card.text !== undefined)
  return withPowerCut(hasOwnProblem ? prependText(card, `${card.title}.`) : card, situation, context)
}

/** Adds a power cut to a reply about one guest or node. Warnings such as a worn battery aren't relevant there. */
export const leadWithPowerCut: Lead = async (card, context) => {
  const situation = await readUpsSituation(context.services.power, context.cluster)
  if (situation.kind !== 'on-battery') return card

  const { nothingToDo } = context.services.strings[context.locale.language].ha.outlook
  // Drop the advice "Nothing to do", which is wrong during a power cut.
  const fields = card.fields?.filter(({ value }) => value !== nothingToDo) ?? []
  return withPowerCut(prependText({ ...card, fields }, `${card.title}.`), situation, context)
}

/** Adds only the countdown, for a reply that already describes the battery. */
export const leadWithCountdown: Lead = async (card, context) => {
  const { outage } = await context.services.power.readUpsState(context.cluster)
  return card.state === 'ok' ? card : withCountdown(card, outage, context)
}

/** Converts a real time to the clock shown in messages. They differ in the lab, whose clock is simulated. */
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
  const nextStepText = outage && stages[outage.stage]
  if (nextStepText) sentences.push(nextStepText)

  const runtime = formatDuration(status.runtimeSeconds ?? 0)
  const title = interpolate(texts.titles[chooseTitle(situation)], { cluster, runtime })
  const result = withCountdown(prependText({ ...card, title }, sentences.join(' ')), outage, context)

  // An error reply keeps its state, which says that the command itself was refused or has failed.
  if (!card.error) result.state = 'failed'
  return result
}

function chooseTitle({ status, lastAnswerAtMs }: OnBattery): keyof (typeof leadTexts)['en']['titles'] {
  if (status.isOrderedOnMains) return 'ordered'
  if (lastAnswerAtMs !== undefined) return 'silentOnBattery'
  return status.runtimeSeconds === undefined ? 'battery' : 'runtime'
}

/** Adds the shutdown deadline and an Abort button, if there is a shutdown that can still be aborted. */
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
  return { ...prependText(card, deadline), actions: [abort, ...(card.actions ?? [])] }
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

  const warning: Field = { name: interpolate(texts.field, { cluster }), value: sentences.join(' '), tone: 'warning' }
  const withWarning = { ...card, fields: [...(card.fields ?? []), warning] }
  if (card.state !== 'ok') return withWarning
  return { ...withWarning, state: 'warning', title: interpolate(texts.titles[situation.kind], { cluster }) }
}

const prependText = (card: Message, opening: string): Message => ({
  ...card,
  text: `${opening}\n${card.text ?? ''}`.trim(),
})
