/**
 * Builds the chat message for a power cut: its current stage, what Quorum will do next, and what a user can do.
 *
 * The message is edited as the outage moves through stages such as `watching`, `counting` (down to the shutdown),
 * `down` and `starting`. `appearances` gives each stage a title, a state and buttons. `silentAppearances` overrides it
 * while the UPS isn't responding, so that we don't present an old reading as current.
 */
import { shortJobId } from '../../../core/job-id.ts'
import { interpolate, interpolateUnchecked } from '../../../core/language.ts'
import { type Action, commandButton, type Field, type State } from '../../../core/message.ts'
import { formatDuration, timestampMarkup } from '../../../core/time.ts'
import type { RenderContext } from '../../incidents/cards/incident-lines.ts'
import type { PowerCutCard } from '../../incidents/power-cut.ts'
import { hasWarning } from '../nut/status.ts'
import { describeBattery, describeUpsSource } from '../nut/texts.ts'
import type { UpsRule } from '../power.ts'
import { chooseOutageTexts } from './order-texts.ts'
import { chargeWaitMs, type ForcedFlag, type Outage, type OutageStage } from './outage.ts'
import type { upsTexts } from './texts.ts'

export interface OutageContext {
  cluster: string
  rule: UpsRule | undefined
  /** The ID of the latest automatic shutdown or start job. */
  job: string | undefined
  /** Whether the UPS has stopped reporting its status. */
  isSilent: boolean
  forcedFlag: ForcedFlag | undefined
  /** Converts a real time to the clock shown in messages. They differ in the lab, whose clock is simulated. */
  toCardTime(ms: number): number
}

type Texts = (typeof upsTexts)['es']

interface Appearance {
  title: keyof Texts['titles']
  state: State
  buttons: readonly (keyof Texts['buttons'])[]
}

const appearances: Record<OutageStage, Appearance> = {
  'no-rule': { title: 'battery', state: 'warning', buttons: ['shutdown'] },
  watching: { title: 'battery', state: 'warning', buttons: ['shutdown'] },
  counting: { title: 'counting', state: 'waiting', buttons: ['abort'] },
  aborted: { title: 'battery', state: 'warning', buttons: ['shutdown'] },
  'shutting-down': { title: 'shuttingDown', state: 'warning', buttons: ['job'] },
  'person-shuts-down': { title: 'shuttingDown', state: 'warning', buttons: [] },
  down: { title: 'down', state: 'warning', buttons: [] },
  'shutdown-retry': { title: 'shutdownFailed', state: 'failed', buttons: ['abort', 'job'] },
  'shutdown-failed': { title: 'shutdownFailed', state: 'failed', buttons: ['shutdown', 'job'] },
  'mains-back': { title: 'mains', state: 'ok', buttons: [] },
  'awaits-job': { title: 'mains', state: 'info', buttons: [] },
  'awaits-stable': { title: 'mains', state: 'info', buttons: ['start'] },
  'awaits-charge': { title: 'mains', state: 'info', buttons: ['start'] },
  starting: { title: 'starting', state: 'info', buttons: ['job'] },
  'start-retry': { title: 'notStarted', state: 'warning', buttons: ['job'] },
  over: { title: 'mains', state: 'ok', buttons: [] },
  'left-to-person': { title: 'mains', state: 'warning', buttons: ['start'] },
  started: { title: 'started', state: 'ok', buttons: ['job'] },
  'start-incomplete': { title: 'notStarted', state: 'warning', buttons: ['start', 'job'] },
  'start-failed': { title: 'notStarted', state: 'failed', buttons: ['start', 'job'] },
  interrupted: { title: 'interrupted', state: 'warning', buttons: [] },
}

/** Overrides for the stages that can only end with a new reading, used while the UPS isn't responding. */
const silentAppearances: Partial<Record<OutageStage, Appearance>> = {
  'no-rule': { title: 'silent', state: 'failed', buttons: ['shutdown'] },
  watching: { title: 'silent', state: 'failed', buttons: ['shutdown'] },
  aborted: { title: 'silent', state: 'failed', buttons: ['shutdown'] },
  down: { title: 'down', state: 'warning', buttons: ['start'] },
  'mains-back': { title: 'mainsSilent', state: 'warning', buttons: [] },
  'awaits-stable': { title: 'mainsSilent', state: 'warning', buttons: ['start'] },
  'awaits-charge': { title: 'mainsSilent', state: 'warning', buttons: ['start'] },
}

/** Returns when the shutdown will begin, or `undefined` unless the countdown is running. */
export const findDeadlineMs = ({ stage, countdown }: Outage): number | undefined =>
  stage === 'counting' && countdown?.state === 'running' ? countdown.endsAtMs : undefined

export const createAbortButton = (texts: Texts): Action => ({
  id: 'cancel',
  label: texts.buttons.abort,
  style: 'danger',
})

