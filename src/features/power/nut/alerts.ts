/**
 * Tracks the problems of a UPS other than a power cut: it gives no status ("silence"), or it warns of something, such
 * as a worn battery. The functions are pure: they take the stored state and one poll, and return the next state.
 *
 * A problem begins in the phase `grace`, and becomes `alerted` only if it lasts, because a self-test or one lost reply
 * should not notify anybody. A problem that has ended is remembered for a while. If it returns in that time, its old
 * message is edited, so that a loose cable does not fill the channel.
 */
import type { UpsWarning } from '../power.ts'
import { silenceGraceMs, type UpsPoll, type UpsSilence, type WarningAlert } from '../ups/outage.ts'

/** A UPS that falls silent again within this time gets no second alert. */
const silenceRelapseWindowMs = 10 * 60_000
const warningRelapseWindowMs = 60 * 60_000

/** A self-test shows these for a while. The time for `OFF` is the default of upsmon's `OFFDURATION`. */
const selfTestMs: Partial<Record<UpsWarning['kind'], number>> = { 'output-off': 30_000, discharging: 60_000 }
/** Any other warning needs a second reading. */
const confirmMs = 1000

/** Each poll offers a message to the outbox for this long. The outbox forgets old messages, and would post a lasting warning again. */
const offerForMs = 60_000

export function followSilence(silence: UpsSilence | undefined, { reading, nowMs }: UpsPoll): UpsSilence | undefined {
  if (reading.state === 'unknown') {
    const { fault } = reading
    if (!silence) return { firstAtMs: nowMs, sinceMs: nowMs, fault, phase: 'grace' }
    if (silence.phase === 'back') return { ...silence, sinceMs: nowMs, fault, phase: 'relapse' }

    // The first fault stays on the alert, so that faults which take turns cause no edits.
    const isGraceOver = silence.phase !== 'alerted' && Math.abs(nowMs - silence.sinceMs) >= silenceGraceMs
    return isGraceOver ? { ...silence, fault, phase: 'alerted' } : silence
  }

  switch (silence?.phase) {
    case 'alerted':
      return { ...silence, phase: 'back', backAtMs: nowMs }
    case 'relapse':
      return { ...silence, phase: 'back' }
    case 'back':
      return nowMs - (silence.backAtMs ?? 0) < silenceRelapseWindowMs ? silence : undefined
    default:
      return undefined
  }
}

export function followWarnings(alerts: readonly WarningAlert[], facts: UpsPoll): WarningAlert[] {
  const { reading, nowMs } = facts
  if (reading.state === 'unknown') return alerts.map((alert) => endOffer(alert, facts))

  const { warnings = [] } = reading
  const updated = alerts.flatMap((alert) => {
    const current = warnings.find(({ kind }) => kind === alert.warning.kind)
    return followWarning(endOffer(alert, facts), current, nowMs) ?? []
  })
  const added = warnings
    .filter(({ kind }) => !alerts.some(({ warning }) => warning.kind === kind))
    .map((warning): WarningAlert => ({ warning, firstAtMs: nowMs, sinceMs: nowMs, phase: 'grace', isOffered: false }))
  return [...updated, ...added]
}

function followWarning(alert: WarningAlert, current: UpsWarning | undefined, nowMs: number): WarningAlert | undefined {
  const lastedMs = Math.abs(nowMs - alert.sinceMs)
  const enter = (phase: WarningAlert['phase']): WarningAlert => {
    return { ...alert, warning: current ?? alert.warning, phase, sinceMs: nowMs, isOffered: true }
  }

  switch (alert.phase) {
    case 'grace':
      if (!current) return undefined
      return lastedMs >= (selfTestMs[current.kind] ?? confirmMs) ? enter('alerted') : alert
    case 'alerted':
      if (!current) return enter('over')
      return current.detail === alert.warning.detail ? alert : enter('alerted')
    case 'over':
      if (current) return enter('alerted')
      return lastedMs < warningRelapseWindowMs ? alert : undefined
  }
}

/** The first poll of a process ends no offer, because the process before it may have been killed before it made one. */
function endOffer(alert: WarningAlert, { nowMs, witnessed }: UpsPoll): WarningAlert {
  const isDone = witnessed.sinceOwnPollMs !== undefined && Math.abs(nowMs - alert.sinceMs) >= offerForMs
  return isDone ? { ...alert, isOffered: false } : alert
}
