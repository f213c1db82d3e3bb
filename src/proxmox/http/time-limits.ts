import type { Method } from '../errors/errors.ts'

/**
 * What Proxmox answers slowly, by the path below `/api2/json` with `*` for each argument. A node that takes long over one
 * of these is not broken, so its endpoint counts as good and no other is asked meanwhile.
 */
const slowCalls: readonly { method: Method; path: RegExp; limitMs: number }[] = [
  // Reads the package lists of apt: 7 to 25 s on a small node.
  { method: 'GET', path: /^\/nodes\/\*\/apt\/(?:update|versions)$/, limitMs: 60_000 },
  // Ask disks, which may sleep, or their health.
  { method: 'GET', path: /^\/nodes\/\*\/disks\//, limitMs: 30_000 },
  // Runs journalctl over the whole time window to count its lines, however few are asked for.
  { method: 'GET', path: /^\/nodes\/\*\/syslog$/, limitMs: 30_000 },
  // Waits for a program inside a VM. Proxmox gives up on an agent that does not run after 3 s.
  { method: 'GET', path: /^\/nodes\/\*\/qemu\/\*\/agent\/(?:get-fsinfo|info)$/, limitMs: 4500 },
  // Without quorum of Ceph's monitors, every node waits 5 s for them before it says so.
  { method: 'GET', path: /^\/(?:cluster|nodes\/\*)\/ceph\//, limitMs: 15_000 },
  // Crosses the network to the server of a storage, and lists what may be thousands of files.
  { method: 'GET', path: /^\/nodes\/\*\/storage\/\*\/(?:content|status)$/, limitMs: 45_000 },
  { method: 'GET', path: /^\/nodes\/\*\/(?:scan\/\w+|query-url-metadata)$/, limitMs: 45_000 },
  // Proxmox tries the server before it answers.
  { method: 'POST', path: /^\/(?:storage|access\/domains)$/, limitMs: 45_000 },
  { method: 'PUT', path: /^\/storage\/\*$/, limitMs: 45_000 },
]

/** Milliseconds for a slow call; undefined for a call that has the usual limit. */
export const slowLimitMs = (method: Method, path: string): number | undefined =>
  slowCalls.find((slow) => slow.method === method && slow.path.test(path))?.limitMs
