/**
 * Types for a simulated Proxmox task, and for the parts that make up its ID (the UPID). `../system/tasks.ts` runs the
 * tasks.
 */

export interface UpidParts {
  node: string
  pid: number
  /** When the process started, in hundredths of a second since the node booted, as the kernel counts it. */
  pstart: number
  starttime: number
  type: string
  /** What the task is about, usually a VMID. May be empty. */
  id: string
  /** The user, without the name of an API token. */
  user: string
  tokenid?: string | undefined
}

export interface TaskRecord extends UpidParts {
  upid: string
  /** The task's log. */
  lines: string[]
  warnings: number
  endtime?: number
  exitstatus?: string
  /** The progress from 0 to 100, for the simulator's own state summary. Proxmox has no such field. */
  percent?: number
  /** The program name under which the task writes to the system log. */
  tag: string
  /** The node that a migration or clone puts its guest on. Proxmox has no such field. */
  targetNode?: string | undefined
  stop: AbortController
}
