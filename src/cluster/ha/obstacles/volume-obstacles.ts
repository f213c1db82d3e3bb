/**
 * Finds the drives that prevent a migration. Proxmox checks every volume that a guest refers to: attached, unused, or
 * only kept by a snapshot. Shared volumes stay where they are, so both nodes must have their storage. Local ones are
 * copied, which only works for some kinds.
 */
import type { GuestConfig, StorageConfig } from '../../../proxmox/port.ts'
import { type Drive, formatOf, sourceOf, type VolumeDrive } from '../../guests/config/drives.ts'
import { parseConfig } from '../../guests/config/parse.ts'
import { ownerInName } from '../../guests/disks/disk-facts.ts'
import type { PlacementFacts } from '../../guests/prediction.ts'
import { allowsContent, findEnabledStorage } from '../../guests/start-blockers.ts'
import { supportsReplication } from '../../guests/start-facts.ts'
import { getStorageKey, hasLostStorage } from '../../storage/lost-storages.ts'
import type { Obstacle, Route } from './obstacle.ts'

type Why = Obstacle['why']

/** Returns at most one obstacle for each drive and each snapshot. */
export function findVolumeObstacles(facts: PlacementFacts, config: GuestConfig, route: Route): Obstacle[] {
  const obstacles: Obstacle[] = []
  const reading = facts.migration?.snapshots.get(route.vmid)
  if (reading?.isKnown === false) {
    const obstacle: Obstacle = { why: 'unknown', key: 'snapshots', storage: '' }
    obstacles.push(reading.reason.kind === 'no-answer' ? { ...obstacle, isLate: true } : obstacle)
  }

  const snapshots = reading?.isKnown ? [...reading.value] : []
  const snapshotSources = new Set(snapshots.flatMap(([, saved]) => parseConfig(saved).drives.map(sourceOf)))
  const { drives } = parseConfig(config)
  for (const drive of drives) {
    const why = judgeDrive(facts, drive, route, { isInSnapshot: snapshotSources.has(sourceOf(drive)) })
    const storage = 'storage' in drive ? drive.storage : undefined
    if (why === undefined) continue

    const obstacle: Obstacle = { why, key: drive.key, storage: storage ?? sourceOf(drive) }
    // The disk may have a replica on the target, and then needs no consent.
    const isLate = why === 'local-disk' && facts.lateReads?.has('replicas') && isOnZfs(facts, obstacle.storage)
    obstacles.push(isLate ? { ...obstacle, why: 'unknown', isLate } : obstacle)
  }

  // A snapshot keeps its volumes after they have left the configuration, such as an ISO image that was ejected since.
  const currentSources = new Set(drives.map(sourceOf))
  for (const [name, saved] of snapshots) {
    const blocking = listSavedDrives(saved, route)
      .filter((drive) => !currentSources.has(sourceOf(drive)))
      .find((drive) => {
        const why = judgeDrive(facts, drive, route, { isInSnapshot: drive.key !== 'vmstate' })
        return why !== undefined && !ignoredInSnapshots.includes(why)
      })
    if (blocking) obstacles.push({ why: 'snapshot-volume', key: name, storage: sourceOf(blocking) })
  }
  return obstacles
}

const isOnZfs = ({ storages }: PlacementFacts, name: string): boolean =>
  storages.some((section) => section.storage === name && supportsReplication(section))

/** The guest doesn't open the volumes of its snapshots, so an outage of their storage doesn't matter. */
const ignoredInSnapshots: readonly Why[] = ['storage-lost', 'disk-lost', 'unknown']

/** Lists what Proxmox checks of a snapshot, including the volume with a VM's memory. Disks count as unused. */
function listSavedDrives(saved: GuestConfig, { isVm }: Route): Drive[] {
  // Proxmox skips the bind mounts of a container's snapshot.
  const drives = parseConfig(saved).drives.filter((drive) => isVm || 'volid' in drive)
  const { vmstate } = saved
  if (vmstate) {
    const storage = vmstate.split(':')[0]!
    drives.push({ key: 'vmstate', kind: 'unused', volid: vmstate, storage, options: {}, bytes: undefined })
  }
  return drives.map((drive) => ('allowsReplication' in drive ? { ...drive, kind: 'unused' } : drive))
}

