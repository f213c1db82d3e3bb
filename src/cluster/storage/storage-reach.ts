/**
 * Checks which nodes can use a storage, and describes the result for a chat message.
 *
 * A storage is configured once for the whole cluster, but each node mounts it by itself. So adding one can succeed
 * although, for example, the NFS server admits only one of three nodes. Only asking each node shows that. The check
 * only reads, so a job may repeat it after a crash.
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

/** A node mounts a new storage when it is asked for it, which can take some seconds. */
const mountTimeoutMs = 30_000
/** Each node reports its storages to the cluster's list every 10 s. */
const listingTimeoutMs = 15_000
/** With less free space a storage counts as full. */
const minFreeRatio = 0.01

export interface StorageAvailability {
  /** `available on 2 of 3 nodes`. */
  summary: string
  fields: Field[]
  /** For nodes that cannot use the storage or have no space left. */
  warnings: string[]
}

/** The last step of a job: asks every node until the storage is mounted. Proxmox reports no error if some cannot use it. */
export async function checkEveryNode(
  storage: string,
  { proxmox, strings, pollUntil }: { proxmox: Proxmox; strings: Strings; pollUntil: PollUntil },
): Promise<StorageAvailability> {
  const [{ nodes }, section] = await Promise.all([proxmox.resources(), readStorage(proxmox, storage)])
  const availability = await readStorageAvailability(proxmox, section, { nodes, strings, pollUntil })
  if (section.disabled || availability.warnings.length > 0) return availability

  // Plans choose from the cluster's list, so until that has caught up, the next VM would get a local disk.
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

/** Asks every node that may use a storage whether it can: once, or with `pollUntil` again until it can. */
export async function readStorageAvailability(
  proxmox: Pick<Proxmox, 'storageState'>,
  { storage, disabled, nodes: allowedNodes }: StorageConfig,
  { nodes, strings, pollUntil = (read) => read() }: { nodes: readonly Node[]; strings: Strings; pollUntil?: PollUntil },
): Promise<StorageAvailability> {
  const { storage: texts } = strings
  if (disabled) return { summary: texts.disabled, fields: [], warnings: [] }

  const answers = await Promise.all(
    nodes
      .filter(({ name }) => allowedNodes?.includes(name) ?? true)
      .map(async ({ name, status }) => ({
        node: name,
        state: isUp({ status }) ? await waitUntilActive(name) : { active: false, line: texts.offline },
      })),
  )

  const activeCount = answers.filter(({ state }) => state.active).length
  const isLimited = answers.length < nodes.length
  const summaryIfAllActive = isLimited
    ? interpolate(texts.onlyReach, { nodes: answers.map(({ node }) => node).join(', ') })
    : texts.allReach
  return {
    summary:
      activeCount === answers.length
        ? summaryIfAllActive
        : interpolate(texts.someReach, { count: activeCount, all: answers.length }),
    fields: answers.map(({ node, state }) => toNodeField(node, state, texts)),
    warnings: answers.flatMap(({ node, state }) => {
      if (!state.active) return [interpolate(texts.warns, { node, storage, line: state.line ?? texts.unsaid })]
      return isFull(state) ? [interpolate(texts.full, { node, storage, ...formatSizes(state) })] : []
    }),
  }

  /** Returns the last state that was read. For a moment a new storage does not exist on every node. */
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

/** Whether a node can use a storage. An error counts as no, with its message as the reason. */
const readState = (proxmox: Pick<Proxmox, 'storageState'>, node: string, storage: string): Promise<StorageState> =>
  proxmox
    .storageState(node, storage)
    .catch((error: unknown) => ({ active: false, line: error instanceof Error ? error.message : String(error) }))

/**
 * For a person who waits. The status of a dead storage takes 10 s and its reason another 10, so the reason is asked for
 * first. Ceph is left out, because a list of its volumes can hang while its status answers. Where LVM may hang, the
 * cluster's list gives the sizes.
 */
export function withQuickRefusal(
  proxmox: Proxmox,
  { type, options }: StorageConfig,
  listed: Pick<Resources, 'nodes' | 'storages'>,
): Pick<Proxmox, 'storageState'> {
  if (isCephType({ type })) return proxmox

  // With `base`, a lost array refuses the list before LVM is started.
  const doesListStartLvm = type.startsWith('lvm') && options.base === undefined
  return {
    async storageState(node, storage) {
      const rows = listed.storages.filter((row) => row.node === node)
      const lostNames = isArray({ type }) ? [] : await probeArrays(proxmox, rows.filter(isUsable))
      const mayLvmHang = lostNames.length > 0 || listLvmBlockers(rows).length > 0

      const state = mayLvmHang && doesListStartLvm ? undefined : await proxmox.tryStorage(node, storage)
      if (state?.active === false) return state
      if (!mayLvmHang) return proxmox.storageState(node, storage)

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
