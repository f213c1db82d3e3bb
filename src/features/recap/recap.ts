/**
 * The data model of a recap: what happened in a cluster, on a node or to a guest during a period, and who did it. It
 * combines incidents, changes made through Quorum or directly in Proxmox, and failed backups. Times are milliseconds on
 * the cluster's clock.
 */
import type { Who } from '../../core/audit.ts'
import type { Incident } from '../incidents/incidents.ts'
import type { UnwatchedPeriod } from '../watch/unwatched.ts'

/** The changes that have a sentence of their own. */
export const guestVerbs = [
  'start',
  'stop',
  'shutdown',
  'reboot',
  'reset',
  'suspend',
  'resume',
  'create',
  'delete',
  'clone',
  'set',
  'migrate',
  'snapshot',
  'delsnapshot',
  'rollback',
  'restore',
  'template',
  'backup',
  'resize',
  'move',
] as const
export type GuestVerb = (typeof guestVerbs)[number]
export type NodeVerb = 'nodeReboot' | 'nodeShutdown' | 'wake' | 'drain' | 'undrain' | 'update' | 'drill' | 'maintenance'

export type Actor =
  | { kind: 'person'; who: Who }
  /** A user or token of Proxmox that acted outside Quorum. */
  | { kind: 'proxmox'; user: string }
  | { kind: 'ha' }
  /** HA and backups act as `root@pam`, so that a task alone does not tell them from a person. */
  | { kind: 'haOrRoot' | 'backupOrRoot' }
  /** Quorum's token, at a time for which the audit trail has no job. */
  | { kind: 'ownToken' }
  /** A node that starts or stops all its guests. */
  | { kind: 'node'; node: string }

export type ChangeAction =
  | { kind: 'guests'; verb: GuestVerb; destination?: string | undefined }
  | { kind: 'node'; verb: NodeVerb; node: string }
  | { kind: 'command' }
  /** Somebody aborted the countdown to the shutdown in a power cut. */
  | { kind: 'abort' }
  | { kind: 'task'; title: string }

/** `mixed`: it has ended, and may have left out some of its guests. `unconfirmed`: no end is recorded. */
export type Ending = 'done' | 'mixed' | 'failed' | 'cancelled' | 'unconfirmed'

/** Something that somebody did to the cluster, through Quorum or outside. */
export interface Change {
  atMs: number
  endMs: number
  actor: Actor
  deed: ChangeAction
  outcome: Ending
  cancelledBy?: Who | undefined
  /** Proxmox's own words for a failure. */
  error?: string | undefined
  vmids: number[]
  nodes: string[]
  approvers: Who[]
  /** It exists for a change through Quorum. */
  order?: RecordedOrder
}

export interface RecordedOrder {
  path: string
  /** The title of its plan, in the language in which it was ordered. */
  title?: string | undefined
  upids: string[]
}

export interface FailedBackup {
  atMs: number
  node: string
  upid: string
  /** A backup job has none if its log blames no guest, or was not read. */
  vmid?: number
  error: string
  /** When the guest was next backed up. */
  laterSuccess: number | 'none' | 'unknown'
  /** Who ordered it through Quorum. */
  requester?: Actor | undefined
}

/** Something that could not be read, so that the recap may lack what happened there. */
export type RecapGap =
  | { kind: 'cluster' | 'modifiedTrail' | 'backupLogs' }
  | { kind: 'unwatched'; period: UnwatchedPeriod }
  | { kind: 'nodes'; nodes: string[]; areSpares?: true }
  | { kind: 'oldTasks'; nodes: string[]; beforeMs: number }
  | { kind: 'oldTrail' | 'oldIncidents' | 'oldUnwatched'; beforeMs: number }

export type RecapSubject =
  | { kind: 'cluster' }
  | { kind: 'node'; node: string }
  /** The guest had its VMID from `fromMs` until `untilMs`. Both are infinite unless a deletion is known. */
  | { kind: 'guest'; vmid: number; name: string; fromMs: number; untilMs: number }

export interface Recap {
  cluster: string
  subject: RecapSubject
  sinceMs: number
  nowMs: number
  /** Each list begins with the oldest. */
  openIncidents: Incident[]
  pastIncidents: Incident[]
  /** The names of the guests that do not answer now and have no open incident about that, because somebody resolved it. */
  silentGuests?: string[]
  changes: Change[]
  failedBackups: FailedBackup[]
  /** Backups that succeeded and were not ordered through Quorum. */
  routineBackupCount: number
  /** The nodes that are off on purpose. */
  spares?: readonly string[] | undefined
  gaps: RecapGap[]
  /** The name of the guest that had a VMID at a time. */
  nameGuest(vmid: number, atMs: number): string
}
