/**
 * The interface of the Proxmox client. The methods are in calls/, with the path that each requests; the types of their
 * answers are in replies/.
 *
 * Every answer has been parsed: booleans are booleans, numbers are numbers, absent means absent.
 * Calls fail with `PveError` (Proxmox refused), `Unreachable` (no endpoint answered) or `OutcomeUnknown` (a write was sent
 * and its answer lost: look for its effect, never send it again).
 */

import type { Secret } from '../core/secret.ts'
import type { accessReads, accessWrites } from './calls/access.ts'
import type { backupReads, backupWrites } from './calls/backup.ts'
import type { cephReads, cephRootWrites, cephWrites } from './calls/ceph.ts'
import type { clusterReads, clusterWrites } from './calls/cluster.ts'
import type { guestReads, guestWrites } from './calls/guest.ts'
import type { haReads, haWrites } from './calls/ha.ts'
import type { healthReads, healthWrites } from './calls/health.ts'
import type { hostReads, hostWrites } from './calls/host.ts'
import type { qdeviceReads } from './calls/qdevice.ts'
import type { rootWrites } from './calls/root.ts'
import type { screenWrites } from './calls/screen.ts'
import type { storageReads, storageWrites } from './calls/storage.ts'
import type { taskReads, taskWrites } from './calls/task.ts'
import type { usageReads } from './calls/usage.ts'
import type { nodeReads } from './find-nodes.ts'
import type { CallOptions } from './http/call-options.ts'
import type { Pace } from './http/pace.ts'
import type { Version } from './replies/cluster.ts'
import type { HaAffinities } from './replies/ha-config.ts'

export type * from './replies/access.ts'
export type * from './replies/ceph.ts'
export type * from './replies/ceph-status.ts'
export type * from './replies/cluster.ts'
export type * from './replies/guest.ts'
export type * from './replies/ha.ts'
export type * from './replies/ha-config.ts'
export type * from './replies/host.ts'
export type * from './replies/network.ts'
export type * from './replies/resources.ts'
export type * from './replies/screen.ts'
export type * from './replies/storage.ts'
export type * from './replies/task.ts'
export type * from './replies/usage.ts'

/** Features of the cluster's version. Whether HA can be disarmed shows in the `fencing` entry of the HA status. */
export interface Capabilities {
  version: Version
}

/** Read-only calls. A token with the role PVEAuditor is enough for most; calls/ notes the exceptions. */
export interface Proxmox
  extends ReturnType<typeof accessReads>,
    ReturnType<typeof backupReads>,
    ReturnType<typeof cephReads>,
    ReturnType<typeof clusterReads>,
    ReturnType<typeof guestReads>,
    ReturnType<typeof haReads>,
    ReturnType<typeof healthReads>,
    ReturnType<typeof hostReads>,
    Omit<ReturnType<typeof nodeReads>, 'getMembers'>,
    ReturnType<typeof qdeviceReads>,
    ReturnType<typeof storageReads>,
    ReturnType<typeof taskReads>,
    ReturnType<typeof usageReads> {
  /** The name of the cluster in our configuration. */
  readonly cluster: string
  /** The address of the web interface: the first configured endpoint. */
  readonly webUrl: string
  /** `user@realm` and token name that these calls are made as. */
  readonly identity: { user: string; tokenid?: string }
  /** Gives time limits over several reads, which follow how fast the cluster answers. */
  readonly pace: Pace
  capabilities(options?: CallOptions): Promise<Capabilities>
  /** The HA groups or the HA rules, whichever can be changed now. */
  haAffinities(options?: CallOptions): Promise<HaAffinities>
  /** The node that was asked about the cluster since this `steadyNow` because none has quorum. Only `withQuorumCheck` adds it. */
  nodeReadWithoutQuorum?(sinceMs: number): string | undefined
  /** Only the client of a plan has it, which asks each thing once. See src/orders/read-once.ts. */
  memo?: {
    /** Begins reads that the plan needs later. A failure is left to that later reader, so it cannot overtake a refusal. */
    readAhead(...readings: Promise<unknown>[]): void
    /** For a plan that reads something again to see whether it has changed. */
    forget(): void
  }
}

/** Calls that change something. Each is sent at most once; see `OutcomeUnknown`. */
export interface ProxmoxWriter
  extends Proxmox,
    ReturnType<typeof backupWrites>,
    ReturnType<typeof cephWrites>,
    ReturnType<typeof clusterWrites>,
    ReturnType<typeof guestWrites>,
    ReturnType<typeof haWrites>,
    ReturnType<typeof healthWrites>,
    ReturnType<typeof hostWrites>,
    ReturnType<typeof screenWrites>,
    ReturnType<typeof storageWrites>,
    ReturnType<typeof taskWrites> {
  /** Another client of this cluster, with root's password of a node, which a person has entered. The caller closes it. */
  openAsRoot(node: string, password: Secret): ProxmoxRoot
  /** Whether `https://HOST:PORT` is a configured endpoint, and must show one of the configured fingerprints. */
  isPinned(endpoint: string): boolean
}

/** Acts as root@pam, with a ticket. Only a worker started with `--root` has a stored password for it. */
export interface ProxmoxRoot extends ProxmoxWriter, ReturnType<typeof rootWrites>, ReturnType<typeof cephRootWrites> {
  /** Whether the password is right; other failures are thrown. On a node of a cluster it also runs `requireSameCluster`. */
  logIn(options?: CallOptions): Promise<'in' | 'wrong-password' | 'second-factor'>
  close(): Promise<void>
}

/** Acts with the token that may only manage access. */
export interface ProxmoxAccess extends Proxmox, ReturnType<typeof accessWrites> {
  close(): Promise<void>
}

/** The clients of all configured clusters. `get` throws `UserError('unknown-cluster')` for other names. */
export interface Clusters<P extends Proxmox = Proxmox> {
  readonly names: string[]
  get(cluster: string): P
}

/** The tokens for managing access, in a process that has them. */
export interface AccessTokens {
  /** Undefined for a cluster without such a token: no other token is used instead. */
  get(cluster: string): ProxmoxAccess | undefined
  /** Every token that this installation uses on a cluster, `user@realm!name`. */
  own(cluster: string): string[]
}

/** root@pam on the hosts and clusters of the configuration, and on no others. */
export interface RootAccess {
  /** Whether the host is one of the cluster's pinned endpoints: its new certificate must then be added to the configuration. */
  isPinned(place: RootPlace): boolean
  /** Whether the configuration has root's password there. */
  knows(place: RootPlace): boolean
  /** `password`: given by a person; else the configured one. Throws `UserError('unknown-host')`. */
  open(place: RootPlace, password?: Secret): ProxmoxRoot
  /** The configured password. */
  password(place: RootPlace): Secret | undefined
  /**
   * Whether the host shows this certificate at its configured address. `fingerprint` is what a member of its cluster says.
   * False also if nobody answers.
   */
  shows(host: string, fingerprint: string): Promise<boolean>
}

/** A host of the configuration's `hosts`; with `cluster`, a node of that one, which `hosts` need not name. */
export interface RootPlace {
  host: string
  cluster?: string
}

declare module '../core/ports.ts' {
  interface Ports {
    proxmox: Proxmox
    proxmoxWriter: ProxmoxWriter
    proxmoxAccess: AccessTokens
    proxmoxRoot: RootAccess
  }
}
