/**
 * Types for the two kinds of exceptions to the weekly on-call rotation. With `oncall swap`, someone takes over the
 * shift for a while. With `oncall maintenance`, a user announces work so that the problems it causes don't alert
 * anyone. `OncallStore` stores both in Redis.
 */
import type { OncallPlan } from '../../../cluster/access/oncall-plan.ts'
import type { Identity } from '../../../core/roles.ts'

/** A period in which `person` takes over the shift. Times are in milliseconds, on the clock of `Oncall.now`. */
export interface Swap {
  id: string
  person: string
  from: number
  until: number
  by: Identity
}

/** The guest that a maintenance window covers. */
export interface MutedGuest {
  /** The guest's HA service ID, such as `vm:100`. */
  sid: string
  /** The name to show in chat messages, such as `VM 100 (web1)`. */
  title: string
  /** When the guest was muted, on the cluster's clock. Used to tell it from a later guest that reuses the VMID. */
  seenAtSeconds: number
}

/** A period of announced work. The problems that it is expected to cause are still shown, but alert nobody. */
export interface OncallMaintenanceWindow {
  id: string
  cluster: string
  /** The node that the window covers. If both `node` and `guest` are omitted, it covers the whole cluster. */
  node?: string
  guest?: MutedGuest
  /** The reason that the user gave. */
  why?: string | undefined
  from: number
  /** When the window ends, in milliseconds since the epoch. Moved up if someone ends the window early. */
  until: number
  /**
   * Set if the window lasts until its node is back online. `until` is at first the deadline for the node to go offline,
   * and becomes `openEndMs` once it has.
   */
  endsOnReturn?: true
  by: Identity
}

/** The value of `until` for a window without a fixed end. It is a far-future date, since a date is required. */
export const openEndMs = Date.UTC(9999, 0)

export const isOpenEnded = ({ until }: { until: number | string }): boolean => new Date(until).getTime() === openEndMs

/** The actor shown in the audit trail when Quorum changes a window automatically. */
export const watcherIdentity = 'quorum:watcher'

/** Access to the on-call schedule, swaps and maintenance windows, for commands and the alerting code. */
export interface Oncall {
  /** Returns the current time in milliseconds, on the clock that the rotation, swaps and windows use. */
  now(): number
  readonly plan: OncallPlan
  /** Returns the current, future and recently ended swaps, sorted by start time. */
  swaps(): Promise<Swap[]>
  addSwap(swap: Omit<Swap, 'id'>): Promise<Swap>
  /** Deletes a swap. `by` is for the audit trail. */
  deleteSwap(swap: Swap, by: Identity): Promise<void>
  windows(): Promise<OncallMaintenanceWindow[]>
  /**
   * Opens a maintenance window.
   * @param once the command's ID, so that a command that is repeated after a crash doesn't open a second window
   */
  openWindow(window: Omit<OncallMaintenanceWindow, 'id'>, once: string): Promise<OncallMaintenanceWindow>
  /** Makes a window open-ended. Does nothing if it has already ended. */
  keepWindowOpen(id: string, by: Identity): Promise<void>
  endWindow(id: string, by: Identity): Promise<'ended' | 'not-open'>
}