export function buildOutageMessage(outage: Outage, context: OutageContext, renderContext: RenderContext): PowerCutCard {
  const texts = chooseOutageTexts(outage, renderContext.language)
  const silentAppearance = context.isSilent ? silentAppearances[outage.stage] : undefined
  const { title, state, buttons } = silentAppearance ?? appearances[outage.stage]
  const sentences = silentAppearance ? chooseSilentSentences(outage, texts) : chooseSentences(outage, context, texts)

  // Use the displayed status, which changes less often than the latest one, so that we don't edit on every poll.
  const { status } = outage.shown
  if (status.isForcedShutdown && !outage.isOrderedOnMains)
    sentences.unshift(describeUpsSource(status, renderContext.language))
  // Also explain in words how to abort, because a push notification shows the text but not the buttons.
  if (buttons.includes('abort')) sentences.push(texts.howToAbort)
  const values = buildPlaceholderValues(outage, context, renderContext)

  return {
    title: interpolate(texts.titles[title], { cluster: context.cluster }),
    state,
    // Skip the placeholder check, since the outage only has the values that its current stage's sentences need.
    text: interpolateUnchecked(sentences.join(' '), values),
    fields: listFields(outage, context, renderContext),
    actions: buttons.map((button) => createButton(button, context, texts)),
  }
}

/** Returns the text templates for the stage. Some situations replace its usual sentence, and others add to it. */
function chooseSentences(outage: Outage, context: OutageContext, texts: Texts): string[] {
  const { stage, shown, countdown, order, owesStart, abortedBy, isOrderedOnMains } = outage
  const isPaused = countdown?.state === 'paused' && countdown.leftMs > 0 && abortedBy === undefined
  const sentences = [texts.stages[stage]]

  if (stage === 'watching' && shown.status.runtimeSeconds === undefined) return [texts.watchingLowOnly]
  if (stage === 'awaits-charge') return [explainWaitForUps(outage, context, texts)]
  if (stage === 'over' && isOrderedOnMains && abortedBy !== undefined) return [texts.stages.aborted]
  if (stage === 'mains-back' && isPaused && !order) return [texts.countdownStopped, texts.countdownContinues]

  if (stage === 'counting' && context.isSilent && !isOrderedOnMains) sentences.unshift(texts.silentInCountdown)
  if (stage === 'watching' && isPaused) sentences.push(texts.countdownContinues)
  if (stage === 'down' && owesStart) sentences.push(texts.willStart)
  return sentences
}

function explainWaitForUps({ status }: Outage, { forcedFlag }: OutageContext, texts: Texts): string {
  if (hasWarning(status, 'output-off')) return texts.awaitsOutput
  if (status.isBatteryLow) return texts.awaitsNotLow
  return forcedFlag === 'settled' ? texts.awaitsNoFlag : texts.stages['awaits-charge']
}

function chooseSilentSentences({ stage, status, owesStart, isStatusOutdated }: Outage, texts: Texts): string[] {
  if (stage === 'down') return owesStart ? [texts.stages.down, texts.silentAfterShutdown] : [texts.stages.down]
  if (status.source !== 'battery') return owesStart ? [texts.silentAfterShutdown] : [texts.silentOnMains]
  if (stage === 'no-rule' || stage === 'aborted') return [texts.stages[stage]]

  return [isStatusOutdated ? texts.readingTooOld : texts.silentOnBattery]
}

function buildPlaceholderValues(
  outage: Outage,
  { cluster, rule, toCardTime }: OutageContext,
  context: RenderContext,
): Record<string, string | number> {
  const { countdown, abortedBy, stableSinceMs, tryCount } = outage
  const values: Record<string, string | number> = { cluster, tries: tryCount }

  if (countdown?.state === 'running') values.time = timestampMarkup(toCardTime(countdown.endsAtMs), context, 'second')
  if (abortedBy !== undefined) values.who = context.nameOf(abortedBy)
  if (rule) {
    const startAtMs = (stableSinceMs ?? outage.readAtMs) + rule.stableForMs
    values.runtimeLeft = formatDuration(rule.runtimeLeftMs / 1000)
    values.startTime = timestampMarkup(toCardTime(startAtMs), context, 'time')
    values.latestTime = timestampMarkup(toCardTime(startAtMs + chargeWaitMs), context, 'time')
  }
  return values
}

function listFields(outage: Outage, { job, toCardTime }: OutageContext, context: RenderContext): Field[] {
  const { shown, beganAtMs, mainsBackAtMs, failureCount } = outage
  const { fields: names } = chooseOutageTexts(outage, context.language)

  const fields: Field[] = [
    { name: names.battery, value: describeBattery(shown.status, context.language) },
    { name: names.failed, value: timestampMarkup(toCardTime(beganAtMs), context) },
  ]
  if (mainsBackAtMs !== undefined)
    fields.push({ name: names.returned, value: timestampMarkup(toCardTime(mainsBackAtMs), context) })
  if (failureCount > 1) fields.push({ name: names.failures, value: String(failureCount) })

  fields.push({ name: names.read, value: timestampMarkup(toCardTime(shown.atMs), context, 'second'), weight: 'detail' })
  if (job !== undefined) fields.push({ name: names.job, value: shortJobId(job), weight: 'detail' })
  return fields
}

function createButton(button: keyof Texts['buttons'], { job }: OutageContext, texts: Texts): Action {
  const label = texts.buttons[button]
  if (button === 'abort') return createAbortButton(texts)
  return commandButton(button === 'job' ? `job show ${job}` : `cluster ${button}`, label)
}
