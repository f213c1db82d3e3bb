/**
 * Estimates how much space restoring a backup takes on thin storage, which doesn't store zeros. A restore test uses
 * this to check whether its temporary copy of the guest will fit.
 *
 * The backup's size doesn't tell us: backup files are compressed, and Proxmox Backup Server lists a VM's full disk
 * sizes. Nor does the original guest, which may have shrunk since. But the log of the backup task reports the amount of
 * zeros in a VM's disks, or the size of a container's files. An incremental backup only counts the zeros that it has
 * read, so we overestimate, which is safe.
 */
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import { bestEffort } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import type { TestSubject } from './restore-tests.ts'

type NamedBackup = Pick<TestSubject, 'vmid' | 'kind' | 'volid' | 'backupAtSeconds'>

/** How far back we search for the backup's task. A job for many guests may run this long before it reaches ours. */
const maxJobSeconds = 2 * 86_400
/** The fraction of a container's volume that we allow for file system overhead. */
const fileSystemShare = 0.02

const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB']
/** Matches `INFO: backup is sparse: 90.00 GiB (90%) total zero data`. */
const zerosLine = /^INFO: backup is sparse: ([\d.]+) (B|[KMGT]iB) /
/**
 * Captures the size of a container's files from either of these log lines:
 *
 *     INFO: Total bytes written: 3221225472 (3.0GiB, 140MiB/s)
 *     INFO: root.pxar: had to backup 47.3 MiB of 3 GiB (compressed 12.9 MiB) in 5.54 s
 */
const filesLine = /^INFO: (?:Total bytes written:|\S+pxar: had to backup \S+ \S+ of) ([\d.]+) (?:\(|(B|[KMGT]iB) )/

/** Returns how much data the backup holds, or `diskBytes` (the full size of its disks) if no log shows less. */
export async function readDataBytes(proxmox: Proxmox, backup: NamedBackup, diskBytes: number): Promise<number> {
  // Search all online nodes, because the guest may have migrated since the backup.
  const { nodes } = await proxmox.resources()
  const logs = await requestEach(listUpNodes(nodes), (node) =>
    bestEffort(readLogs(proxmox, node, backup), 'without a log, the disks count at their full size', []),
  )
  return Math.min(diskBytes, ...logs.flat().map((lines) => parseDataBytes(lines, backup, diskBytes)))
}

/** Fetches the logs of the node's backup tasks that could have made this backup. An empty `id` is a multi-guest job. */
async function readLogs(proxmox: Proxmox, node: string, { vmid, backupAtSeconds }: NamedBackup): Promise<string[][]> {
  const tasks = await proxmox.tasks(node, { typefilter: 'vzdump', since: backupAtSeconds - maxJobSeconds })
  const candidates = tasks.filter(
    ({ id, starttime, endtime = 0 }) =>
      (id === '' || id === String(vmid)) && starttime <= backupAtSeconds && backupAtSeconds <= endtime,
  )
  return requestEach(candidates, async ({ upid }) => (await proxmox.taskLog(upid, { start: 0, limit: 0 })).lines)
}

/** Computes the data size from the part of a task log that covers this backup. Returns `diskBytes` if it can't. */
export function parseDataBytes(log: readonly string[], { vmid, kind, volid }: NamedBackup, diskBytes: number): number {
  const archive = volid.replace(/^[^:]+:backup\//, '')
  const start = log.findIndex((line) => line.startsWith('INFO: creating ') && line.includes(`${archive}'`))
  const end = log.findIndex((line) => line.startsWith(`INFO: Finished Backup of VM ${vmid} `))
  if (start === -1 || end < start) return diskBytes

  const lines = log.slice(start, end)
  // A VM's data is its disks minus the zeros. A container's is its files plus the file system overhead.
  if (kind === 'qemu') return Math.max(0, diskBytes - sumSizes(lines, zerosLine))

  const fileBytes = sumSizes(lines, filesLine)
  return lines.some((line) => filesLine.test(line)) ? fileBytes + Math.ceil(diskBytes * fileSystemShare) : diskBytes
}

function sumSizes(lines: readonly string[], pattern: RegExp): number {
  return lines.reduce((sum, line) => {
    const [, amount = '0', unit = 'B'] = pattern.exec(line) ?? []
    return sum + Math.round(Number(amount) * 1024 ** units.indexOf(unit))
  }, 0)
}
