/**
 * Checks which nodes can use a storage, and formats the result for a chat message.
 *
 * A storage is configured once for the whole cluster, but each node mounts it separately. Adding one can therefore
 * succeed even though, for example, the NFS server only allows one of three nodes. The only way to find out is to ask
 * every node. The check changes nothing, so a job can safely repeat it after a crash.
 */
import { percentOf } from '../../core/cards/marks.ts'
import { isUp } from '../../core/evidence/node-liveness.ts'
import { interpolate } from '../../core/language.ts'
import type { Field } from '../../core/message.ts'
import { bestEffort } from '../../core/observed.ts'
import type { Strings } from '../../core/ports.ts'
import { formatSize } from '../../core/values/args.ts'
import type { RunContext, WorkerStrings } from '../../core/worker.ts'
import type { Node, Proxmox, Resources, StorageConfig, StorageState } from '../../proxmox/port.ts'
import { readStorage } from './find-storage.ts'
import { isUsable, listLvmBlockers } from './lost-storages.ts'
import { probeArrays } from './storage-probes.ts'
import { isArray, isCephType } from './storage-types.ts'

type PollUntil = RunContext<never, WorkerStrings>['pollUntil']

/** How long we wait for a node to mount a new storage. It does so on first access, which can take a few seconds. */
const mountTimeoutMs = 30_000
/** How long we wait for the cluster's resource list to catch up. Nodes update it every 10 s. */
const listingTimeoutMs = 15_000
/** The share of free space below which a storage is considered full. */
const minFreeRatio = 0.01

export interface StorageAvailability {
  /** For example, `available on 2 of 3 nodes`. */
  summary: string
  fields: Field[]
  /** A warning for each node that can't use the storage or has no space left on it. */
  warnings: string[]
}

/**
 * Waits for every node to mount the storage, and reports those that can't, since Proxmox raises no error for them. Used
 * as the last step of a job.
 */
export async function checkEveryNode(
  storage: string,
  { proxmox, strings, pollUntil }: { proxmox: Proxmox; strings: Strings; pollUntil: PollUntil },
): Promise<StorageAvailability> {
  const [{ nodes }, section] = await Promise.all([proxmox.resources(), readStorage(proxmox, storage)])
  const availability = await readStorageAvailability(proxmox, section, { nodes, strings, pollUntil })
  if (section.disabled || availability.warnings.length > 0) return availability

  // Wait for the cluster's resource list to show the storage as usable. Commands choose storages from that list, so
  // until then a new VM would get a local disk.
  const checkList = async (): Promise<'listed' | undefined> => {
    const { storages } = await proxmox.resources()
    return storages.filter((entry) => entry.storage === storage).every(isUsable) ? 'listed' : undefined
  }
  await pollUntil(() => bestEffort(checkList(), 'the nodes have answered'), {
    intervalMs: 1000,
    timeoutMs: listingTimeoutMs,
  })
  return availability
}

/** Asks each node that the storage is configured for whether it can use it. Retries if `pollUntil` is given. */
export async function readStorageAvailability(
  proxmox: Pick<Proxmox, 'storageState'>,
  { storage, disabled, nodes: allowedNodes }: StorageConfig,
  { nodes, strings, pollUntil = (read) => read() }: { nodes: readonly Node[]; strings: Strings; pollUntil?: PollUntil },
): Promise<StorageAvailability> {
  const { storage: texts } = strings
  if (disabled) return { summary: texts.disabled, fields: [], warnings: [] }

  const nodeStates = await Promise.all(
    nodes
      .filter(({ name }) => allowedNodes?.includes(name) ?? true)
      .map(async ({ name, status }) => ({
        node: name,
        state: isUp({ status }) ? await waitUntilActive(name) : { active: false, line: texts.offline },
      })),
  )

  const activeCount = nodeStates.filter(({ state }) => state.active).length
  const isLimited = nodeStates.length < nodes.length
  const summaryIfAllActive = isLimited
    ? interpolate(texts.onlyReach, { nodes: nodeStates.map(({ node }) => node).join(', ') })
    : texts.allReach
  return {
    summary:
      activeCount === nodeStates.length
        ? summaryIfAllActive
        : interpolate(texts.someReach, { count: activeCount, all: nodeStates.length }),
    fields: nodeStates.map(({ node, state }) => toNodeField(node, state, texts)),
    warnings: nodeStates.flatMap(({ node, state }) => {
      if (!state.active) return [interpolate(texts.warns, { node, storage, line: state.line ?? texts.unsaid })]
      return isFull(state) ? [interpolate(texts.full, { node, storage, ...formatSizes(state) })] : []
    }),
  }

  /**
   * Polls until the storage is active or fails, and returns the last state. A "does not exist" error is retried,
   * because a new storage takes a moment to appear on every node.
   */
  async function waitUntilActive(node: string): Promise<StorageState> {
    let state: StorageState = { active: false }
    await pollUntil(
      async () => {
        state = await readState(proxmox, node, storage)
        const hasLastingError = state.line !== undefined && !/does not exist/.test(state.line)
        return state.active || hasLastingError ? state : undefined
      },
      { intervalMs: 1000, timeoutMs: mountTimeoutMs },
    )
    return state
  }
}

