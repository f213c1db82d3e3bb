/**
 * Asks nodes directly whether they can reach their storages. The order of the requests matters, because a node has only
 * three API workers and a request about a lost storage can tie one up for minutes.
 *
 * 1. iSCSI storages (arrays) come first. A lost array fails within seconds, whereas LVM hangs on it for two minutes.
 *    Volume groups that are or may be on a lost array are marked as lost without being queried.
 * 2. Most other shared storages are tested by listing their volumes, which only touches that storage and fails if its
 *    server is down.
 * 3. The rest are judged by the `active` flag in the node's storage status. That includes LVM, which lists a missing
 *    volume group as empty instead of failing.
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

/** Returns whether listing volumes is a valid test for this storage. Ceph's list can hang while its status responds. */
const canTestByListing = (row: StorageOnNode): boolean => row.shared && !isVolumeGroup(row) && !isCephType(row)

/**
 * Tests the iSCSI storages among one node's rows. Returns the names of the lost ones, plus all storages that are or may
 * be on them.
 */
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

/**
 * Probes the rows that match `isWanted`, and returns the cluster's storage list with the failures marked. Rows that are
 * already unusable are skipped. `unreadByNode` has the reason for each node whose probe failed.
 */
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
    const probeResult = await observe(probeNode(proxmox, { node, rows, wanted, activeByName }, options))
    if (!probeResult.isKnown) unreadByNode.set(node, probeResult.reason)

    for (const row of rows.filter(isUsable)) {
      const isActive = activeByName.get(row.storage)
      const isUnanswered = isActive === undefined && !probeResult.isKnown && wanted.includes(row)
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
  /** Collects the results as they arrive, so that they aren't lost if a later request fails. */
  activeByName: Map<string, boolean>
}

/** Probes one node's storages, one request at a time. Throws at the first request that gets no response. */
async function probeNode(
  proxmox: StorageProber,
  { node, rows, wanted, activeByName }: NodeProbe,
  options?: CallOptions,
): Promise<void> {
  // First test the arrays, which we also need to do before a status request.
  const needingStatus = wanted.filter((row) => !canTestByListing(row))
  const needsArrays = needingStatus.length > 0 || wanted.some(isArray)
  const arrays = needsArrays ? rows.filter((row) => isArray(row) && isUsable(row)) : []
  const lostNames = await probeArrays(proxmox, arrays, options)
  for (const { storage } of arrays) activeByName.set(storage, true)
  for (const storage of lostNames) activeByName.set(storage, false)

  // Then test the other shared storages by listing them, and finally fetch the status of the rest.
  for (const { storage } of wanted.filter((row) => canTestByListing(row) && !activeByName.has(row.storage))) {
    activeByName.set(storage, (await proxmox.tryStorage(node, storage, options)).active)
  }
  if (needingStatus.length === 0 || lostNames.length > 0) return

  // The status request makes the node check all storages with these content types. If one of them is already marked as
  // lost, that could hang, so skip the request and keep the existing marks.
  const types = new Set(needingStatus.flatMap(({ content }) => content).filter((type) => type !== 'none'))
  const wouldTryLost = rows.some(({ probe, content }) => probe && content.some((type) => types.has(type)))
  if (wouldTryLost || listLvmBlockers(rows).length > 0) return

  const states = await proxmox.storageActivity(node, options, [...types].join(',') || undefined)
  for (const { storage, active } of states) activeByName.set(storage, active)
}

/** Wraps the client so that disk queries fail immediately on a node where LVM may hang, according to `getStorages`. */
export function withLvmGuard(proxmox: Proxmox, getStorages: () => readonly StorageOnNode[]): Proxmox {
  function unlessLvmHangs<Rest extends unknown[], Reply>(read: (node: string, ...rest: Rest) => Promise<Reply>) {
    return async (node: string, ...rest: Rest): Promise<Reply> => {
      const blocker = listLvmBlockers(getStorages()).find((row) => row.node === node)
      // Throw the same timeout error that the request would eventually fail with.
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

/**
 * Returns whether a node can use a storage, for a job that monitors one that it has disconnected itself. An iSCSI
 * storage is tested by listing it, because its status request would wait for LVM.
 */
export async function isStorageActive(proxmox: Proxmox, node: string, storage: string): Promise<boolean> {
  const options = { avoid: [node] }
  const section = (await proxmox.storageConfig(options)).find((candidate) => candidate.storage === storage)
  const stateRequest =
    section && isArray(section)
      ? proxmox.tryStorage(node, storage, options)
      : proxmox.storageState(node, storage, options)
  return (await stateRequest).active
}
