/**
 * Describes the state in which a student's simulated cluster starts a lesson or exam. It consists of one of the
 * simulator's scenarios, followed by steps such as API calls and power cuts.
 *
 * These values are stored as JSON in the student's record, so never rename the `kind` of a step.
 */

/** A physical action in the server room, such as unplugging a node or pulling a disk. */
export interface HardwareChange {
  kind: 'cut-power' | 'restore-power' | 'cut-network' | 'restore-network' | 'cut-disk' | 'restore-disk' | 'insert-disk'
  node: string
}

/** A simulator scenario and the steps to apply before the student gets the cluster. They take no real time. */
export interface StartingState {
  /** `empty` is three standalone hosts. `cluster` is three clustered nodes with shared storages and a template. */
  scenario: 'empty' | 'cluster'
  steps: readonly StartingStep[]
}

export type StartingStep =
  | ApiCall
  | HardwareChange
  | { kind: 'wait'; seconds: number }
  | { kind: 'boot-from-usb'; node: string }
  | { kind: 'add-ceph' }
  | { kind: 'crash-guest' | 'freeze-guest'; vmid: number }
  | { kind: 'fill-storage'; node: string; storage: string }
  | BulkyBackup

/**
 * A Proxmox API call made as root@pam, on the node in its path or else on pve1. If it starts a task, the next step
 * waits for that task to finish.
 */
export interface ApiCall {
  kind: 'call'
  method: 'POST' | 'PUT' | 'DELETE'
  path: string
  params: Readonly<Record<string, string | number>>
}

/** Fills all remaining space on a storage with the backup of a VM that no longer exists. It's safe to delete. */
export interface BulkyBackup {
  kind: 'fill-with-backup'
  node: string
  storage: string
  vmid: number
  notes: string
}
