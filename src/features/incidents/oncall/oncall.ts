import type { OncallPlan } from '../../../cluster/access/oncall-plan.ts'
import type { Identity } from '../../../core/roles.ts'

/** A person who takes over for a time. Milliseconds, the clock of `Oncall.now`. */
export interface Swap {
  id: string
  person: string
  from: number
  until: number
  by: Identity
}

/** The guest of a maintenance window. */
export interface MutedGuest {
  /** As HA names it: `vm:100`. */
  sid: string
  /** As cards name it: `VM 100 (web1)`. */
  title: string
  /** When it was muted, on the cluster's clock. A guest that gets its VMID later is another one. */
  seenAtSeconds: number
}

/** A maintenance window: problems that the work is expected to cause are shown but notify nobody. */
export interface OncallMaintenanceWindow {
  id: string
  cluster: string
  /** A window with neither a node nor a guest covers the whole cluster. */
  node?: string
  guest?: MutedGuest
  /** The reason that the person gave. */
  why?: string | undefined
  from: number
  /** Its end; earlier than planned if somebody ended it. */
  until: number
  /** It lasts until its node is back. `until` is first the time by which the node must go off, and then `openEndMs`. */
  endsOnReturn?: true
  by: Identity
}

/** Stands for "no end" in a stored window, which needs a date. */
export const openEndMs = Date.UTC(9999, 0)

export const isOpenEnded = ({ until }: { until: number | string }): boolean => new Date(until).getTime() === openEndMs

/** Who changes a window in the audit trail, when no person does. */
export const watcherIdentity = 'quorum:watcher'

/** What commands and on-call can do with swaps and maintenance windows. */
export interface Oncall {
  /** Milliseconds: the clock for rotation, swaps and windows. */
  now(): number
  readonly plan: OncallPlan
  /** Current, future and lately ended ones, by their beginning. */
  swaps(): Promise<Swap[]>
  addSwap(swap: Omit<Swap, 'id'>): Promise<Swap>
  windows(): Promise<OncallMaintenanceWindow[]>
  /** @param once id of the command: if a crashed process repeats it, the window is not opened twice */
  openWindow(window: Omit<OncallMaintenanceWindow, 'id'>, once: string): Promise<OncallMaintenanceWindow>
  /** Takes the end from a window that is still open. */
  keepWindowOpen(id: string, by: Identity): Promise<void>
  endWindow(id: string, by: Identity): Promise<'ended' | 'not-open'>
}
