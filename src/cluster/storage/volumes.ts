/**
 * Lists the volumes (disks, images and backups) on the storages of a cluster.
 *
 * Proxmox reports each storage once for every node. For a shared storage these entries show the same contents, while
 * `local` on pve1 and `local` on pve2 are different storages with one name.
 */
import { requestEach } from '../../core/parallel.ts'
import type { Proxmox, StorageOnNode, Volume } from '../../proxmox/port.ts'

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

/**
 * Reads the contents of these storages, a shared one only once. A storage that cannot be read does not hide the others:
 * `unread` has its label, and the error if there was one.
 */
export async function readVolumes(
  proxmox: Pick<Proxmox, 'storageContents'>,
  storages: readonly StorageOnNode[],
  { content, signal }: { content?: string | undefined; signal?: AbortSignal } = {},
): Promise<{ volumes: { storage: StorageOnNode; volume: Volume }[]; unread: Map<string, unknown> }> {
  const available = storages.filter(({ status }) => status === 'available')
  const distinct = available.filter(
    (storage, index) => available.findIndex((other) => isSameStorage(other, storage)) === index,
  )

  const unavailable = storages.filter((storage) => !distinct.some((other) => isSameStorage(other, storage)))
  const unread = new Map<string, unknown>(unavailable.map((storage) => [storageLabel(storage), undefined]))

  const lists = await requestEach(distinct, async (storage) => {
    try {
      const volumes = await proxmox.storageContents(storage.node, storage.storage, content, signal ? { signal } : {})
      return volumes.map((volume) => ({ storage, volume }))
    } catch (error) {
      unread.set(storageLabel(storage), error)
      return []
    }
  })
  return { volumes: lists.flat(), unread }
}
