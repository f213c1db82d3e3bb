/**
 * Types for a cluster's power supply, and the `Power` service through which commands and jobs read its UPS and its last
 * shutdown.
 *
 * We read a UPS through Network UPS Tools (NUT). An optional "UPS rule" in quorum.yaml shuts the cluster down before
 * the battery runs out, and starts it again when mains power returns.
 *
 * The rest of this folder:
 *
 * - `nut/` reads the UPS. `status.ts` parses one reply, and `judge.ts` evaluates it against the earlier replies.
 * - `ups/` decides when to shut down and when to start. Every worker process runs its monitor. The IDs of cards and
 *   jobs are derived from the outage, so each is created only once. `outage-reporter.ts` turns the outage into an
 *   incident, in a loop of its own, so that the shutdown doesn't wait for it.
 * - `answers/` has what replies say during an outage, and the words that abort the shutdown.
 * - `shutdown/` and `start/` implement the two jobs. They share one record with the UPS rule (`shutdown-record.ts`).
 * - `expected-events.ts` says which events open no incident, and `outage-follower.ts` does so between and after the
 *   jobs.
 */

import type { OwnPlaceSources } from '../../cluster/hosts/own-place.ts'
import type { ShutdownRecord } from './shutdown-record.ts'
import type { UpsState } from './ups/outage.ts'

/** The status of a UPS. Not every model reports its charge and remaining runtime. */
export interface UpsStatus {
  /** Where the power comes from. `calibration` is a deliberate battery test while mains power is available. */
  source: 'mains' | 'battery' | 'calibration'
  /** Whether the UPS, or NUT's primary `upsmon`, says that the battery is about to run out. */
  isBatteryLow: boolean
  /**
   * Set if NUT has announced a forced shutdown (FSD), meaning that the UPS will cut its output. We treat that as a low
   * battery even if mains power is available.
   */
  isForcedShutdown?: boolean
  /** Set if someone requested that forced shutdown while mains power was fine. */
  isOrderedOnMains?: boolean
  chargePercent?: number
  runtimeSeconds?: number
  warnings?: UpsWarning[]
  thresholds?: UpsThresholds
}

/** A condition that someone should look into, but that doesn't cause a shutdown. */
export type UpsWarning =
  | {
      kind: 'replace-battery' | 'bypass' | 'overload' | 'output-off' | 'discharging' | 'forced-flag'
      detail?: undefined
    }
  /** `detail` is the alarm's text, or the status words that we don't recognize. */
  | { kind: 'alarm' | 'unfamiliar'; detail: string }

/** The levels at which the UPS reports a low battery, which makes NUT's `upsmon` begin its own shutdown. */
export interface UpsThresholds {
  /** The NUT variable `battery.runtime.low`. */
  lowRuntimeSeconds?: number
  /** The NUT variable `battery.charge.low`. */
  lowChargePercent?: number
}

/** Why we couldn't read a UPS's status. None of these means that the power has failed. */
export type UpsFault = 'unreachable' | 'stale' | 'no-driver' | 'unknown-ups' | 'denied' | 'switched-off' | 'unreadable'

export type UpsReading =
  | { state: 'not-configured' }
  /** If the UPS stopped responding while a shutdown was due, `presumed` is the status that we continue with. */
  | { state: 'unknown'; fault: UpsFault; presumed?: UpsStatus }
  | ({ state: 'read' } & UpsStatus)

export interface UpsRule {
  /** On battery, the countdown to a shutdown begins when the remaining runtime falls to this. */
  runtimeLeftMs: number
  /** How long users have to abort the shutdown. */
  countdownMs: number
  /** On battery, how long a guest gets to shut down before it is forced off. */
  forceAfterMs: number
  /** How long mains power must have been back before we start the cluster. */
  stableForMs: number
}

export interface Power extends OwnPlaceSources {
  /** Returns the record of the cluster's latest shutdown, if there is one. */
  readShutdown(cluster: string): Promise<ShutdownRecord | undefined>
  saveShutdown(cluster: string, record: ShutdownRecord): Promise<void>

  /**
   * Queries the UPS and interprets the result in the same way as the background monitor. Takes a few seconds if the UPS
   * doesn't respond.
   */
  readUps(cluster: string): Promise<UpsReading>
  /** Queries the UPS without using earlier readings, so `FSD` is only a warning. Needs no Redis and never throws. */
  readRawUps(cluster: string): Promise<UpsReading>
  /** Returns the state that the background monitor has stored, without querying the UPS. */
  readUpsState(cluster: string): Promise<UpsState>
  /** Returns the cluster's UPS rule, or `undefined` unless it is enabled in quorum.yaml. */
  findUpsRule(cluster: string): UpsRule | undefined
}
