/**
 * Aborts the countdown to an automatic shutdown on battery. Used by the Abort button and `cluster abort`, which both
 * check the user's role first.
 *
 * An abort races with the UPS monitor in each worker process, which may start the shutdown at the same moment. So we
 * write it to the audit trail first, and then check again inside an atomic update of the stored state. If it turns out
 * to be too late, we add a second audit entry, and the reply offers to cancel the shutdown job if that is still
 * running.
 */
import type { WriteAudit } from '../../../core/audit.ts'
import { interpolate, type Language } from '../../../core/language.ts'
import { commandButton, type Message, type Target } from '../../../core/message.ts'
import type { Access, Identity } from '../../../core/roles.ts'
import { hasEnded, type Outage } from './outage.ts'
import { nameRuleJob } from './rule-jobs.ts'
import { upsTexts } from './texts.ts'
import { type AbortResult, abort } from './ups-state.ts'
import type { UpsStore } from './ups-store.ts'

interface AbortRequest {
  cluster: string
  /** The outage's start time, which identifies it so that an old message can't abort a later countdown. */
  beganAtMs: number
  who: Identity
  target: Target
  /** The key of the chat message whose button was pressed, if any. */
  card?: string
}

export interface Countdowns {
  /** Returns the start time of the current outage, or `undefined` if there is none or it hasn't had a countdown. */
  findOutage(cluster: string): Promise<number | undefined>
  /** Tries to abort the countdown, and returns the reply for the user, even if it was too late. */
  abort(request: AbortRequest, language: Language): Promise<Message>
}

interface Dependencies {
  store: Pick<UpsStore, 'read' | 'update'>
  audit: WriteAudit
  access: Pick<Access, 'nameOf'>
  hash(value: unknown): string
}

interface Outcome {
  result: AbortResult
  outage: Outage | undefined
}

export const openCountdowns = (dependencies: Dependencies): Countdowns => ({
  async findOutage(cluster) {
    const { outage } = await dependencies.store.read(cluster)
    return outage?.countdown && !hasEnded(outage) ? outage.beganAtMs : undefined
  },
  async abort(request, language) {
    return describeOutcome(
      await abortCountdown(request, dependencies),
      { cluster: request.cluster, language },
      dependencies,
    )
  },
})

async function abortCountdown(
  { beganAtMs, ...request }: AbortRequest,
  { store, audit }: Dependencies,
): Promise<Outcome> {
  const { cluster, who } = request
  const entry = { ...request, action: 'cancel', line: 'abort cluster shutdown', path: 'cluster shutdown' }

  let state = await store.read(cluster)
  // `abort` is a pure function, so this is a dry run that changes nothing.
  let { result } = abort(state, beganAtMs, who)

  if (result === 'aborted') {
    // In the audit trail, `rejected` is the user's abort, and `refused` below means that it had no effect.
    await audit({ kind: 'rejected', ...entry })
    // Check again atomically, because the countdown may have ended since we read it.
    state = await store.update(cluster, (current) => {
      const aborted = abort(current, beganAtMs, who)
      result = aborted.result
      return aborted.state
    })
  }

  if (result !== 'aborted') await audit({ kind: 'refused', ...entry, result })
  return { result, outage: state.outage }
}

function describeOutcome(
  { result, outage }: Outcome,
  { cluster, language }: { cluster: string; language: Language },
  { access, hash }: Dependencies,
): Message {
  const texts = upsTexts[language].abort
  if (result === 'aborted' || result === 'aborted-before') {
    if (outage?.abortedBy === undefined) throw new Error('An aborted outage does not say who aborted it')
    const who = access.nameOf(outage.abortedBy)
    return { title: interpolate(texts[result], { cluster, who }), state: 'ok' }
  }

  const title = interpolate(texts[result], { cluster })
  if (result === 'over' || !outage?.order || outage.order.end) return { title, state: 'refused' }

  const cancel = commandButton(`job cancel ${nameRuleJob({ cluster, hash }, outage, outage.order)}`, texts.cancelJob)
  return { title, state: 'refused', text: texts.tooLateText, actions: [cancel] }
}
