/**
 * Asks nodes about their storages, in an order that spares their three API workers.
 *
 * A list of volumes touches only its own storage, and fails if the server is down. But LVM lists a missing group as empty,
 * so it is judged by `active`. When an iSCSI array is lost, LVM hangs for two minutes, and each request about it holds a
 * worker for that long. The array itself refuses within seconds. So arrays are asked first, and the groups that are or may
 * be on a lost one count as lost without being asked.
 */
import { listUpNodes } from '../../core/evidence/node-liveness.ts'
import { observe, type Reason } from '../../core/observed.ts'
import { requestEach } from '../../core/parallel.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import type { Proxmox, Resources, StorageOnNode } from '../../proxmox/port.ts'
import { getStorageKey, isUsable, listLvmBlockers, markStorage } from './lost-storages.ts'
import { listStoragesLostWith } from './storage-cut.ts'
import { isArray, isCephType, isVolumeGroup } from './storage-types.ts'

export type StorageProber = Pick<Proxmox, 'storageActivity' | 'storageConfig' | 'tryStorage'>

type Target = Pick<StorageOnNode, 'node' | 'storage'> & { type?: string }

/** A list of Ceph's volumes can hang while its status answers. */
const isProvedByList = (row: StorageOnNode): boolean => row.shared && !isVolumeGroup(row) && !isCephType(row)

/** The names of the arrays among these rows of one node that it has lost, and of all that is or may be on them. */
export async function probeArrays(
  proxmox: StorageProber,
  rows: readonly Target[],
  options?: CallOptions,
): Promise<string[]> {
  const lostArrays: string[] = []
  for (const { node, storage } of rows.filter(isArray)) {
    if (!(await proxmox.tryStorage(node, storage, options)).active) lostArrays.push(storage)
  }
  if (lostArrays.length === 0) return []

  const sections = await proxmox.storageConfig(options)
  return lostArrays.flatMap((array) => listStoragesLostWith(sections, array))
}

/** Corrects the wanted rows of the cluster's list. What it shows as unusable already is not asked again. */
export async function probeStorages(
  proxmox: StorageProber,
  { nodes, storages }: Pick<Resources, 'nodes' | 'storages'>,
  isWanted: (row: StorageOnNode) => boolean,
  options?: CallOptions,
): Promise<{ storages: StorageOnNode[]; unreadByNode: Map<string, Reason> }> {
  const corrected = new Map(storages.map((row) => [getStorageKey(row), row]))
  const unreadByNode = new Map<string, Reason>()

  await requestEach(listUpNodes(nodes), async (node) => {
    const rows = storages.filter((row) => row.node === node)
    const wanted = rows.filter((row) => isUsable(row) && isWanted(row))
    const activeByName = new Map<string, boolean>()
    const probing = await observe(probeNode(proxmox, { node, rows, wanted, activeByName }, options))
    if (!probing.isKnown) unreadByNode.set(node, probing.reason)

    for (const row of rows.filter(isUsable)) {
      const isActive = activeByName.get(row.storage)
      const isUnanswered = isActive === undefined && !probing.isKnown && wanted.includes(row)
      if (isActive === false) corrected.set(getStorageKey(row), markStorage(row, 'inactive'))
      else if (isUnanswered) corrected.set(getStorageKey(row), markStorage(row, 'unanswered'))
    }
  })
  return { storages: [...corrected.values()], unreadByNode }
}

interface NodeProbe {
  node: string
  rows: readonly StorageOnNode[]
  wanted: readonly StorageOnNode[]
  /** Receives each answer, so that it outlasts the failure of a later request. */
  activeByName: Map<string, boolean>
}

/** One request at a time, and none after one that got no answer. */
async function probeNode(
  proxmox: StorageProber,
  { node, rows, wanted, activeByName }: NodeProbe,
  options?: CallOptions,
): Promise<void> {
  const needingStatus = wanted.filter((row) => !isProvedByList(row))
  const needsArrays = needingStatus.length > 0 || wanted.some(isArray)
  const arrays = needsArrays ? rows.filter((row) => isArray(row) && isUsable(row)) : []
  const lostNames = await probeArrays(proxmox, arrays, options)
  for (const { storage } of arrays) activeByName.set(storage, true)
  for (const storage of lostNames) activeByName.set(storage, false)

  for (const { storage } of wanted.filter((row) => isProvedByList(row) && !activeByName.has(row.storage))) {
    activeByName.set(storage, (await proxmox.tryStorage(node, storage, options)).active)
  }
  if (needingStatus.length === 0 || lostNames.length > 0) return

  // The node would try all storages for these types. If the watcher has found one lost, that may hang, and its word stands.
  const types = new Set(needingStatus.flatMap(({ content }) => content).filter((type) => type !== 'none'))
  const wouldTryLost = rows.some(({ probe, content }) => probe && content.some((type) => types.has(type)))
  if (wouldTryLost || listLvmBlockers(rows).length > 0) return

  const states = await proxmox.storageActivity(node, options, [...types].join(',') || undefined)
  for (const { storage, active } of states) activeByName.set(storage, active)
}

/** The same client, which sends no read of disks to a node on which LVM may hang according to the corrected list. */
export function withLvmGuard(proxmox: Proxmox, getStorages: () => readonly StorageOnNode[]): Proxmox {
  function unlessLvmHangs<Rest extends unknown[], Reply>(read: (node: string, ...rest: Rest) => Promise<Reply>) {
    return async (node: string, ...rest: Rest): Promise<Reply> => {
      const blocker = listLvmBlockers(getStorages()).find((row) => row.node === node)
      // Callers get the time-out that the request would end with.
      if (blocker) throw new DOMException(`LVM on ${node} may be waiting for ${blocker.storage}`, 'TimeoutError')
      return read(node, ...rest)
    }
  }

  return {
    ...proxmox,
    hostDisks: unlessLvmHangs(proxmox.hostDisks),
    diskHealth: unlessLvmHangs(proxmox.diskHealth),
    thinPools: unlessLvmHangs(proxmox.thinPools),
    volumeGroups: unlessLvmHangs(proxmox.volumeGroups),
  }
}

/** For a job that follows a storage which it has cut off itself. The status of an array would wait for LVM. */
export async function isStorageActive(proxmox: Proxmox, node: string, storage: string): Promise<boolean> {
  const options = { avoid: [node] }
  const section = (await proxmox.storageConfig(options)).find((candidate) => candidate.storage === storage)
  const asking =
    section && isArray(section)
      ? proxmox.tryStorage(node, storage, options)
      : proxmox.storageState(node, storage, options)
  return (await asking).active
}
