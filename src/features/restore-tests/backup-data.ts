/**
 * Finds out how much a restore writes to a thin storage, which stores no zeros.
 *
 * The size of a backup does not tell: a file is compressed, and a backup server lists a VM's whole disks. Nor does the
 * original, which may have shrunk since. But the log of the task that made the backup names the zeros in a VM's disks, or
 * the size of a container's files. An incremental backup counts only the zeros that it has read, which errs on the safe side.
 */
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import { bestEffort } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import type { TestSubject } from './restore-tests.ts'

type NamedBackup = Pick<TestSubject, 'vmid' | 'kind' | 'volid' | 'backupAtSeconds'>

/** A job for many guests may have begun this long before it reached one of them. */
const maxJobSeconds = 2 * 86_400
/** The share of a container's volume that its empty file system may take. */
const fileSystemShare = 0.02

const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB']
const zerosLine = /^INFO: backup is sparse: ([\d.]+) (B|[KMGT]iB) /
const filesLine = /^INFO: (?:Total bytes written:|\S+pxar: had to backup \S+ \S+ of) ([\d.]+) (?:\(|(B|[KMGT]iB) )/

/** Returns `diskBytes`, the full size of the disks, unless a log shows that they hold less. */
export async function readDataBytes(proxmox: Proxmox, backup: NamedBackup, diskBytes: number): Promise<number> {
  // The guest may have migrated since.
  const { nodes } = await proxmox.resources()
  const logs = await requestEach(listUpNodes(nodes), (node) =>
    bestEffort(readLogs(proxmox, node, backup), 'without a log, the disks count at their full size', []),
  )
  return Math.min(diskBytes, ...logs.flat().map((lines) => parseDataBytes(lines, backup, diskBytes)))
}

async function readLogs(proxmox: Proxmox, node: string, { vmid, backupAtSeconds }: NamedBackup): Promise<string[][]> {
  const tasks = await proxmox.tasks(node, { typefilter: 'vzdump', since: backupAtSeconds - maxJobSeconds, limit: 1000 })
  const candidates = tasks.filter(
    ({ id, starttime, endtime = 0 }) =>
      (id === '' || id === String(vmid)) && starttime <= backupAtSeconds && backupAtSeconds <= endtime,
  )
  return requestEach(candidates, async ({ upid }) => (await proxmox.taskLog(upid, { start: 0, limit: 0 })).lines)
}

/** Reads only the part of a log that is about this backup. */
export function parseDataBytes(log: readonly string[], { vmid, kind, volid }: NamedBackup, diskBytes: number): number {
  const archive = volid.replace(/^[^:]+:backup\//, '')
  const start = log.findIndex((line) => line.startsWith('INFO: creating ') && line.includes(`${archive}'`))
  const end = log.findIndex((line) => line.startsWith(`INFO: Finished Backup of VM ${vmid} `))
  if (start === -1 || end < start) return diskBytes

  const lines = log.slice(start, end)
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
