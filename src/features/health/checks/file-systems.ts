/**
 * Health check: finds file systems that are nearly full inside guests, which the usage of a storage does not show.
 *
 * For a VM, the figures come from the QEMU guest agent, a service inside it that lists every mount. Read-only, virtual
 * and network file systems are left out. Names from the agent are chosen by whoever controls the guest, so they are
 * sanitised before they reach the chat. ../file-systems/ decides which guests are read in a round.
 *
 * Inodes are not checked. The agent does not say whether ext4 or XFS is mounted read-only, so a full one is reported.
 */
import { guestTitle } from '../../../cluster/guests/guest.ts'
import { quote } from '../../../core/observed.ts'
import { formatSize, GiB } from '../../../core/values/args.ts'
import type { Guest } from '../../../proxmox/port.ts'
import type { AgentFileSystem } from '../../../proxmox/replies/health.ts'
import { type Check, defineFindingKind, type Finding, finding } from '../check.ts'

const limitPercent = { critical: 95, warning: 90 }
/** A finding lasts until the usage is this far below its limit, so that it does not come and go. */
const hysteresisPercent = 3
const maxFindingsPerGuest = 3
const maxMountPointLength = 60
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

export const fileSystems: Check = {
  id: 'filesystems',
  title: { en: 'File systems', es: 'Sistemas de archivos' },
  kinds: [vmFull, containerFull, vmNearlyFull, containerNearlyFull],
}

/** The agent does not say how a file system is mounted, so only its type shows that it is read-only and always full. */
const readOnlyTypes = /^(?:squashfs|erofs|cramfs|romfs|iso9660|cd9660|udf|cdfs)$/i
const pseudoTypes = /^(?:(?:dev)?tmpfs|ramfs|overlay|proc|sysfs|devfs|efivarfs|cgroup2?|autofs|nullfs|fuse(?:\..*)?)$/i
const networkTypes = /^(?:nfs4?|cifs|smb3|smbfs|9p|virtiofs|ceph|glusterfs|afs|lustre)$/i
/** The agent's name for a volume of Windows that has no drive letter, such as the recovery partition. */
const unmountedOnWindows = 'System Reserved'

/** The file systems that the guest can fill, each device once, under its shortest mount point. */
export function selectWritable(reported: readonly AgentFileSystem[]): AgentFileSystem[] {
  const byDevice = new Map<string, AgentFileSystem>()
  for (const fileSystem of reported) {
    const { device, mountPoint, type, totalBytes } = fileSystem
    const isOtherType = [readOnlyTypes, pseudoTypes, networkTypes].some((types) => types.test(type))
    if (isOtherType || mountPoint === unmountedOnWindows || totalBytes === 0) continue

    const known = byDevice.get(device)
    if (!known || mountPoint.length < known.mountPoint.length) byDevice.set(device, fileSystem)
  }
  return [...byDevice.values()]
}

type Usage = Pick<AgentFileSystem, 'mountPoint' | 'usedBytes' | 'totalBytes' | 'disk'>

/** Rounded up, as `df` does. Like `df`, the agent leaves the blocks that are reserved for root out of the total. */
const getUsedPercent = ({ usedBytes, totalBytes }: Usage): number =>
  Math.min(100, Math.ceil((usedBytes * 100) / totalBytes))

/** The findings for the fullest file systems of a guest. `earlier` are those of its last reading. */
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

function chooseKind(guest: Guest, percent: number, earlierKindId: string | undefined): UsageKind | undefined {
  const { critical, warning } = kindsByGuest[guest.kind]
  const criticalFrom = limitPercent.critical - (earlierKindId === critical.id ? hysteresisPercent : 0)
  const warningFrom = limitPercent.warning - (earlierKindId === undefined ? 0 : hysteresisPercent)

  if (percent >= criticalFrom) return critical
  return percent >= warningFrom ? warning : undefined
}

/** `100/var/log`, `100/C`, `100/rootfs`. It has only characters that `snooze` takes. */
function toSubject({ vmid }: Guest, { mountPoint }: Usage): string {
  const path = sanitizeMountPoint(mountPoint)
    .replace(/^\/|:?[\\/]$/g, '')
    .replace(/[^\w/-]/g, '_')
  return `${vmid}/${path || 'rootfs'}`
}

/**
 * The guest's administrator chooses this text. Without spaces and marks it can be no mention or markup. It ends like a
 * folder, because the chats would take `/backup` for a command and rewrite it.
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

  // A disk cannot shrink again, so there is a button only where growing that disk helps. A boot partition lies before the others.
  const isBootPartition = /^\/(?:boot|efi)(?:\/|$)/.test(usage.mountPoint)
  if (usage.disk === undefined || isBootPartition) return usageFinding

  const growthGiB = Math.min(maxGrowthGiB, Math.ceil(usage.totalBytes / 4 / GiB))
  return { ...usageFinding, fix: `vm disk resize ${vmid} ${usage.disk} +${growthGiB}G` }
}
