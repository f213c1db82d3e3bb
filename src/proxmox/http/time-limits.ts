/**
 * How long Quorum waits for a cluster that answers quickly. pace.ts adds time for one that does not.
 *
 * A caller names a kind of wait, never milliseconds. Without one, a call gets the usual limit, or that of `slowCalls`.
 */
import type { Method } from '../errors/errors.ts'
import type { Sharing } from './heavy-reads.ts'

export const waitLimitsMs = {
  /** For a detail that the card can do without. */
  glance: 800,
  /** For a read that an alert or an answer waits for, from a node that may just have failed. */
  urgent: 1500,
  /** For finding out whether a node answers at all. */
  probe: 3000,
  /** For polls and jobs. It outlasts the 3 s after which Proxmox gives up on a token, a guest agent or another node. */
  routine: 5000,
  /** For a read without which there is no answer. It gets past two endpoints that are off. */
  usual: 10_000,
  /** For a call in which Proxmox itself waits: 10 s for a lock or a dead NFS server, 5 s for the monitors of Ceph. */
  long: 15_000,
} as const

export type Wait = keyof typeof waitLimitsMs

/** Several reads can share any kind of wait, or one of these. */
export const seriesLimitsMs = {
  ...waitLimitsMs,
  /** For the reads of a worker whose result the bot awaits with `probe`. */
  survey: 2200,
  /** For all reads of one line that a person has typed. */
  plan: 20_000,
  /** For all reads of a run that nobody waits for. */
  background: 30_000,
} as const

export type SeriesWait = keyof typeof seriesLimitsMs

/** What even a healthy node answers slowly. Its endpoint still counts as good, and no other is asked meanwhile. */
interface SlowCall {
  method: Method
  /** Below `/api2/json`, with `*` for each argument. */
  path: RegExp
  limitMs: number
  /** Makes it a heavy read, which heavy-reads.ts queues. It is `next` where a job must see the effect of its own write. */
  sharing?: Sharing
}

const slowCalls: readonly SlowCall[] = [
  // Reads the package lists of apt: 7 to 25 s on a small node.
  { method: 'GET', path: /^\/nodes\/\*\/apt\/(?:update|versions)$/, limitMs: 60_000, sharing: 'next' },
  // Ask disks, which may sleep, or their health.
  { method: 'GET', path: /^\/nodes\/\*\/disks\//, limitMs: 30_000, sharing: 'next' },
  // Runs systemctl for each of 23 units: 2 to 10 s on a small node.
  { method: 'GET', path: /^\/nodes\/\*\/services$/, limitMs: 30_000, sharing: 'running' },
  { method: 'GET', path: /^\/nodes\/\*\/services\/\*\/state$/, limitMs: 30_000, sharing: 'next' },
  // Runs journalctl over the whole time window to count its lines, however few are asked for.
  { method: 'GET', path: /^\/nodes\/\*\/syslog$/, limitMs: 30_000, sharing: 'next' },
  // Waits for a program inside a VM. Proxmox gives up on an agent that does not run after 3 s.
  { method: 'GET', path: /^\/nodes\/\*\/qemu\/\*\/agent\/(?:get-fsinfo|info)$/, limitMs: 4500 },
  // Without quorum of Ceph's monitors, every node waits 5 s for them before it says so.
  { method: 'GET', path: /^\/(?:cluster|nodes\/\*)\/ceph\//, limitMs: 15_000 },
  // Both try every storage of the node, and wait 10 s for each dead NFS share. pveproxy gives up after 30 s.
  { method: 'GET', path: /^\/nodes\/\*\/storage$/, limitMs: 35_000, sharing: 'running' },
  { method: 'GET', path: /^\/nodes\/\*\/storage\/\*\/status$/, limitMs: 45_000, sharing: 'running' },
  // Cross the network to a server, and list what may be thousands of files or unpack the start of a backup.
  { method: 'GET', path: /^\/nodes\/\*\/storage\/\*\/content$/, limitMs: 45_000, sharing: 'next' },
  { method: 'GET', path: /^\/nodes\/\*\/vzdump\/extractconfig$/, limitMs: 45_000, sharing: 'running' },
  { method: 'GET', path: /^\/nodes\/\*\/(?:scan\/\w+|query-url-metadata)$/, limitMs: 45_000, sharing: 'next' },
  // Proxmox tries the server before it answers.
  { method: 'POST', path: /^\/(?:storage|access\/domains)$/, limitMs: 45_000 },
  { method: 'PUT', path: /^\/storage\/\*$/, limitMs: 45_000 },
]

export const findSlowCall = (method: Method, path: string): SlowCall | undefined =>
  slowCalls.find((slow) => slow.method === method && slow.path.test(path))
