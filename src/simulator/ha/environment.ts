/**
 * The interface through which a node's simulated HA daemons read and change the world, like Proxmox's `PVE::HA::Env`.
 * `node-environment.ts` implements it for the simulated nodes, and tests implement it to replay recorded scenarios.
 *
 * HA has two daemons. The cluster resource manager (CRM) on the master node writes the desired state of each guest. The
 * local resource manager (LRM) on each node brings its guests into that state and reports an exit code. A guest is
 * identified by a service ID (`sid`) such as `vm:100`.
 */
import type { GuestType } from '../model/guests.ts'
import type { HaConfig } from '../model/ha.ts'

/** The exit codes that an LRM reports in its `lrm_status` file. */
export const RESULT = { success: 0, error: 1, wrongNode: 3 } as const

export type ShutdownPolicy = 'conditional' | 'freeze' | 'failover' | 'migrate'

/** The HA settings from `datacenter.cfg`. */
export interface HaSettings {
  shutdownPolicy: ShutdownPolicy
  rebalanceOnStart: boolean
  /** The maximum number of requests that an LRM works on at a time, if configured. */
  maxWorkers?: number
  /**
   * Returns the load by which the `static` and `dynamic` schedulers compare nodes. Undefined for the `basic` scheduler,
   * which counts guests instead.
   */
  loadOf?: (node: string) => number
}

export type GuestAction =
  { do: 'start' } | { do: 'stop'; timeoutSeconds: number } | { do: 'migrate'; target: string; online: boolean }

export interface HaEnvironment {
  readonly node: string
  /** Returns the simulated time in whole seconds. */
  now(): number
  /** Returns the contents of `/etc/pve/ha` as this node sees them. With quorum, the daemons modify them in place. */
  config(): HaConfig
  settings(): HaSettings
  quorate(): boolean
  /** Returns the nodes in `corosync.conf`, each with whether this node sees it as online. */
  members(): Map<string, boolean>
  /** Returns whether the node runs Proxmox VE 9. If omitted, HA groups are never converted to rules. */
  runsPve9?(node: string): boolean

  /** Acquires or renews the master's lock. Returns `false` without quorum, or while another node holds it. */
  takeManagerLock(): boolean
  releaseManagerLock(): void
  /**
   * Acquires or renews a node's agent lock, and returns whether that succeeded. An LRM keeps renewing the lock of its
   * own node, so the master can only acquire it when that node is dead.
   */
  takeAgentLock(node: string): boolean
  releaseAgentLock(): void

  /** Opens or updates the watchdog, which resets the node if it goes a minute without an update. */
  touchWatchdog(daemon: 'crm' | 'lrm'): void
  closeWatchdog(daemon: 'crm' | 'lrm'): void

  /** Returns the guest's type, its lock, and the node whose directory holds its configuration file. */
  guest(sid: string): { node: string; type: GuestType; lock?: string } | undefined
  /** Moves the configuration file of a guest whose node has been fenced to the node `target`. */
  steal(sid: string, target: string): void
  unlock(sid: string): void

  /**
   * Returns the node of every running guest in the cluster, by `sid`, so that guests outside HA also count as load. The
   * map is empty for HA managers before 5.1.2, which count only the guests that they manage.
   */
  runningGuests(): Map<string, string>
  /** Returns whether the guest's process is running on this node. */
  isRunning(sid: string): boolean
  /** Starts, stops or migrates a guest, and resolves to whether that succeeded. */
  act(sid: string, action: GuestAction): Promise<boolean>

  /** Sends a notification that the fencing of a node has begun (`fence`) or has been confirmed (`fenced`). */
  notify(what: 'fence' | 'fenced', node: string): void
  log(level: 'info' | 'notice' | 'warning' | 'err', text: string): void
  /** Returns a new ID for a request to an LRM. */
  uid(): string
}
