/**
 * What the HA daemons of one node can read and do, like Proxmox's `PVE::HA::Env`. node-environment.ts implements it for
 * the simulated nodes; the tests implement it to replay recorded scenarios.
 *
 * High availability (HA) has two daemons. The cluster resource manager (CRM), on the node that is master, writes the
 * wanted state of each guest. The local resource manager (LRM) on each node carries it out and reports an exit code. A
 * `sid` such as `vm:100` names a guest.
 */
import type { GuestType } from '../model/guests.ts'
import type { HaConfig } from '../model/ha.ts'

/** The exit codes in lrm_status. */
export const RESULT = { success: 0, error: 1, wrongNode: 3 } as const

export type ShutdownPolicy = 'conditional' | 'freeze' | 'failover' | 'migrate'

/** The settings of datacenter.cfg for HA. */
export interface HaSettings {
  shutdownPolicy: ShutdownPolicy
  rebalanceOnStart: boolean
  /** How many requests an LRM works on at a time, if that is set. */
  maxWorkers?: number
  /** The schedulers `static` and `dynamic` compare nodes by this load. Without it, `basic` counts their guests. */
  loadOf?: (node: string) => number
}

export type GuestAction =
  | { do: 'start' }
  | { do: 'stop'; timeoutSeconds: number }
  | { do: 'migrate'; target: string; online: boolean }

export interface HaEnvironment {
  readonly node: string
  /** Whole seconds of simulated time. */
  now(): number
  /** /etc/pve/ha as this node reads it. With quorum the daemons change it in place. */
  config(): HaConfig
  settings(): HaSettings
  quorate(): boolean
  /** The nodes of corosync.conf, and whether this node sees them online. */
  members(): Map<string, boolean>
  /** Without it, groups never become rules. */
  runsPve9?(node: string): boolean

  /** Takes or renews the lock of the master. That fails without quorum, and while another node has it. */
  takeManagerLock(): boolean
  releaseManagerLock(): void
  /** An LRM renews its own agent lock. The master can take that of a node only when the node is dead. */
  takeAgentLock(node: string): boolean
  releaseAgentLock(): void

  /** Opens or updates the watchdog, which resets the node if it is not updated every minute. */
  touchWatchdog(daemon: 'crm' | 'lrm'): void
  closeWatchdog(daemon: 'crm' | 'lrm'): void

  /** The node in whose folder the guest's configuration is, and its lock. */
  guest(sid: string): { node: string; type: GuestType; lock?: string } | undefined
  /** Moves the configuration of a guest whose node is fenced. */
  steal(sid: string, target: string): void
  unlock(sid: string): void

  /**
   * Returns the node of each running guest of the cluster, by sid, so that guests outside HA count as load. The map is
   * empty for managers before 5.1.2, which count only their own services.
   */
  runningGuests(): Map<string, string>
  /** Whether a guest's process runs on this node. */
  isRunning(sid: string): boolean
  /** Resolves with whether the action succeeded. */
  act(sid: string, action: GuestAction): Promise<boolean>

  /** Sends the notification that a node is fenced, or that the fencing is confirmed. */
  notify(what: 'fence' | 'fenced', node: string): void
  log(level: 'info' | 'notice' | 'warning' | 'err', text: string): void
  /** A new id for a request to an LRM. */
  uid(): string
}
