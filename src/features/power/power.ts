/** What commands and workers know about the power of a cluster. */
import type { ShutdownRecord } from './shutdown-record.ts'

/** What a UPS reports. Not every model measures its charge and its runtime. */
export interface UpsStatus {
  /** `calibration`: it runs on battery on purpose, and the mains are there. */
  source: 'mains' | 'battery' | 'calibration'
  /** The UPS or the primary of NUT says that the battery is about to end. */
  isBatteryLow: boolean
  /** NUT has announced that the UPS will cut its output (FSD). That counts as a low battery, whatever the mains do. */
  isForcedShutdown?: boolean
  chargePercent?: number
  runtimeSeconds?: number
}

/** Why a UPS gave no status. None of these means that the power has failed. */
export type UpsFault = 'unreachable' | 'stale' | 'no-driver' | 'unknown-ups' | 'denied' | 'switched-off' | 'unreadable'

export type UpsReading =
  | { state: 'not-configured' }
  | { state: 'unknown'; fault: UpsFault }
  | ({ state: 'read' } & UpsStatus)

/** The rule in quorum.yaml that shuts a cluster down on battery. */
export interface UpsRule {
  runtimeLeftMs: number
  countdownMs: number
  /** On battery, a guest that has not shut down after this time is stopped by force. */
  forceAfterMs: number
  /** The mains must be back for this long before the cluster is started. */
  stableForMs: number
}

/** Where quorum.yaml says that Quorum itself runs. */
export type OwnPlace = { kind: 'guest'; vmid: number } | { kind: 'node'; node: string } | { kind: 'not-stated' }

export interface Power {
  /** The newest shutdown of the cluster. */
  readShutdown(cluster: string): Promise<ShutdownRecord | undefined>
  saveShutdown(cluster: string, record: ShutdownRecord): Promise<void>

  /** Asks the UPS now. It answers within a few seconds and does not throw. */
  readUps(cluster: string): Promise<UpsReading>
  /** There is none unless quorum.yaml turns it on. */
  findUpsRule(cluster: string): UpsRule | undefined
  findOwnPlace(cluster: string): OwnPlace
}
