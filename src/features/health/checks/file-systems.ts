/**
 * Health check that finds nearly full file systems inside guests. A storage's usage doesn't reveal these.
 *
 * For a VM, the figures come from the QEMU guest agent, a service inside the VM that lists every mount. We skip
 * read-only, virtual and network file systems. Whoever controls the guest also controls the names that the agent
 * reports, so we sanitize them before they reach the chat.
 *
 * Inodes aren't checked. The agent doesn't report whether ext4 or XFS is mounted read-only, so we report those if they
 * are full, even then.
 */
import { guestTitle } from '../../../cluster/guests/guest.ts'
import { quote } from '../../../core/observed.ts'
import { formatSize, GiB } from '../../../core/values/args.ts'
import type { Guest } from '../../../proxmox/port.ts'
import type { AgentFileSystem } from '../../../proxmox/replies/health.ts'
import { type Check, defineFindingKind, type Finding, finding } from '../check.ts'

const limitPercent = { critical: 95, warning: 90 }
/** A finding remains until the usage has dropped this far below its limit, so that it doesn't flap. */
const hysteresisPercent = 3
const maxFindingsPerGuest = 3
const maxMountPointLength = 60
/** The most that the "Grow disk" button adds. Below this limit, it adds a quarter of the file system's size. */
const maxGrowthGiB = 100

const vmNearlyFull = defineFindingKind({
  id: 'vm-file-system-nearly-full',
  severity: 'warning',
  en: {
    says: 'In {guest}, `{mount}` is {percent} % full ({used} of {total}). Free some space, or grow the disk and then, inside the VM, the partition and the file system.',
    button: 'Grow disk',
    advice: '`/pve vm disk resize {vmid} size:+10G`',
  },
  es: {
    says: 'En {guest}, `{mount}` está al {percent} % ({used} de {total}). Libera espacio, o amplía el disco y luego, dentro de la VM, la partición y el sistema de archivos.',
    button: 'Ampliar disco',
    advice: '`/pve vm disk resize {vmid} size:+10G`',
  },
})
const vmFull = defineFindingKind({ ...vmNearlyFull, id: 'vm-file-system-full', severity: 'critical' })

const containerNearlyFull = defineFindingKind({
  id: 'container-root-nearly-full',
  severity: 'warning',
  en: {
    says: 'The root file system of {guest} is {percent} % full ({used} of {total}). Free some space, or grow its disk.',
    button: 'Grow disk',
  },
  es: {
    says: 'El sistema de archivos raíz de {guest} está al {percent} % ({used} de {total}). Libera espacio o amplía su disco.',
    button: 'Ampliar disco',
  },
})
const containerFull = defineFindingKind({ ...containerNearlyFull, id: 'container-root-full', severity: 'critical' })

type UsageKind = typeof vmFull | typeof containerFull

const kindsByGuest = {
  qemu: { critical: vmFull, warning: vmNearlyFull },
  lxc: { critical: containerFull, warning: containerNearlyFull },
}

/** This check has no check function, because ../file-systems/ decides which guests to read in each run. */
export const fileSystems: Check = {
  id: 'filesystems',
  title: { en: 'File systems', es: 'Sistemas de archivos' },
  kinds: [vmFull, containerFull, vmNearlyFull, containerNearlyFull],
}

/** File system types that are read-only and always full. The agent doesn't report mount options, so we go by type. */
const readOnlyTypes = /^(?:squashfs|erofs|cramfs|romfs|iso9660|cd9660|udf|cdfs)$/i
const pseudoTypes = /^(?:(?:dev)?tmpfs|ramfs|overlay|proc|sysfs|devfs|efivarfs|cgroup2?|autofs|nullfs|fuse(?:\..*)?)$/i
const networkTypes = /^(?:nfs4?|cifs|smb3|smbfs|9p|virtiofs|ceph|glusterfs|afs|lustre)$/i
/** The agent's mount point for a Windows volume without a drive letter, such as the recovery partition. */
const unmountedOnWindows = 'System Reserved'

