/**
 * Finds the disks that a failed or cancelled job left on a storage, so that the job's report can list them.
 *
 * An interrupted create, clone, restore or move can leave a volume such as `vm-105-disk-0` that no configuration refers
 * to and that takes up space unnoticed. To find these, we compare the volumes of that VMID with the guest's
 * configuration and snapshots. Nothing is deleted here, and a storage that can't be read is reported as unknown.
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
  /** The storage to search. If omitted, all of the node's storages that can hold disks are searched. */
  storage?: string | undefined
  /** The configurations of the guest with this VMID and of its snapshots. Empty if there is no such guest. */
  configs: readonly GuestConfig[]
  /** The IDs of the Proxmox tasks that may have created the disks. */
  upids?: readonly string[]
}

const searchedLogLines = 2000

/**
 * Returns a message for each disk that a failed task left under this VMID, plus one listing any unreadable storages.
 *
 * We can't rely on Proxmox's own cleanup: it only removes the disks that it had finished creating, and merely logs a
 * failure to do so (see `create_disks` in API2/Qemu.pm).
 */
export async function describeLeftDisks(proxmox: Proxmox, search: DiskSearch, language: Language): Promise<string[]> {
  const { vmid, node, configs, upids = [] } = search
  const storages = (await proxmox.resources()).storages.filter((entry) => {
    if (entry.node !== node) return false
    if (search.storage !== undefined) return entry.storage === search.storage
    return entry.content.some(isDiskContent)
  })
  // `hidden` lists those of the `unread` storages whose disks our token isn't allowed to see.
  const { volumes, unread, hidden } = await readVolumes(proxmox, storages, { vmid })

  // Don't report a storage as unreadable if our token can't allocate space on it, since we can't have left a disk
  // there.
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

  // A disk with this VMID could also be from an earlier guest, or from another cluster that uses the same storage. So
  // only suggest deleting it if the log of one of our tasks mentions it.
  const loggedNames = leftVolids.length > 0 ? await readLoggedDiskNames(proxmox, upids) : []
  const lines = leftVolids.map((volid) => {
    // If the guest exists, the disk is merely missing from its configuration.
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

/** Returns the disk names in the tasks' logs, ignoring lines which say that a disk already exists. */
async function readLoggedDiskNames(proxmox: Proxmox, upids: readonly string[]): Promise<string[]> {
  const logs = await requestEach(upids, (upid) => proxmox.taskLog(upid, { start: 0, limit: searchedLogLines }))
  return logs.flatMap(({ lines }) => lines.filter((line) => !line.includes('exists')).flatMap(listDiskNames))
}

/** Like `describeLeftDisks`, for an existing guest: lists the unfinished copies of its disks on the target storage. */
export async function describeLeftCopies({
  payload: { vmid, storage },
  proxmox,
  job,
}: Pick<RunContext<{ vmid: number; storage?: string | undefined }, never>, 'payload' | 'proxmox' | 'job'>): Promise<
  string[]
> {
  const guest = (await proxmox.resources()).guests.find((candidate) => candidate.vmid === vmid)
  if (!guest) return []

  // Include the snapshots, which can refer to a disk that the guest no longer has and to a saved memory state.
  const snapshots = (await proxmox.snapshots(guest)).filter(({ name }) => name !== 'current')
  const configs = await requestEach(snapshots, ({ name }) => proxmox.snapshotConfig(guest, name))
  configs.push(await proxmox.guestConfig(guest))

  return describeLeftDisks(proxmox, { vmid, node: guest.node, storage, configs }, job.language)
}

function listVolids(config: GuestConfig): string[] {
  const volids = parseConfig(config).drives.flatMap((drive) => ('volid' in drive ? drive.volid : []))
  // `vmstate` is the volume that holds the saved memory of a snapshot or a hibernated VM.
  if (config.vmstate !== undefined) volids.push(config.vmstate)
  return volids
}

const isDiskContent = (content: string): boolean => content === 'images' || content === 'rootdir'
