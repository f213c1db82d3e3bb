/**
 * Parses a Proxmox task's progress from its log, because the API only reports "running" or "stopped". Every program
 * that a task runs prints progress in its own format, so there is one pattern for each, with a sample line.
 */

/**
 * The task types whose logs report progress. `qm…` is for VMs, `vz…` for containers and `img…` for volumes. The
 * exception is `vzdump`, which backs up both kinds of guest.
 */
const typesWithPercent: ReadonlySet<string> = new Set([
  'download',
  'imgcopy',
  'imgdel',
  'move_volume',
  'qmclone',
  'qmcreate',
  'qmdestroy',
  'qmigrate',
  'qmmove',
  'qmrestore',
  'vzclone',
  'vzcreate',
  'vzdestroy',
  'vzdump',
  'vzmigrate',
  'vzrestore',
])

/** Progress lines printed by qemu-server, pve-storage, pve-container and vzdump in Proxmox VE 7.2 to 9.2. */
const percentLines: readonly RegExp[] = [
  // Copying a disk, with `drive-scsi0: ` in front while the guest is running: transferred 1.2 GiB of 32.0 GiB (3.75%)
  // in 5s
  /\btransferred \S+ \S+ of \S+ \S+ \(([\d.]+)%\)/,
  // The same before 6.4: drive-scsi0: transferred: 123 bytes remaining: 456 bytes total: 579 bytes progression: 21.24 %
  /\btransferred: .* progression: ([\d.]+) %/,
  // vzdump of a VM: INFO:  12% (3.8 GiB of 32.0 GiB) in 12s, read: …
  /^INFO: +([\d.]+)% \(/,
  // Restoring: progress 12% (read 4123456 bytes, duration 3 sec)
  /^progress ([\d.]+)%/,
  // Ceph: Removing image: 12% complete...
  /: ([\d.]+)% complete\b/,
  // wget --progress=dot:giga: ` 32768K ........ ........ ........ ........  3%  112M 9s`
  /^ *\d+K [ .,]+ ([\d.]+)%/,
]

/** A live migration's memory copy: `migration active, transferred 1.2 GiB of 4.0 GiB VM-state, 112.0 MiB/s`. */
const memoryLine = /\bmigration active, transferred (\S+) (\S+) of (\S+) (\S+) VM-state/

/**
 * Returns the progress (0 to 100) from the most recent line that reports any, or `undefined` if none does. A task that
 * handles several disks or guests starts again at 0 for each.
 */
export function parseTaskPercent(type: string, lines: readonly string[]): number | undefined {
  if (!typesWithPercent.has(type)) return undefined
  for (const line of lines.toReversed()) {
    const percent = parsePercent(line)
    if (percent !== undefined) return percent
  }
  return undefined
}

function parsePercent(line: string): number | undefined {
  for (const pattern of percentLines) {
    const percentText = pattern.exec(line)?.[1]
    if (percentText !== undefined) return clampPercent(Number(percentText))
  }
  const [, done, doneUnit, total, totalUnit] = memoryLine.exec(line) ?? []
  if (total === undefined) return undefined
  // Memory that changes during the migration is sent again, so the transferred amount can exceed the total.
  return clampPercent((100 * toBytes(done, doneUnit)) / toBytes(total, totalUnit))
}

const units: readonly string[] = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB']

function toBytes(amount: string | undefined, unit: string | undefined): number {
  return Number(amount) * 1024 ** units.indexOf(unit ?? '')
}

function clampPercent(percent: number): number | undefined {
  return Number.isFinite(percent) ? Math.min(100, percent) : undefined
}
