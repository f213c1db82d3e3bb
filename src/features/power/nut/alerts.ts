/**
 * Tracks UPS problems other than a power cut: the UPS doesn't report a status ("silence"), or it has a warning such as
 * a worn battery. The functions are pure. They take the stored state and one poll, and return the next state.
 *
 * A problem starts in the `grace` phase and only becomes `alerted` if it persists, because a self-test or a single lost
 * response shouldn't notify anyone. We remember a problem for a while after it ends. If it comes back in that time, we
 * edit its old chat message, so that a loose cable doesn't flood the channel.
 */
import type { UpsWarning } from '../power.ts'
import { silenceGraceMs, type UpsPoll, type UpsSilence, type WarningAlert } from '../ups/outage.ts'

/** If the UPS goes silent again within this time, we reuse the earlier alert. */
const silenceRelapseWindowMs = 10 * 60_000
const warningRelapseWindowMs = 60 * 60_000

/**
 * How long these warnings must persist, since a self-test also causes them for a while. The time for `output-off` is
 * the default of upsmon's `OFFDURATION`.
 */
const selfTestMs: Partial<Record<UpsWarning['kind'], number>> = { 'output-off': 30_000, discharging: 60_000 }
/** How long any other warning must persist, so that it is confirmed by a second reading. */
const confirmMs = 1000

/**
 * How long after a change we keep passing a warning's message to the outbox (`isOffered`). We have to stop at some
 * point, because the outbox forgets old messages and would post a long-lasting warning again.
 */
const offerForMs = 60_000

/**
 * Returns the next state of the silence, or `undefined` if there is nothing left to track. The phases are:
 *
 * - `grace` → `alerted` if the silence persists
 * - `alerted` → `back` when the UPS responds again
 * - `back` → `relapse` if it goes silent again soon. Like `grace`, that becomes `alerted` if it persists.
 */
export function followSilence(silence: UpsSilence | undefined, { reading, nowMs }: UpsPoll): UpsSilence | undefined {
  if (reading.state === 'unknown') {
    const { fault } = reading
    if (!silence) return { firstAtMs: nowMs, sinceMs: nowMs, fault, phase: 'grace' }
    if (silence.phase === 'back') return { ...silence, sinceMs: nowMs, fault, phase: 'relapse' }

    // Once alerted, keep the same fault, so that alternating faults don't cause constant edits.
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

/** Advances the known warnings and starts tracking new ones. Their phases don't change while the UPS is silent. */
export function followWarnings(alerts: readonly WarningAlert[], poll: UpsPoll): WarningAlert[] {
  const { reading, nowMs } = poll
  if (reading.state === 'unknown') return alerts.map((alert) => endOffer(alert, poll))

  const { warnings = [] } = reading
  const updated = alerts.flatMap((alert) => {
    const current = warnings.find(({ kind }) => kind === alert.warning.kind)
    return followWarning(endOffer(alert, poll), current, nowMs) ?? []
  })
  const added = warnings
    .filter(({ kind }) => !alerts.some(({ warning }) => warning.kind === kind))
    .map((warning): WarningAlert => ({ warning, firstAtMs: nowMs, sinceMs: nowMs, phase: 'grace', isOffered: false }))
  return [...updated, ...added]
}

/** Returns the next state of one warning, or `undefined` to forget it. `current` is undefined if it has cleared. */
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
      // Update the message if the details have changed, such as the text of an alarm.
      return current.detail === alert.warning.detail ? alert : enter('alerted')
    case 'over':
      if (current) return enter('alerted')
      return lastedMs < warningRelapseWindowMs ? alert : undefined
  }
}

/**
 * Clears `isOffered` after `offerForMs`. Never does so on a process's first poll (when `sinceOwnPollMs` is undefined),
 * because the previous process may have been killed before it passed the message to the outbox.
 */
function endOffer(alert: WarningAlert, { nowMs, witnessed }: UpsPoll): WarningAlert {
  const isDone = witnessed.sinceOwnPollMs !== undefined && Math.abs(nowMs - alert.sinceMs) >= offerForMs
  return isDone ? { ...alert, isOffered: false } : alert
}