/** Fetches the storage's state on a node. Any error is returned as inactive, with its message in `line`. */
const readState = (proxmox: Pick<Proxmox, 'storageState'>, node: string, storage: string): Promise<StorageState> =>
  proxmox
    .storageState(node, storage)
    .catch((error: unknown) => ({ active: false, line: error instanceof Error ? error.message : String(error) }))

/**
 * Returns a `storageState` that fails fast, for when a user is waiting. For a dead storage, the status request takes 10
 * s and fetching the reason another 10, so we try the request that gives the reason (`tryStorage`) first.
 *
 * Ceph is excluded, because listing its volumes can hang while its status responds. On nodes where LVM may hang, we
 * take the sizes from the cluster's resource list instead.
 */
export function withQuickRefusal(
  proxmox: Proxmox,
  { type, options }: StorageConfig,
  listed: Pick<Resources, 'nodes' | 'storages'>,
): Pick<Proxmox, 'storageState'> {
  if (isCephType({ type })) return proxmox

  // Listing an LVM storage runs LVM, which may hang. With a `base`, a lost array fails the request before that.
  const doesListStartLvm = type.startsWith('lvm') && options.base === undefined
  return {
    async storageState(node, storage) {
      // Check the node's iSCSI arrays first, since LVM may hang if one of them is lost.
      const rows = listed.storages.filter((row) => row.node === node)
      const lostNames = isArray({ type }) ? [] : await probeArrays(proxmox, rows.filter(isUsable))
      const mayLvmHang = lostNames.length > 0 || listLvmBlockers(rows).length > 0

      const state = mayLvmHang && doesListStartLvm ? undefined : await proxmox.tryStorage(node, storage)
      if (state?.active === false) return state
      if (!mayLvmHang) return proxmox.storageState(node, storage)

      // The status request could hang, so answer from the cluster's resource list.
      const row = rows.find((candidate) => candidate.storage === storage)
      if (!row || !isUsable(row) || lostNames.includes(storage)) return state ?? { active: false }
      return row.total ? { active: true, total: row.total, free: row.total - (row.used ?? 0) } : { active: true }
    },
  }
}

function toNodeField(node: string, state: StorageState, strings: Strings['storage']): Field {
  const { active, free = 0, total } = state
  const field: Field = { name: node, value: describeState(state, strings), tone: active ? 'good' : 'bad' }
  if (active && total) field.percent = percentOf(total - free, total)
  if (active && isFull(state)) field.tone = 'warning'
  return field
}

function describeState(state: StorageState, strings: Strings['storage']): string {
  if (!state.active) return interpolate(strings.inactive, { line: state.line ?? strings.unsaid })
  return state.total === undefined ? strings.active : interpolate(strings.room, formatSizes(state))
}

const formatSizes = ({ free = 0, total = 0 }: StorageState) => ({ free: formatSize(free), total: formatSize(total) })
const isFull = ({ free = 0, total }: StorageState) => total !== undefined && free < total * minFreeRatio
