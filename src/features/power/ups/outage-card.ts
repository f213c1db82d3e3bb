/** Puts an outage into words: where it stands, what Quorum does next, and what a person can do. */
import { shortJobId } from '../../../core/job-id.ts'
import { fill } from '../../../core/language.ts'
import { type Action, commandButton, type Field, type State } from '../../../core/message.ts'
import { formatDuration, moment } from '../../../core/time.ts'
import type { Reader } from '../../incidents/cards/incident-lines.ts'
import type { PowerCutCard } from '../../incidents/power-cut.ts'
import { hasWarning } from '../nut/status.ts'
import { describeBattery, describeUpsSource } from '../nut/texts.ts'
import type { UpsRule } from '../power.ts'
import { chooseOutageTexts } from './order-texts.ts'
import { chargeWaitMs, type ForcedFlag, type Outage, type Stage } from './outage.ts'
import type { upsTexts } from './texts.ts'

export interface OutageContext {
  cluster: string
  rule: UpsRule | undefined
  /** The id of the rule's newest job. */
  job: string | undefined
  isSilent: boolean
  forcedFlag: ForcedFlag | undefined
  /** The rule runs in real time, while the cards of a lab show the simulated clock. */
  toCardTime(ms: number): number
}

type Texts = (typeof upsTexts)['es']

interface Look {
  title: keyof Texts['titles']
  state: State
  buttons: readonly (keyof Texts['buttons'])[]
}

const looks: Record<Stage, Look> = {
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

/** The stages that only a reading can end, as they look while there is none. */
const silentLooks: Partial<Record<Stage, Look>> = {
  'no-rule': { title: 'silent', state: 'failed', buttons: ['shutdown'] },
  watching: { title: 'silent', state: 'failed', buttons: ['shutdown'] },
  aborted: { title: 'silent', state: 'failed', buttons: ['shutdown'] },
  down: { title: 'down', state: 'warning', buttons: ['start'] },
  'mains-back': { title: 'mainsSilent', state: 'warning', buttons: [] },
  'awaits-stable': { title: 'mainsSilent', state: 'warning', buttons: ['start'] },
  'awaits-charge': { title: 'mainsSilent', state: 'warning', buttons: ['start'] },
}

/** When the shutdown begins, while the countdown runs. */
export const findDeadlineMs = ({ stage, countdown }: Outage): number | undefined =>
  stage === 'counting' && countdown?.state === 'running' ? countdown.endsAtMs : undefined

export const createAbortButton = (say: Texts): Action => ({ id: 'cancel', label: say.buttons.abort, style: 'danger' })

export function buildOutageMessage(outage: Outage, context: OutageContext, reader: Reader): PowerCutCard {
  const say = chooseOutageTexts(outage, reader.language)
  const silentLook = context.isSilent ? silentLooks[outage.stage] : undefined
  const { title, state, buttons } = silentLook ?? looks[outage.stage]
  const sentences = silentLook ? chooseSilentSentences(outage, say) : chooseSentences(outage, context, say)

  const { status } = outage.shown
  if (status.isForcedShutdown && !outage.isOrderedOnMains) sentences.unshift(describeUpsSource(status, reader.language))
  // A push notification has the text and no buttons.
  if (buttons.includes('abort')) sentences.push(say.howToAbort)
  const values = nameValues(outage, context, reader)

  return {
    title: fill(say.titles[title], values),
    state,
    text: fill(sentences.join(' '), values),
    fields: listFields(outage, context, reader),
    actions: buttons.map((button) => createButton(button, context, say)),
  }
}

function chooseSentences(outage: Outage, context: OutageContext, say: Texts): string[] {
  const { stage, shown, countdown, order, owesStart, abortedBy, isOrderedOnMains } = outage
  const isPaused = countdown?.state === 'paused' && countdown.leftMs > 0 && abortedBy === undefined
  const sentences = [say.stages[stage]]

  if (stage === 'watching' && shown.status.runtimeSeconds === undefined) return [say.watchingLowOnly]
  if (stage === 'awaits-charge') return [explainWaitForUps(outage, context, say)]
  if (stage === 'over' && isOrderedOnMains && abortedBy !== undefined) return [say.stages.aborted]
  if (stage === 'mains-back' && isPaused && !order) return [say.countdownStopped, say.countdownContinues]

  if (stage === 'counting' && context.isSilent && !isOrderedOnMains) sentences.unshift(say.silentInCountdown)
  if (stage === 'watching' && isPaused) sentences.push(say.countdownContinues)
  if (stage === 'down' && owesStart) sentences.push(say.willStart)
  return sentences
}

function explainWaitForUps({ status }: Outage, { forcedFlag }: OutageContext, say: Texts): string {
  if (hasWarning(status, 'output-off')) return say.awaitsOutput
  if (status.isBatteryLow) return say.awaitsNotLow
  return forcedFlag === 'settled' ? say.awaitsNoFlag : say.stages['awaits-charge']
}

function chooseSilentSentences({ stage, status, owesStart, isStatusOutdated }: Outage, say: Texts): string[] {
  if (stage === 'down') return owesStart ? [say.stages.down, say.silentAfterShutdown] : [say.stages.down]
  if (status.source !== 'battery') return owesStart ? [say.silentAfterShutdown] : [say.silentOnMains]
  if (stage === 'no-rule' || stage === 'aborted') return [say.stages[stage]]

  return [isStatusOutdated ? say.readingTooOld : say.silentOnBattery]
}

function nameValues(
  outage: Outage,
  { cluster, rule, toCardTime }: OutageContext,
  reader: Reader,
): Record<string, string | number> {
  const { countdown, abortedBy, stableSinceMs, tryCount } = outage
  const values: Record<string, string | number> = { cluster, tries: tryCount }

  if (countdown?.state === 'running') values.time = moment(toCardTime(countdown.endsAtMs), reader, 'second')
  if (abortedBy !== undefined) values.who = reader.nameOf(abortedBy)
  if (rule) {
    const startAtMs = (stableSinceMs ?? outage.readAtMs) + rule.stableForMs
    values.runtimeLeft = formatDuration(rule.runtimeLeftMs / 1000)
    values.startTime = moment(toCardTime(startAtMs), reader, 'time')
    values.latestTime = moment(toCardTime(startAtMs + chargeWaitMs), reader, 'time')
  }
  return values
}

function listFields(outage: Outage, { job, toCardTime }: OutageContext, reader: Reader): Field[] {
  const { shown, beganAtMs, mainsBackAtMs, failureCount } = outage
  const { fields: names } = chooseOutageTexts(outage, reader.language)

  const fields: Field[] = [
    { name: names.battery, value: describeBattery(shown.status, reader.language) },
    { name: names.failed, value: moment(toCardTime(beganAtMs), reader) },
  ]
  if (mainsBackAtMs !== undefined)
    fields.push({ name: names.returned, value: moment(toCardTime(mainsBackAtMs), reader) })
  if (failureCount > 1) fields.push({ name: names.failures, value: String(failureCount) })

  fields.push({ name: names.read, value: moment(toCardTime(shown.atMs), reader, 'second'), weight: 'detail' })
  if (job !== undefined) fields.push({ name: names.job, value: shortJobId(job), weight: 'detail' })
  return fields
}

function createButton(button: keyof Texts['buttons'], { job }: OutageContext, say: Texts): Action {
  const label = say.buttons[button]
  if (button === 'abort') return createAbortButton(say)
  return commandButton(button === 'job' ? `job show ${job}` : `cluster ${button}`, label)
}
