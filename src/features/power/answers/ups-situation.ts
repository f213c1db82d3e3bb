/**
 * Finds out what a chat reply should say about the cluster's UPS, without being slowed down by an unresponsive UPS.
 *
 * A monitor in each worker process polls the UPS and stores its state. But that state is as old as the last poll, and
 * isn't updated at all while no worker is running. So we also query the UPS directly through its NUT (Network UPS
 * Tools) server. If that takes more than 300 ms, we fall back to the stored state.
 */
import { tryWithin } from '../../../core/time-limit.ts'
import type { Power, UpsFault, UpsReading, UpsStatus, UpsWarning } from '../power.ts'
import { hasEnded, type Outage, type UpsState } from '../ups/outage.ts'

export interface OnBattery {
  kind: 'on-battery'
  status: UpsStatus
  /** The monitor's record of the power cut. Undefined in the first seconds, before the monitor has noticed it. */
  outage: Outage | undefined
  /** When the UPS last reported a status. Only set if it has stopped responding. */
  lastAnswerAtMs?: number
}

export type UpsSituation =
  | { kind: 'fine' }
  | { kind: 'silent'; fault: UpsFault }
  | { kind: 'warning'; warnings: UpsWarning[]; isBatteryLow: boolean }
  | OnBattery

/** A short timeout is enough, because the NUT server responds from memory within milliseconds. */
const readTimeoutMs = 300
/** The timeout if the monitor already knows that the UPS isn't responding. */
const silentUpsTimeoutMs = 20

/** Returns whether the automatic shutdown is counting down or waiting to retry, so that a user can abort it. */
export const isAbortable = ({ stage }: Outage): boolean => stage === 'counting' || stage === 'shutdown-retry'

export async function readUpsSituation(power: Power, cluster: string): Promise<UpsSituation> {
  const state = await power.readUpsState(cluster)
  const reading = await readQuickly(power, cluster, state)
  if (reading?.state === 'not-configured') return { kind: 'fine' }

  const outage = state.outage && !hasEnded(state.outage) ? state.outage : undefined
  if (reading?.state === 'read') {
    if (reading.source === 'battery') return { kind: 'on-battery', status: reading, outage }
    return judgeWarnings(reading.warnings ?? [], { isBatteryLow: reading.isBatteryLow && reading.source === 'mains' })
  }

  // We have no fresh status, so use the stored one if it says that the UPS is on battery.
  if (outage?.status.source === 'battery' && !outage.isStatusOutdated) {
    const onBattery: OnBattery = { kind: 'on-battery', status: outage.status, outage }
    return reading ? { ...onBattery, lastAnswerAtMs: outage.readAtMs } : onBattery
  }
  // At this point, a `reading` means that the UPS is silent. Without one it was only slow, so use the stored warnings.
  if (reading) return { kind: 'silent', fault: reading.fault }

  const warnings = (state.alerts ?? []).filter(({ phase }) => phase !== 'over').map(({ warning }) => warning)
  return judgeWarnings(warnings, { isBatteryLow: false })
}

/** Queries the UPS with a short timeout. Returns `undefined` if it timed out but the monitor still gets responses. */
async function readQuickly(power: Power, cluster: string, { silence }: UpsState): Promise<UpsReading | undefined> {
  if (!silence || silence.phase === 'back') return tryWithin(readTimeoutMs, () => power.readUps(cluster))

  // Query even a silent UPS, in case it was removed from quorum.yaml since. `readUps` reports that immediately.
  const reading = await tryWithin(silentUpsTimeoutMs, () => power.readUps(cluster))
  return reading ?? { state: 'unknown', fault: silence.fault }
}

const judgeWarnings = (warnings: UpsWarning[], { isBatteryLow }: { isBatteryLow: boolean }): UpsSituation =>
  warnings.length > 0 || isBatteryLow ? { kind: 'warning', warnings, isBatteryLow } : { kind: 'fine' }
