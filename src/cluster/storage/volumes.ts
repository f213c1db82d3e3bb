/**
 * Lists the volumes (disks, images and backups) on a cluster's storages, for commands such as `backup list`.
 *
 * Proxmox reports each storage once per node. For a shared storage, all of these entries have the same contents, so we
 * only need to read one. In contrast, `local` on pve1 and `local` on pve2 are different storages that have the same
 * name.
 */
import { UserError } from '../../core/errors.ts'
import { requestEach } from '../../core/parallel.ts'
import type { Proxmox, StorageOnNode, Volume } from '../../proxmox/port.ts'
import { findPrivilegeToSeeVolumes, isOpenContent, type VolumeSearch } from './hidden-volumes.ts'
import { isUsable, listLvmBlockers } from './lost-storages.ts'

/** Returns whether two entries refer to the same storage. A shared storage is the same on every node. */
export const isSameStorage = (a: StorageOnNode, b: StorageOnNode): boolean =>
  a.storage === b.storage && (a.shared || a.node === b.node)

/** Returns the storage's display name: `NASAccess` if it is shared, or `local (pve1)` if it isn't. */
export const storageLabel = ({ storage, node, shared }: StorageOnNode): string =>
  shared ? storage : `${storage} (${node})`

/** Looks up a volume ID such as `local:iso/debian.iso` on `node`. Returns `undefined` if the volume doesn't exist. */
export const findVolume = async (
  proxmox: Pick<Proxmox, 'storageContents'>,
  node: string,
  volid: string,
): Promise<Volume | undefined> =>
  (await proxmox.storageContents(node, volid.slice(0, volid.indexOf(':')))).find((volume) => volume.volid === volid)

interface VolumeList {
  volumes: { storage: StorageOnNode; volume: Volume }[]
  /** The storages that may hold volumes missing from the list. Maps each label to the error, if there was one. */
  unread: Map<string, unknown>
  /** The labels in `unread` of the storages that did respond, but may hide some volumes from our API token. */
  hidden: string[]
}

/**
 * Lists the volumes on these storages, querying each shared storage only once. A storage that is unavailable or can't
 * be read is reported in `unread` and doesn't affect the others.
 *
 * The `vmid` option doesn't filter the result. It means that the caller only needs that guest's volumes, so it doesn't
 * matter if our token can't see those of other guests.
 */
export async function readVolumes(
  proxmox: Pick<Proxmox, 'storageContents' | 'permissions'>,
  storages: readonly StorageOnNode[],
  { signal, ...search }: VolumeSearch & { signal?: AbortSignal } = {},
): Promise<VolumeList> {
  // Skip all LVM storages on a node that has just lost a storage that LVM scans, because the request could hang.
  const blockedNodes = new Set(listLvmBlockers(storages).map(({ node }) => node))
  const mayHang = ({ node, type }: StorageOnNode): boolean => blockedNodes.has(node) && type.startsWith('lvm')
  const available = storages.filter((storage) => isUsable(storage) && !mayHang(storage))
  const storagesToRead = available.filter(
    (storage, index) => available.findIndex((other) => isSameStorage(other, storage)) === index,
  )

  const unavailable = storages.filter((storage) => !storagesToRead.some((other) => isSameStorage(other, storage)))
  const unread = new Map<string, unknown>(unavailable.map((storage) => [storageLabel(storage), undefined]))

  const { content } = search
  const options = signal ? { signal } : {}
  // Proxmox silently omits volumes that the token may not see, except for public content types such as ISO images. To
  // detect that, we fetch the token's permissions once and check them for each storage.
  const mayBeFiltered = content === undefined || !isOpenContent(content)
  const hidden: string[] = []
  let permissionsRequest: ReturnType<Proxmox['permissions']> | undefined

  const lists = await requestEach(storagesToRead, async (storage) => {
    const label = storageLabel(storage)
    try {
      if (mayBeFiltered) permissionsRequest ??= proxmox.permissions(options)
      const [volumes, permissions] = await Promise.all([
        proxmox.storageContents(storage.node, storage.storage, content, options),
        permissionsRequest,
      ])

      const missingPrivilege = permissions && findPrivilegeToSeeVolumes(permissions, storage, search)
      if (missingPrivilege !== undefined) {
        unread.set(label, new UserError('list-hidden', { privilege: missingPrivilege }))
        hidden.push(label)
      }
      return volumes.map((volume) => ({ storage, volume }))
    } catch (error) {
      unread.set(label, error)
      return []
    }
  })
  return { volumes: lists.flat(), unread, hidden }
}
