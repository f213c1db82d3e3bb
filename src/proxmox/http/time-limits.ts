/**
 * The base timeouts for Proxmox requests, which assume a fast cluster. `pace.ts` extends them for a slow one.
 *
 * Callers choose a timeout by name, as in `{ wait: 'urgent' }`, rather than passing milliseconds. A call without one
 * gets the `usual` timeout, or its entry in `slowCalls` if it has one.
 */
import type { Method } from '../errors/errors.ts'
import type { Sharing } from './heavy-reads.ts'

export const waitLimitsMs = {
  /** For an optional detail that the chat message can do without. */
  glance: 800,
  /** For a read that an alert or a reply is waiting for, from a node that may have just failed. */
  urgent: 1500,
  /** For checking whether a node responds at all. */
  probe: 3000,
  /** For polls and jobs. Longer than the 3 s after which Proxmox gives up on a token, guest agent or another node. */
  routine: 5000,
  /** For a read that we can't reply without. Long enough to fail over past two endpoints that are down. */
  usual: 10_000,
  /** For calls in which Proxmox itself waits: 10 s for a lock or a dead NFS server, or 5 s for Ceph's monitors. */
  long: 15_000,
} as const

export type Wait = keyof typeof waitLimitsMs

/** The timeouts for a series of reads: all of the above, plus a few more. */
export const seriesLimitsMs = {
  ...waitLimitsMs,
  /** For a worker's reads when the bot is waiting for the result with the `probe` timeout. */
  survey: 2200,
  /** For all reads made for one command that a user has typed. */
  plan: 20_000,
  /** For all reads of a background run that no user is waiting for. */
  background: 30_000,
} as const

export type SeriesWait = keyof typeof seriesLimitsMs

/** A call that is slow even on a healthy node. Its slowness neither marks the endpoint as bad nor causes a failover. */
export interface SlowCall {
  method: Method
  /** Matches the path relative to `/api2/json`, with `*` in place of each argument. */
  path: RegExp
  limitMs: number
  /**
   * If set, the call is queued by `heavy-reads.ts`, and identical calls share a request. With `running`, a call may
   * join one that was already sent. With `next`, it only joins one that is still waiting, so that a job sees the effect
   * of its own write.
   */
  sharing?: Sharing
}

const slowCalls: readonly SlowCall[] = [
  // Reads apt's package lists, which takes 7 to 25 s on a small node.
  { method: 'GET', path: /^\/nodes\/\*\/apt\/(?:update|versions)$/, limitMs: 60_000, sharing: 'next' },
  // Queries disks, which may be spun down, or their health.
  { method: 'GET', path: /^\/nodes\/\*\/disks\//, limitMs: 30_000, sharing: 'next' },
  // Runs `systemctl` for each of 23 units, which takes 2 to 10 s on a small node.
  { method: 'GET', path: /^\/nodes\/\*\/services$/, limitMs: 30_000, sharing: 'running' },
  { method: 'GET', path: /^\/nodes\/\*\/services\/\*\/state$/, limitMs: 30_000, sharing: 'next' },
  // Runs `journalctl` over the whole time window to count its lines, no matter how few we request.
  { method: 'GET', path: /^\/nodes\/\*\/syslog$/, limitMs: 30_000, sharing: 'next' },
  // Waits for the guest agent inside a VM. If the agent isn't running, Proxmox gives up after 3 s.
  { method: 'GET', path: /^\/nodes\/\*\/qemu\/\*\/agent\/(?:get-fsinfo|info)$/, limitMs: 4500 },
  // If Ceph's monitors have no quorum, a node waits 5 s for them before reporting that.
  { method: 'GET', path: /^\/(?:cluster|nodes\/\*)\/ceph\//, limitMs: 15_000 },
  // These two probe all of the node's storages, waiting 10 s per dead NFS share. `pveproxy` gives up after 30 s.
  { method: 'GET', path: /^\/nodes\/\*\/storage$/, limitMs: 35_000, sharing: 'running' },
  { method: 'GET', path: /^\/nodes\/\*\/storage\/\*\/status$/, limitMs: 45_000, sharing: 'running' },
  // These contact a remote server, and may list thousands of files or unpack the beginning of a backup.
  { method: 'GET', path: /^\/nodes\/\*\/storage\/\*\/content$/, limitMs: 45_000, sharing: 'next' },
  { method: 'GET', path: /^\/nodes\/\*\/vzdump\/extractconfig$/, limitMs: 45_000, sharing: 'running' },
  { method: 'GET', path: /^\/nodes\/\*\/(?:scan\/\w+|query-url-metadata)$/, limitMs: 45_000, sharing: 'next' },
  // Proxmox tests the storage or directory server before it responds.
  { method: 'POST', path: /^\/(?:storage|access\/domains)$/, limitMs: 45_000 },
  { method: 'PUT', path: /^\/storage\/\*$/, limitMs: 45_000 },
]

export const findSlowCall = (method: Method, path: string): SlowCall | undefined =>
  slowCalls.find((slow) => slow.method === method && slow.path.test(path))
