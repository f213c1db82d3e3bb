/**
 * Lists the volumes (disks, images and backups) on the storages of a cluster.
 *
 * Proxmox reports each storage once for every node. For a shared storage these entries show the same contents, while
 * `local` on pve1 and `local` on pve2 are different storages with one name.
 */
import { UserError } from '../../core/errors.ts'
import { requestEach } from '../../core/parallel.ts'
import type { Proxmox, StorageOnNode, Volume } from '../../proxmox/port.ts'
import { findPrivilegeToSeeVolumes, isOpenContent, type VolumeSearch } from './hidden-volumes.ts'
import { isUsable, listLvmBlockers } from './lost-storages.ts'

/** Whether two entries are the same storage: all nodes see the same contents of a shared one. */
export const isSameStorage = (a: StorageOnNode, b: StorageOnNode): boolean =>
  a.storage === b.storage && (a.shared || a.node === b.node)

/** `NASAccess`, or `local (pve1)` for a storage that is not shared. */
export const storageLabel = ({ storage, node, shared }: StorageOnNode): string =>
  shared ? storage : `${storage} (${node})`

/** A volume as this node sees it. Undefined if it does not exist. */
export const findVolume = async (
  proxmox: Pick<Proxmox, 'storageContents'>,
  node: string,
  volid: string,
): Promise<Volume | undefined> =>
  (await proxmox.storageContents(node, volid.slice(0, volid.indexOf(':')))).find((volume) => volume.volid === volid)

interface VolumeList {
  volumes: { storage: StorageOnNode; volume: Volume }[]
  /** The labels of the storages that may hold more, each with the error if there was one. */
  unread: Map<string, unknown>
  /** Those among `unread` that have answered, but show the token only a part. */
  hidden: string[]
}

/**
 * Reads the contents of these storages, a shared one only once. A storage that cannot be read does not hide the others.
 * `vmid` does not filter the list: it says that the volumes of other guests may be missing.
 */
export async function readVolumes(
  proxmox: Pick<Proxmox, 'storageContents' | 'permissions'>,
  storages: readonly StorageOnNode[],
  { signal, ...search }: VolumeSearch & { signal?: AbortSignal } = {},
): Promise<VolumeList> {
  const blockedNodes = new Set(listLvmBlockers(storages).map(({ node }) => node))
  const mayHang = ({ node, type }: StorageOnNode): boolean => blockedNodes.has(node) && type.startsWith('lvm')
  const available = storages.filter((storage) => isUsable(storage) && !mayHang(storage))
  const distinct = available.filter(
    (storage, index) => available.findIndex((other) => isSameStorage(other, storage)) === index,
  )

  const unavailable = storages.filter((storage) => !distinct.some((other) => isSameStorage(other, storage)))
  const unread = new Map<string, unknown>(unavailable.map((storage) => [storageLabel(storage), undefined]))

  const { content } = search
  const options = signal ? { signal } : {}
  const mayBeFiltered = content === undefined || !isOpenContent(content)
  const hidden: string[] = []
  let permissionsRequest: ReturnType<Proxmox['permissions']> | undefined

  const lists = await requestEach(distinct, async (storage) => {
    const label = storageLabel(storage)
    try {
      if (mayBeFiltered) permissionsRequest ??= proxmox.permissions(options)
      const [volumes, permissions] = await Promise.all([
        proxmox.storageContents(storage.node, storage.storage, content, options),
        permissionsRequest,
      ])

      const privilege = permissions && findPrivilegeToSeeVolumes(permissions, storage, search)
      if (privilege !== undefined) {
        unread.set(label, new UserError('list-hidden', { privilege }))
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