/** Returns the file systems that the guest can fill up. Each device appears once, with its shortest mount point. */
export function selectWritable(reported: readonly AgentFileSystem[]): AgentFileSystem[] {
  const byDevice = new Map<string, AgentFileSystem>()
  for (const fileSystem of reported) {
    const { device, mountPoint, type, totalBytes } = fileSystem
    const isIgnoredType = [readOnlyTypes, pseudoTypes, networkTypes].some((types) => types.test(type))
    if (isIgnoredType || mountPoint === unmountedOnWindows || totalBytes === 0) continue

    const known = byDevice.get(device)
    if (!known || mountPoint.length < known.mountPoint.length) byDevice.set(device, fileSystem)
  }
  return [...byDevice.values()]
}

type Usage = Pick<AgentFileSystem, 'mountPoint' | 'usedBytes' | 'totalBytes' | 'disk'>

/** Rounds up like `df`. The agent also matches `df` in leaving the blocks reserved for root out of the total. */
const getUsedPercent = ({ usedBytes, totalBytes }: Usage): number =>
  Math.min(100, Math.ceil((usedBytes * 100) / totalBytes))

/** Returns findings for the guest's fullest file systems. `earlier` holds the findings from its previous check. */
export function findFullFileSystems(guest: Guest, usages: readonly Usage[], earlier: readonly Finding[]): Finding[] {
  const bySubject = new Map<string, Finding>()
  for (const usage of usages.toSorted((a, b) => getUsedPercent(b) - getUsedPercent(a))) {
    const subject = toSubject(guest, usage)
    const earlierKindId = earlier.find((previous) => previous.subject === subject)?.kind
    const kind = chooseKind(guest, getUsedPercent(usage), earlierKindId)
    if (kind && !bySubject.has(subject)) bySubject.set(subject, describeUsage(kind, guest, usage))
    if (bySubject.size === maxFindingsPerGuest) break
  }
  return [...bySubject.values()]
}

/** Returns the kind of finding for this usage, or `undefined` if it is fine. An earlier finding lowers the limits. */
function chooseKind(guest: Guest, percent: number, earlierKindId: string | undefined): UsageKind | undefined {
  const { critical, warning } = kindsByGuest[guest.kind]
  const criticalFrom = limitPercent.critical - (earlierKindId === critical.id ? hysteresisPercent : 0)
  const warningFrom = limitPercent.warning - (earlierKindId === undefined ? 0 : hysteresisPercent)

  if (percent >= criticalFrom) return critical
  return percent >= warningFrom ? warning : undefined
}

/**
 * Builds the ID of a guest's file system, such as `100/var/log`, `100/C` or `100/rootfs`. It only contains characters
 * that the `snooze` command accepts.
 */
function toSubject({ vmid }: Guest, { mountPoint }: Usage): string {
  // Drop the leading slash and a trailing `/` or `:\`, so that `/var/log/` becomes `var/log` and `C:\` becomes `C`.
  const path = sanitizeMountPoint(mountPoint)
    .replace(/^\/|:?[\\/]$/g, '')
    .replace(/[^\w/-]/g, '_')
  return `${vmid}/${path || 'rootfs'}`
}

/**
 * Makes a mount point safe to show in the chat, since the guest's administrator controls it. Replacing spaces and most
 * punctuation with `?` prevents mentions and markup. We also add a trailing slash, because our chat output would
 * otherwise mistake `/backup` for a command and rewrite it.
 */
function sanitizeMountPoint(mountPoint: string): string {
  const text = quote(mountPoint)
    .slice(0, maxMountPointLength)
    .replace(/[^\p{L}\p{N}_./:\\-]/gu, '?')
  return /[\\/]$/.test(text) ? text : `${text}/`
}

function describeUsage(kind: UsageKind, guest: Guest, usage: Usage): Finding {
  const { vmid, name } = guest
  const usageFinding = finding(kind, toSubject(guest, usage), {
    guest: guestTitle(guest),
    vmid,
    name,
    mount: sanitizeMountPoint(usage.mountPoint),
    percent: getUsedPercent(usage),
    used: formatSize(usage.usedBytes),
    total: formatSize(usage.totalBytes),
  })

  // A disk can't be shrunk again, so only offer the button if growing the disk can help. It can't for a boot partition,
  // which lies before the other partitions.
  const isBootPartition = /^\/(?:boot|efi)(?:\/|$)/.test(usage.mountPoint)
  if (usage.disk === undefined || isBootPartition) return usageFinding

  const growthGiB = Math.min(maxGrowthGiB, Math.ceil(usage.totalBytes / 4 / GiB))
  return { ...usageFinding, fix: `vm disk resize ${vmid} ${usage.disk} +${growthGiB}G` }
}
