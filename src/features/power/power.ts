/**
 * The types and the service through which commands and jobs learn about the power of a cluster: its UPS, and its last
 * shutdown.
 *
 * A UPS is read through Network UPS Tools (NUT). The optional UPS rule in quorum.yaml shuts the cluster down before the
 * battery is empty, and starts it again when the mains are back.
 */

import type { OwnPlaceSources } from '../../cluster/hosts/own-place.ts'
import type { ShutdownRecord } from './shutdown-record.ts'
import type { UpsState } from './ups/outage.ts'

/** What a UPS reports. Not every model measures its charge and its runtime. */
export interface UpsStatus {
  /** `calibration`: it runs on battery on purpose, and the mains are there. */
  source: 'mains' | 'battery' | 'calibration'
  /** The UPS or the primary of NUT says that the battery is about to end. */
  isBatteryLow: boolean
  /** NUT has announced that the UPS will cut its output (FSD). That counts as a low battery, whatever the mains do. */
  isForcedShutdown?: boolean
  /** That announcement was somebody's order while the mains were there, so the power has not failed. */
  isOrderedOnMains?: boolean
  chargePercent?: number
  runtimeSeconds?: number
  warnings?: UpsWarning[]
  thresholds?: UpsThresholds
}

/** Something that a person should look at, and that shuts nothing down. */
export type UpsWarning =
  | {
      kind: 'replace-battery' | 'bypass' | 'overload' | 'output-off' | 'discharging' | 'forced-flag'
      detail?: undefined
    }
  /** `detail` is the text of the alarm, or the unfamiliar words. */
  | { kind: 'alarm' | 'unfamiliar'; detail: string }

/** When the UPS calls its battery low, at which NUT's `upsmon` begins a shutdown of its own. */
export interface UpsThresholds {
  /** `battery.runtime.low` */
  lowRuntimeSeconds?: number
  /** `battery.charge.low` */
  lowChargePercent?: number
}

/** Why a UPS gave no status. None of these means that the power has failed. */
export type UpsFault = 'unreachable' | 'stale' | 'no-driver' | 'unknown-ups' | 'denied' | 'switched-off' | 'unreadable'

export type UpsReading =
  | { state: 'not-configured' }
  /** `presumed`: the UPS fell silent on battery, and the shutdown goes on with this status. */
  | { state: 'unknown'; fault: UpsFault; presumed?: UpsStatus }
  | ({ state: 'read' } & UpsStatus)

export interface UpsRule {
  runtimeLeftMs: number
  countdownMs: number
  /** On battery, a guest that has not shut down after this time is stopped by force. */
  forceAfterMs: number
  /** The mains must be back for this long before the cluster is started. */
  stableForMs: number
}

export interface Power extends OwnPlaceSources {
  /** The newest shutdown of the cluster. */
  readShutdown(cluster: string): Promise<ShutdownRecord | undefined>
  saveShutdown(cluster: string, record: ShutdownRecord): Promise<void>

  /** Asks the UPS now, and judges its answer as the monitor does. A silent UPS takes a few seconds. */
  readUps(cluster: string): Promise<UpsReading>
  /** The answer alone, in which `FSD` is only a warning. It needs no Redis and does not throw. */
  readRawUps(cluster: string): Promise<UpsReading>
  /** What the monitor has stored. It does not ask the UPS. */
  readUpsState(cluster: string): Promise<UpsState>
  /** There is none unless quorum.yaml turns it on. */
  findUpsRule(cluster: string): UpsRule | undefined
}
