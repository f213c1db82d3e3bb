/**
 * The interfaces of the Proxmox clients. Their methods are implemented in `calls/`, where you can see the API path that
 * each one requests, and the response types are in `replies/`.
 *
 * Responses are already parsed and normalized, so booleans and numbers have their proper types and missing values are
 * omitted. Calls fail with:
 * - `PveError` if Proxmox rejected the request.
 * - `Unreachable` if no endpoint responded.
 * - `OutcomeUnknown` if a write was sent but its response was lost. Check whether it took effect, and never resend it.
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

/** What the cluster's version supports. To see if HA can be disarmed, check the HA status's `fencing` entry. */
export interface Capabilities {
  version: Version
}

/** The read-only calls. A token with the `PVEAuditor` role is enough for most. Exceptions are noted in `calls/`. */
export interface Proxmox
  extends ReturnType<typeof accessReads>,
    ReturnType<typeof backupReads>,
    ReturnType<typeof cephReads>,
    ReturnType<typeof clusterReads>,
    ReturnType<typeof guestReads>,
    ReturnType<typeof haReads>,
    ReturnType<typeof healthReads>,
    ReturnType<typeof hostReads>,
    Omit<ReturnType<typeof nodeReads>, 'getMembers' | 'getOnlineNodes'>,
    ReturnType<typeof qdeviceReads>,
    ReturnType<typeof storageReads>,
    ReturnType<typeof taskReads>,
    ReturnType<typeof usageReads> {
  /** The name of the cluster in our configuration. */
  readonly cluster: string
  /** The URL of the Proxmox web interface, which is the first configured endpoint. */
  readonly webUrl: string
  /** The Proxmox user (`user@realm`) and API token name that the calls authenticate as. */
  readonly identity: { user: string; tokenid?: string }
  /** Provides timeouts that span several requests and adapt to how fast the cluster is responding. */
  readonly pace: Pace
  capabilities(options?: CallOptions): Promise<Capabilities>
  /** Returns the HA groups or the HA rules, whichever the cluster currently allows to be changed. */
  haAffinities(options?: CallOptions): Promise<HaAffinities>
  /**
   * If no node had quorum at the last cluster-wide read, returns the node that was queried instead. Ignores a read from
   * before `sinceMs` (a `steadyNow` time). Only defined on clients wrapped by `withQuorumCheck`.
   */
  nodeReadWithoutQuorum?(sinceMs: number): string | undefined
  /** Only defined on the memoizing client that a command uses for planning. See `src/orders/read-once.ts`. */
  memo?: {
    /**
     * Accepts requests that were started early because the plan will need them. Their errors only surface when the plan
     * reads the same data later, so they can't preempt its own reason for rejecting the command.
     */
    readAhead(...readings: Promise<unknown>[]): void
    /** Clears the memoized responses, for a plan that needs to read something again to see whether it has changed. */
    forget(): void
  }
}

/** Adds the calls that change the cluster. Each is sent at most once. See `OutcomeUnknown`. */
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
  /** Opens a root client for this cluster, using a node's root password that a user entered. The caller closes it. */
  openAsRoot(node: string, password: Secret): ProxmoxRoot
  /** Returns whether `https://HOST:PORT` is a configured endpoint whose certificate is pinned by fingerprint. */
  isPinned(endpoint: string): boolean
}

/** A client that logs in as `root@pam` with a ticket. Only a worker started with `--root` has a stored password. */
export interface ProxmoxRoot extends ProxmoxWriter, ReturnType<typeof rootWrites>, ReturnType<typeof cephRootWrites> {
  /** Tests the password, and throws for unrelated failures. For a cluster node, it also runs `requireSameCluster`. */
  logIn(options?: CallOptions): Promise<'in' | 'wrong-password' | 'second-factor'>
  close(): Promise<void>
}

/** A client that uses the API token that is only allowed to manage access. */
export interface ProxmoxAccess extends Proxmox, ReturnType<typeof accessWrites> {
  close(): Promise<void>
}

/** The clients of all configured clusters. `get` throws `UserError('unknown-cluster')` for other names. */
export interface Clusters<P extends Proxmox = Proxmox> {
  readonly names: string[]
  get(cluster: string): P
}

/** The access management clients, in a process that has the API tokens for them. */
export interface AccessTokens {
  /** Returns `undefined` if the cluster has no access management token. We never fall back to another token. */
  get(cluster: string): ProxmoxAccess | undefined
  /** Lists all API tokens that this installation uses on a cluster, as `user@realm!name`. */
  own(cluster: string): string[]
}

/** Provides `root@pam` access, limited to the hosts and clusters in Quorum's configuration. */
export interface RootAccess {
  /**
   * Returns whether the host is one of the cluster's pinned endpoints. If so, a new certificate for it must be added to
   * the configuration.
   */
  isPinned(place: RootPlace): boolean
  /** Returns whether a root password is configured for the host. */
  knows(place: RootPlace): boolean
  /**
   * Opens a root client with the password that a user entered, or else the configured one.
   * @throws UserError `unknown-host` if the host isn't configured
   */
  open(place: RootPlace, password?: Secret): ProxmoxRoot
  /** Returns the configured root password, if there is one. */
  password(place: RootPlace): Secret | undefined
  /**
   * Returns whether the host presents the certificate with this fingerprint, as reported by a member of its cluster, at
   * its configured address. Returns `false` if the host doesn't respond.
   */
  shows(host: string, fingerprint: string): Promise<boolean>
}

/** Where to log in as root: one of the configured `hosts` or, if `cluster` is set, any node of that cluster. */
export interface RootPlace {
  host: string
  cluster?: string
}

// Tell `src/core`, which can't import from this folder, the types of the clients that it passes around.
declare module '../core/ports.ts' {
  interface Ports {
    proxmox: Proxmox
    proxmoxWriter: ProxmoxWriter
    proxmoxAccess: AccessTokens
    proxmoxRoot: RootAccess
  }
}
