/**
 * Finds the disks that a failed or cancelled job has left on a storage, to name them in its report.
 *
 * An interrupted create, clone, restore or move can leave a volume such as `vm-105-disk-0` that no configuration
 * mentions, and that takes up space unnoticed. So the volumes of that VMID are compared with the guest's configuration
 * and snapshots. Nothing is deleted here, and a storage that cannot be read is reported as unknown.
 */
import { defineTexts, interpolate, type Language } from '../../../core/language.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { RunContext } from '../../../core/worker.ts'
import type { GuestConfig, Proxmox } from '../../../proxmox/port.ts'
import { getPrivilegeCoverage } from '../../access/rights.ts'
import { readVolumes, storageLabel } from '../../storage/volumes.ts'
import { parseConfig } from '../config/parse.ts'

const en = {
  detached: 'Disk {volid}, which is not in the configuration of its guest',
  orphaned: 'Disk {volid}, which belongs to no guest. To remove it: `storage delete {volid} node:{node}`',
  unproven: 'Disk {volid}, which belongs to no guest of this cluster. Nothing proves that this job made it',
  unread: 'unknown whether a disk is left: {storages} could not be read',
} as const

const texts = defineTexts({
  en,
  es: {
    detached: 'Disco {volid}, que no está en la configuración de su guest',
    orphaned: 'Disco {volid}, que no pertenece a ningún guest. Para eliminarlo: `storage delete {volid} node:{node}`',
    unproven: 'Disco {volid}, que no pertenece a ningún guest de este clúster. Nada prueba que lo creó este trabajo',
    unread: 'se desconoce si quedó un disco: no se pudo leer {storages}',
  },
})

interface DiskSearch {
  vmid: number
  node: string
  /** Without a storage, the disks may be on any storage of the node. */
  storage?: string | undefined
  /** The configurations of the guest with this VMID and of its snapshots; empty if there is no such guest. */
  configs: readonly GuestConfig[]
  /** The tasks that may have made the disks. */
  upids?: readonly string[]
}

const searchedLogLines = 2000

/**
 * Names the disks that a failed task has left with this VMID, and the storages that cannot tell. Proxmox removes only the disks
 * that it had finished, and only logs it if that fails (`create_disks` in API2/Qemu.pm).
 */
export async function describeLeftDisks(proxmox: Proxmox, search: DiskSearch, language: Language): Promise<string[]> {
  const { vmid, node, configs, upids = [] } = search
  const storages = (await proxmox.resources()).storages.filter((entry) => {
    if (entry.node !== node) return false
    if (search.storage !== undefined) return entry.storage === search.storage
    return entry.content.some(isDiskContent)
  })
  const { volumes, unread, hidden } = await readVolumes(proxmox, storages, { vmid })

  // A token that may not even allocate space on a storage has left no disk there.
  const permissions = hidden.length > 0 ? await proxmox.permissions() : {}
  for (const entry of storages.filter((candidate) => hidden.includes(storageLabel(candidate)))) {
    const coverage = getPrivilegeCoverage(permissions, `/storage/${entry.storage}`, 'Datastore.AllocateSpace')
    if (coverage === 'nowhere') unread.delete(storageLabel(entry))
  }

  const usedVolids = configs.flatMap(listVolids)
  const leftVolids = volumes
    .filter(({ volume }) => volume.vmid === vmid && isDiskContent(volume.content) && !usedVolids.includes(volume.volid))
    .map(({ volume }) => volume.volid)
    .sort()

  // A disk with this VMID may also be that of an earlier guest, or of another cluster on the same storage.
  const loggedNames = leftVolids.length > 0 ? await readLoggedDiskNames(proxmox, upids) : []
  const lines = leftVolids.map((volid) => {
    if (configs.length > 0) return interpolate(texts[language].detached, { volid })

    const isOwn = listDiskNames(volid).some((name) => loggedNames.includes(name))
    return interpolate(texts[language][isOwn ? 'orphaned' : 'unproven'], { volid, node })
  })

  const unreadNames = [...unread.keys()].sort()
  if (search.storage !== undefined && storages.length === 0) unreadNames.push(search.storage)
  if (unreadNames.length > 0) lines.push(interpolate(texts[language].unread, { storages: unreadNames.join(', ') }))
  return lines
}

const listDiskNames = (text: string): string[] => text.match(/\b(?:vm|subvol)-\d+-(?:disk-\d+|cloudinit)/g) ?? []

async function readLoggedDiskNames(proxmox: Proxmox, upids: readonly string[]): Promise<string[]> {
  const logs = await requestEach(upids, (upid) => proxmox.taskLog(upid, { start: 0, limit: searchedLogLines }))
  return logs.flatMap(({ lines }) => lines.filter((line) => !line.includes('exists')).flatMap(listDiskNames))
}

/** The same for a guest that exists: the unfinished copies of its disks on the storage that they were to go to. */
export async function describeLeftCopies({
  payload: { vmid, storage },
  proxmox,
  job,
}: Pick<RunContext<{ vmid: number; storage?: string | undefined }, never>, 'payload' | 'proxmox' | 'job'>): Promise<
  string[]
> {
  const guest = (await proxmox.resources()).guests.find((candidate) => candidate.vmid === vmid)
  if (!guest) return []

  // A snapshot may keep a disk that the guest no longer has, and the state of its memory.
  const snapshots = (await proxmox.snapshots(guest)).filter(({ name }) => name !== 'current')
  const configs = await requestEach(snapshots, ({ name }) => proxmox.snapshotConfig(guest, name))
  configs.push(await proxmox.guestConfig(guest))

  return describeLeftDisks(proxmox, { vmid, node: guest.node, storage, configs }, job.language)
}

function listVolids(config: GuestConfig): string[] {
  const volids = parseConfig(config).drives.flatMap((drive) => ('volid' in drive ? drive.volid : []))
  if (config.vmstate !== undefined) volids.push(config.vmstate)
  return volids
}

const isDiskContent = (content: string): boolean => content === 'images' || content === 'rootdir'