function judgeDrive(
  facts: PlacementFacts,
  drive: Drive,
  route: Route,
  { isInSnapshot }: { isInSnapshot: boolean },
): Why | undefined {
  if ('path' in drive) return drive.isMarkedShared ? undefined : 'host-file'
  if (drive.kind === 'cdrom' && drive.disc === 'none') return undefined
  if (drive.storage === undefined) return 'cdrom'

  const isDisc = drive.kind === 'cdrom'
  const from = findEnabledStorage(facts, route.source, drive.storage)
  if (!from) return isDisc ? 'cdrom' : 'stranded'
  if (isDisc && !from.shared) return 'cdrom'

  const to = findEnabledStorage(facts, route.target, from.shared ? from.storage : (route.copy.storage ?? from.storage))
  if (!to) return isDisc ? 'cdrom' : 'storage'
  if (!allowsContent(to, drive, route)) return 'content'

  // Nothing touches an unused volume on shared storage.
  if (drive.kind === 'unused' && from.shared) return undefined

  const fault = facts.storageFaults?.get(getStorageKey({ node: route.target, storage: to.storage }))
  if (fault === 'lost') return isDisc ? 'cdrom' : 'storage-lost'
  if (isDisc) return fault === undefined ? undefined : 'unknown'

  const isInUse = route.isLive && drive.kind !== 'cloud-init' && drive.kind !== 'unused'
  if (isInUse && hasLostStorage(facts.storageFaults, route.source, from.storage)) return 'disk-lost'
  if (from.shared) return fault === undefined ? undefined : 'unknown'
  return judgeCopy(facts, drive, route, { from, to, isInSnapshot })
}

interface Copy {
  from: StorageConfig
  to: StorageConfig
  isInSnapshot: boolean
}

/** Matches a volume whose name includes its base, such as `tank:base-900-disk-0/vm-100-disk-0`. LVM-thin has none. */
const linkedClonePattern = /[:/]base(?:vol)?-\d+-[^/]+\//

/** Checks a volume on local storage. The option `shared=1` has no effect here: Proxmox only honours it for a path. */
function judgeCopy(facts: PlacementFacts, drive: VolumeDrive, route: Route, copy: Copy): Why | undefined {
  const { from, isInSnapshot } = copy
  const owner = ownerInName(drive.volid)
  if (owner !== undefined && owner !== route.vmid) return 'foreign-disk'
  if (linkedClonePattern.test(drive.volid)) return 'linked-clone'

  const isReplicated = hasJobToTarget(facts, route) && supportsReplication(from) && allowsReplication(drive)
  if (isInSnapshot && drive.kind !== 'cloud-init') {
    if (route.isLive && !isReplicated) return 'snapshots'
    if (!canCopySnapshots(drive, from, route)) return 'snapshots'
  }

  // QEMU converts the disks that it mirrors. All other volumes are exported and imported, which can't convert.
  const isMirrored = route.isLive && (drive.kind === 'disk' || drive.kind === 'efi')
  if (!isMirrored && !isReplicated && !canImport(drive, copy)) return 'format'

  if (route.copy.isAllowed || drive.kind === 'unused' || drive.kind === 'cloud-init') return undefined
  // A replica only needs the latest changes, so we don't ask for consent.
  const replicas = facts.replicas === 'unknown' ? [] : facts.replicas
  const hasReplica = replicas.some(({ vmid, node }) => vmid === route.vmid && node === route.target)
  return hasReplica && supportsReplication(from) && drive.allowsReplication ? undefined : 'local-disk'
}

function hasJobToTarget({ migration, replicas }: PlacementFacts, { vmid, target }: Route): boolean {
  const jobs = migration?.replicationJobs
  if (jobs?.isKnown) return jobs.value.some((job) => job.guest === vmid && job.target === target)
  return replicas !== 'unknown' && replicas.some((replica) => replica.vmid === vmid && replica.node === target)
}

const allowsReplication = (drive: VolumeDrive): boolean =>
  'allowsReplication' in drive ? drive.allowsReplication : drive.kind === 'unused'

/** Returns whether the volume's snapshots are part of what its storage exports. */
function canCopySnapshots(drive: VolumeDrive, { type, options }: StorageConfig, { isVm }: Route): boolean {
  if (type === 'zfspool' || type === 'btrfs') return true
  return isVm && formatOf(drive) === 'qcow2' && options['snapshot-as-volume-chain'] !== '1'
}

/** Returns whether the target storage reads what the source exports. ZFS only has its own stream. */
function canImport(drive: VolumeDrive, { from, to }: Copy): boolean {
  if (from.type === 'zfspool' || to.type === 'zfspool') return from.type === to.type
  if (from.storage === to.storage) return true

  const isBlockStorage = ['lvm', 'lvmthin', 'rbd'].includes(to.type)
  return !isBlockStorage || formatOf(drive) === 'raw'
}
