/**
 * Describes how a student's simulated cluster begins: a scenario of the simulator, and steps such as API calls and
 * power cuts.
 *
 * It is stored as JSON with the student, so the `kind` of a step must not be renamed.
 */

/** What a person would do by hand in the server room. */
export interface HardwareChange {
  kind: 'cut-power' | 'restore-power' | 'cut-network' | 'restore-network' | 'cut-disk' | 'restore-disk' | 'insert-disk'
  node: string
}

/** A scenario of the simulator, and what is done to it before the student gets it. The steps take no real time. */
export interface StartingState {
  /** `empty`: three hosts in no cluster. `cluster`: three nodes with shared storages and a template. */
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

/** A call as root@pam, on the node that the path names or else on pve1. The next step waits for the end of its task. */
export interface ApiCall {
  kind: 'call'
  method: 'POST' | 'PUT' | 'DELETE'
  path: string
  params: Readonly<Record<string, string | number>>
}

/** The backup of a VM that no longer exists, which takes all the room that the storage has left. It can be deleted. */
export interface BulkyBackup {
  kind: 'fill-with-backup'
  node: string
  storage: string
  vmid: number
  notes: string
}
