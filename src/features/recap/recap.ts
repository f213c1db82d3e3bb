/**
 * The data model of a recap: what happened in a cluster, on a node or to a guest during a period, and who did it. A
 * recap combines incidents, changes made through Quorum or directly in Proxmox, and failed backups. All times are in
 * milliseconds on the cluster's clock.
 */
import type { AuditedGuest, Who } from '../../core/audit.ts'
import type { Incident } from '../incidents/incidents.ts'
import type { MonitoringGap } from '../watch/monitoring-gap.ts'

/** The guest changes for which we have a specific sentence, such as "Ana rebooted web1". */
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

/** Who made a change. `person` is a user who made it through Quorum. */
export type Actor =
  | { kind: 'person'; who: Who }
  /** A Proxmox user or token that acted outside Quorum. */
  | { kind: 'proxmox'; user: string }
  | { kind: 'ha' }
  /** We can't tell which of the two it was, because HA and backup jobs also act as `root@pam`. */
  | { kind: 'haOrRoot' | 'backupOrRoot' }
  /** Quorum's API token, used at a time for which the audit trail has no job. */
  | { kind: 'ownToken' }
  /** A node that was starting or stopping all its guests, for example at boot. */
  | { kind: 'node'; node: string }

export type ChangeAction =
  | { kind: 'guests'; verb: GuestVerb; destination?: string | undefined }
  | { kind: 'node'; verb: NodeVerb; node: string }
  /** Any other Quorum command. The recap quotes its title. */
  | { kind: 'command' }
  /** A user aborted the shutdown countdown during a power cut. */
  | { kind: 'abort' }
  /** Any other Proxmox task. */
  | { kind: 'task'; title: string }

/**
 * How a change ended. `mixed`: it finished, but may have left out some guests. `unconfirmed`: no result is recorded.
 */
export type Ending = 'done' | 'mixed' | 'failed' | 'cancelled' | 'unconfirmed'

/** Something that was done to the cluster, either through Quorum or directly in Proxmox. */
export interface Change {
  atMs: number
  endMs: number
  actor: Actor
  /** What was done. */
  deed: ChangeAction
  outcome: Ending
  cancelledBy?: Who | undefined
  /** Proxmox's error message, if the change failed. */
  error?: string | undefined
  vmids: number[]
  nodes: string[]
  approvers: Who[]
  /** The user's request, if the change was a Quorum job. */
  order?: RecordedOrder
}

export interface RecordedOrder {
  /** The command without its arguments, such as `vm start`. */
  path: string
  /** The title of the planned change, in the language of the request. */
  title?: string | undefined
  /** Undefined if the audit entry doesn't store the guests. Use `listOrderedGuests` to read them. */
  guests?: readonly AuditedGuest[] | undefined
  /** The IDs of the Proxmox tasks that the job started. */
  upids: string[]
}

export interface FailedBackup {
  atMs: number
  node: string
  upid: string
  /** Undefined for a backup job whose log wasn't read or doesn't attribute the failure to a guest. */
  vmid?: number
  error: string
  /** When the guest was next backed up successfully. */
  laterSuccess: number | 'none' | 'unknown'
  /** Who requested the backup, if it was started through Quorum. */
  requester?: Actor | undefined
}

/**
 * Data that is unavailable, so the recap may be missing events. The `old…` kinds mean that a source has nothing from
 * before `beforeMs`, and `unwatched` is a period when Quorum wasn't monitoring the cluster.
 */
export type RecapGap =
  // The cluster didn't respond, audit entries were tampered with, or we can't tell whose backups failed in a job.
  | { kind: 'cluster' | 'modifiedTrail' | 'backupLogs' }
  | { kind: 'unwatched'; period: MonitoringGap }
  // These nodes' tasks couldn't be read. `areSpares` is set if they are all powered off on purpose.
  | { kind: 'nodes'; nodes: string[]; areSpares?: true }
  | { kind: 'oldTasks'; nodes: string[]; beforeMs: number }
  | { kind: 'oldTrail' | 'oldIncidents' | 'oldUnwatched'; beforeMs: number }

export type RecapSubject =
  | { kind: 'cluster' }
  | { kind: 'node'; node: string }
  /** The guest had its VMID from `fromMs` until `untilMs`. Each bound is infinite unless a deletion is known. */
  | { kind: 'guest'; vmid: number; name: string; fromMs: number; untilMs: number }

export interface Recap {
  cluster: string
  subject: RecapSubject
  sinceMs: number
  nowMs: number
  /** The incidents, changes and failed backups are all sorted oldest first. */
  openIncidents: Incident[]
  pastIncidents: Incident[]
  /** The names of guests that aren't responding now but have no open incident for it, because a user resolved it. */
  silentGuests?: string[]
  changes: Change[]
  failedBackups: FailedBackup[]
  /** The number of successful backups that weren't requested through Quorum. */
  routineBackupCount: number
  /** The nodes that are powered off on purpose. */
  spares?: readonly string[] | undefined
  gaps: RecapGap[]
  /** Returns the name of the guest that had this VMID at the given time. */
  nameGuest(vmid: number, atMs: number): string
}
