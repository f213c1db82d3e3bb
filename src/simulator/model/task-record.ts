/** A task of Proxmox, and the parts of its id (UPID). system/tasks.ts runs tasks. */

export interface UpidParts {
  node: string
  pid: number
  /** Hundredths of a second since the node booted, as the kernel counts. */
  pstart: number
  starttime: number
  type: string
  /** Mostly a VMID; may be empty. */
  id: string
  /** Without a token's name. */
  user: string
  tokenid?: string | undefined
}

export interface TaskRecord extends UpidParts {
  upid: string
  lines: string[]
  warnings: number
  endtime?: number
  exitstatus?: string
  /** 0-100, for the lab's page only; Proxmox has no such thing. */
  percent?: number
  tag: string
  stop: AbortController
}
