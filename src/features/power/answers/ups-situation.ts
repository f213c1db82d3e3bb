/**
 * Finds what an answer in the chat must say about the cluster's UPS, without waiting for a UPS that does not respond.
 *
 * A monitor in each worker process polls the UPS and stores its state. That state is one poll old, and is not updated
 * while no worker runs. So the UPS is also asked directly, through its server of Network UPS Tools (NUT), but for at
 * most 300 ms. Without a reply in that time, the stored state decides.
 */
import { tryWithin } from '../../../core/try-within.ts'
import type { Power, UpsFault, UpsReading, UpsStatus, UpsWarning } from '../power.ts'
import { hasEnded, type Outage, type UpsState } from '../ups/outage.ts'

export interface OnBattery {
  kind: 'on-battery'
  status: UpsStatus
  /** The monitor has none yet in the first seconds of a cut. */
  outage: Outage | undefined
  /** When the UPS last gave a status. It is set only if the UPS has stopped answering. */
  lastAnswerAtMs?: number
}

export type UpsSituation =
  | { kind: 'fine' }
  | { kind: 'silent'; fault: UpsFault }
  | { kind: 'warning'; warnings: UpsWarning[]; isBatteryLow: boolean }
  | OnBattery

/** NUT's server answers from its memory, within milliseconds. */
const readTimeoutMs = 300
const silentUpsTimeoutMs = 20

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

  if (outage?.status.source === 'battery' && !outage.isStatusOutdated) {
    const onBattery: OnBattery = { kind: 'on-battery', status: outage.status, outage }
    return reading ? { ...onBattery, lastAnswerAtMs: outage.readAtMs } : onBattery
  }
  if (reading) return { kind: 'silent', fault: reading.fault }

  const warnings = (state.alerts ?? []).filter(({ phase }) => phase !== 'over').map(({ warning }) => warning)
  return judgeWarnings(warnings, { isBatteryLow: false })
}

/** There is no reading if the UPS is slow, while the monitor still gets its answers. */
async function readQuickly(power: Power, cluster: string, { silence }: UpsState): Promise<UpsReading | undefined> {
  if (!silence || silence.phase === 'back') return tryWithin(readTimeoutMs, () => power.readUps(cluster))

  // The UPS may have been removed from quorum.yaml since the silence was stored. `readUps` reports that at once.
  const reading = await tryWithin(silentUpsTimeoutMs, () => power.readUps(cluster))
  return reading ?? { state: 'unknown', fault: silence.fault }
}

const judgeWarnings = (warnings: UpsWarning[], { isBatteryLow }: { isBatteryLow: boolean }): UpsSituation =>
  warnings.length > 0 || isBatteryLow ? { kind: 'warning', warnings, isBatteryLow } : { kind: 'fine' }
