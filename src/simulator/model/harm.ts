/**
 * Types for the harm that requests do to the simulated cluster. Proxmox carries out each of these requests without
 * complaint, so only a careful client prevents them. The files in `../harm/` detect them.
 */

export type HarmKind =
  /** A volume was deleted or rolled back while another guest used it. */
  | 'volume-erased'
  /** A node went down under a task, or while it was the target of a migration or clone. */
  | 'task-killed'
  /** HA started a guest from a replica that lacks the guest's last writes, although its node was shut down cleanly. */
  | 'stale-replica'
  /** Two running guests got the same fixed address on the same network. */
  | 'duplicate-address'
  /** A node was reset by its watchdog, because it lost quorum when another node was taken down. */
  | 'watchdog-reset'

/** A request to Proxmox's API or to a node's power device. Injected faults have no such request. */
export interface Cause {
  /** The method and path, such as `DELETE /nodes/pve1/qemu/100`. */
  call: string
  /** The user or API token that sent the request. A power device has none. */
  user?: string | undefined
  /** The request's `User-Agent` header. */
  client?: string | undefined
  /** The guests that the request names. */
  vmids: number[]
}

export interface Harm {
  kind: HarmKind
  node: string
  /** The guests that were harmed. */
  vmids: number[]
  /** The volume's ID, the task's UPID, the address, the replica's node, or the node whose loss ended the quorum. */
  subject: string
  cause: Cause
}
