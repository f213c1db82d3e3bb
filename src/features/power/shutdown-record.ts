/**
 * The record that `cluster shutdown` stores in Redis, so that `cluster start` can restore the cluster as it was.
 *
 * Apart from HA guests, Proxmox doesn't remember which guests were running: a booting node just starts those with the
 * `onboot` option. The record therefore lists the guests that were running and those that were off, and what the
 * shutdown changed in HA and Ceph. Each change is stored here before it is made.
 *
 * A start removes each entry once it has restored it, so until the phase is `started`, the record describes the
 * remaining work.
 *
 * Both jobs and the UPS rule share this record, and store each change in it before they make it. Its phase goes from
 * `stopping` to `down`, `starting` and `started`. A start may follow a shutdown that ended halfway, and a shutdown that
 * interrupts a start keeps the list of guests to start.
 */
import type { Startup } from '../../cluster/guests/config/startup.ts'
import type { Language } from '../../core/language.ts'
import type { Target } from '../../core/message.ts'

/**
 * How far the cycle of shutdown and start has got:
 *
 * - `stopping`: a shutdown is running, or ended before the nodes were told to shut down.
 * - `down`: the nodes have been told to shut down.
 * - `starting`: a start is running, or ended with work left to do.
 * - `started`: there is nothing left to restore.
 *
 * A start may also follow a shutdown that ended in `stopping`. A shutdown may also follow a start that ended in
 * `starting`, and then keeps the list of guests to start.
 */
export type ShutdownPhase = 'stopping' | 'down' | 'starting' | 'started'

export type OrderedBy = 'person' | 'ups'

/** A guest that was running when the shutdown began. */
export interface RecordedGuest {
  vmid: number
  kind: 'qemu' | 'lxc'
  name: string
  node: string
  startup: Startup
  isHaManaged: boolean
  /** When the guest's shutdown began, on Proxmox's clock. Its downtime is counted from then. */
  stoppedAtSeconds?: number
  /** Set if the guest ignored the shutdown request and was forced off. */
  wasForced?: boolean
}

/** A node that was online when the shutdown began. */
export interface RecordedNode {
  name: string
  isCephMonitor: boolean
  /** When we told the node to shut down. Stored before sending, so if it is missing, we haven't shut the node down. */
  commandedAtMs?: number
  /** The same moment on Proxmox's clock. The node is back once it has booted after this time. */
  commandedAtSeconds?: number
}

/**
 * What the shutdown did to HA:
 *
 * - `disarmed`: it disarmed HA with the mode `ignore`.
 * - `guests-stopped`: it stopped guests through HA, which sets their HA state to `stopped`.
 */
export type HaRelease = 'none' | 'disarmed' | 'guests-stopped'

/** The measurements of a shutdown that ran to completion. */
export interface MeasuredShutdown {
  durationMs: number
  guestCount: number
  endedAtMs: number
}

/**
 * We store each change here before making it, so the record may list more than was done, but never less.
 *
 * If a new shutdown finds a record that isn't in the phase `started`, it continues that record, because the guests
 * listed there still need to be started again.
 */
export interface ShutdownRecord {
  /** The ID of the job that created this record. */
  id: string
  phase: ShutdownPhase
  orderedBy: OrderedBy
  beganAtMs: number
  /** When a shutdown job last updated the record to show that it is still running. */
  updatedAtMs?: number
  /** When the guests were read, on Proxmox's clock. Used to tell them from later guests that reuse a VMID. */
  seenAtSeconds: number
  /** The latest shutdown job, and the chat message (`card`) that shows its progress. */
  shown: { job: string; card: string; target: Target; language: Language; tz: string }

  guests: RecordedGuest[]
  /** The guests that were already off. Proxmox starts them on boot anyway if they have `onboot`. */
  offVmids: number[]
  nodes: RecordedNode[]
  haChange: HaRelease
  /** The HA resources that we changed from `started` to `ignored`. We leave those in other states alone. */
  ignoredSids?: string[]
  /** The Ceph flags that the shutdown set, excluding any that were already set. */
  cephFlags: string[]

  /**
   * When we concluded that the cluster was brought back by hand, after it had quorum for ten minutes without a shutdown
   * or start. The record stays open.
   */
  backByHandAtMs?: number

  /** The measurements of this shutdown once it has finished, and of the previous one until then. */
  lastMeasured?: MeasuredShutdown
}
