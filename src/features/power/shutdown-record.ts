/**
 * What `cluster shutdown` stores in Redis, so that `cluster start` can put the cluster back as it was.
 *
 * Outside HA, Proxmox does not remember which guests ran: a node that boots starts those with the option `onboot`. The
 * record therefore lists the guests that ran and those that were off, and what the shutdown changed in HA and Ceph. A
 * start removes each entry that it has restored, so a record that is not `started` describes the work that remains.
 */
import type { Startup } from '../../cluster/guests/config/startup.ts'
import type { Language } from '../../core/language.ts'
import type { Target } from '../../core/message.ts'

/**
 * `stopping`: a shutdown runs, or has ended before the nodes got their command. `down`: the nodes have got it. `starting`: a start
 * runs, or has ended with work left. `started`: nothing is left to put back.
 */
export type ShutdownPhase = 'stopping' | 'down' | 'starting' | 'started'

export type OrderedBy = 'person' | 'ups'

/** A guest that ran when the shutdown began. */
export interface RecordedGuest {
  vmid: number
  kind: 'qemu' | 'lxc'
  name: string
  node: string
  startup: Startup
  isHaManaged: boolean
  /** When its shutdown began, on the clock of Proxmox. Its downtime counts from then. */
  stoppedAtSeconds?: number
  /** It ignored the shutdown and was stopped by force. */
  wasForced?: boolean
}

/** A node that was online when the shutdown began. */
export interface RecordedNode {
  name: string
  isCephMonitor: boolean
  /** Stored before the command is sent. Quorum has not shut down a node that lacks it. */
  commandedAtMs?: number
  /** The same moment on the clock of Proxmox. The node is back once it has booted after it. */
  commandedAtSeconds?: number
}

/** `disarmed`: with the mode `ignore`. `guests-stopped`: guests were stopped through HA, which sets them to `stopped`. */
export type HaRelease = 'none' | 'disarmed' | 'guests-stopped'

/** A shutdown that ran to its end. */
export interface MeasuredShutdown {
  durationMs: number
  guestCount: number
  endedAtMs: number
}

/**
 * Each change is stored here before it is made, so the record may name more than was done, and never less. A shutdown that finds a
 * record in another phase than `started` continues it, because the guests that it lists are still owed their start.
 */
export interface ShutdownRecord {
  /** The job that began this record. */
  id: string
  phase: ShutdownPhase
  orderedBy: OrderedBy
  beganAtMs: number
  /** When a shutdown job has last shown that it runs. */
  updatedAtMs?: number
  /** When the guests were read, on the clock of Proxmox. It tells each from a later guest with the same VMID. */
  seenAtSeconds: number
  /** The newest shutdown job and its card. */
  shown: { job: string; card: string; target: Target; language: Language; tz: string }

  guests: RecordedGuest[]
  /** The guests that existed and did not run. Proxmox starts those with `onboot` by itself. */
  offVmids: number[]
  nodes: RecordedNode[]
  haChange: HaRelease
  /** The HA resources that were `started` and are set to `ignored`. Resources in any other state are not changed. */
  ignoredSids?: string[]
  /** The flags that were not set before. */
  cephFlags: string[]

  /** When the cluster had had quorum for ten minutes without a shutdown or start: people run it, although this record is open. */
  backByHandAtMs?: number

  /** This shutdown once it has ended, and until then the one before it. */
  lastMeasured?: MeasuredShutdown
}
