/**
 * Lists the cluster's recent tasks, including those that console sessions have pushed out of Proxmox's own list.
 *
 * For each node, `/cluster/tasks` contains the running tasks, padded to 25 with the most recently started finished ones
 * (see `active_workers` in `PVE/RESTEnvironment.pm`). Every console session and screenshot is a task too, so 25
 * screenshots are enough to hide a failed backup or the start task of a VM that hangs.
 *
 * We therefore remember the tasks from earlier lists. If two consecutive lists for a node don't overlap, we may have
 * missed tasks in between (a "gap"), and we fill it with one request for that node's task history. Until that succeeds,
 * the cluster watcher, which passes the `follow` option, is told that tasks may be missing. Commands are not.
 */
import { observe } from '../../core/observed.ts'
import { steadyNow } from '../../core/time.ts'
import type { CallOptions } from '../http/call-options.ts'
import type { Task } from '../replies/task.ts'

const listedTasksPerNode = 25
/** The limit for a history request. It is more than the two files of a node's task history can hold. */
export const maxHistoryTasks = 5000
/**
 * How many VNC tasks a node's list may have before a command fills its gap. A few are normal, and aren't worth delaying
 * the command with a request to each node.
 */
const maxToleratedConsoles = 8
/**
 * How long commands wait before retrying a failed history request. An offline node keeps its last list, and must not
 * delay every command.
 */
const retryAfterMs = 30_000

/**
 * Returns whether a task is a guest console or node shell (VNC, SPICE or terminal). These tasks change nothing and can
 * run for days.
 */
export const isConsoleTask = ({ type }: Pick<Task, 'type'>): boolean => /^(?:vnc|spice|term)/.test(type)

/** Returns whether a task is a VNC console. Each screenshot opens one, so only this type can flood a list. */
export const isVncProxy = ({ type }: Pick<Task, 'type'>): boolean => type === 'vncproxy'

export interface RecentTask extends Task {
  /** Set if we remembered the task but Proxmox no longer lists it. */
  isUnlisted?: true
  /** Set if other tasks from the same node may be missing, because we haven't been able to read its history. */
  followsGap?: true
}

export interface RecentTaskOptions extends CallOptions {
  /** Set by the cluster watcher, which must see every task, no matter what pushed it out of the list. */
  follow?: Follow
}

interface Follow {
  /** Returns a time in seconds on the node's clock. All of its tasks that finished since then are included. */
  endedSince(node: string): number
  /** The only nodes whose history may be requested. */
  onlineNodes: readonly string[]
}

interface Sources {
  readList(options: CallOptions): Promise<Task[]>
  /** Returns a node's finished tasks that started at or after `since`. */
  readHistory(node: string, since: number, options: CallOptions): Promise<Task[]>
}

/** What we remember about one node. It is immutable, so that concurrent calls each leave a consistent record. */
interface NodeRecord {
  /** The node's tasks in the most recent cluster-wide list. */
  listed: readonly Task[]
  /** The finished tasks that we have seen, except for VNC consoles. The most recently finished comes first. */
  ended: readonly Task[]
  /** If set, tasks that started at or after this time (in seconds) may be missing from `ended`. */
  gapSince: number | undefined
  /** The `steadyNow()` time at which reading the history last failed. */
  failedAtMs?: number | undefined
}

export class RecentTasks {
  readonly #sources: Sources
  readonly #records = new Map<string, NodeRecord>()

  constructor(sources: Sources) {
    this.#sources = sources
  }

  /**
   * Returns the recent tasks. Sends one request for the cluster's list, plus at most one for each node with a gap. Only
   * rejects if the cluster's list can't be read.
   */
  async read({ follow, ...options }: RecentTaskOptions = {}): Promise<RecentTask[]> {
    const tasks = await this.#sources.readList(options)
    const nodes = [...new Set(tasks.map(({ node }) => node))]

    const lists = nodes.map((node) => {
      const listed = tasks.filter((task) => task.node === node)
      return follow ? this.#readForWatcher(node, listed, follow, options) : this.#readForCommand(node, listed, options)
    })
    return (await Promise.all(lists)).flat()
  }

  /** Returns a node's tasks for a caller that must see all of them, and marks them if some may be missing. */
  async #readForWatcher(
    node: string,
    listed: readonly Task[],
    follow: Follow,
    options: CallOptions,
  ): Promise<RecentTask[]> {
    let record = addList(this.#records.get(node), listed)
    if (follow.onlineNodes.includes(node)) record = await this.#fillGap(node, record, options)

    // Only this caller knows which older tasks are still needed, so this is where the stored tasks are pruned.
    const recent = listRecent(record.ended, follow.endedSince(node))
    this.#records.set(node, { ...record, ended: recent })

    if (hasGap(record)) return listed.map((task) => ({ ...task, followsGap: true }))
    return combine(listed, recent)
  }

  /**
   * Returns a node's tasks for a command, which only waits for the node's history if consoles have flooded the list.
   */
  async #readForCommand(node: string, listed: readonly Task[], options: CallOptions): Promise<RecentTask[]> {
    let record = addList(this.#records.get(node), listed)
    if (isFloodedByConsoles(listed) && mayRetry(record)) record = await this.#fillGap(node, record, options)
    this.#records.set(node, record)

    return combine(listed, hasGap(record) ? [] : listRecent(record.ended))
  }

  async #fillGap(node: string, record: NodeRecord, options: CallOptions): Promise<NodeRecord> {
    const { listed, ended, gapSince } = record
    if (gapSince === undefined) return record

    const history = await observe(this.#sources.readHistory(node, gapSince, { wait: 'urgent', ...options }))
    if (!history.isKnown) return { ...record, failedAtMs: steadyNow() }
    return { listed, ended: mergeEnded(ended, history.value), gapSince: undefined }
  }
}

const hasEnded = ({ endtime }: Task): boolean => endtime !== undefined

/**
 * Returns whether tasks may be missing from the record. If so, the remembered tasks must be ignored, because a failure
 * among them may have been followed by a success that we missed.
 */
const hasGap = ({ gapSince }: NodeRecord): boolean => gapSince !== undefined

const isFloodedByConsoles = (listed: readonly Task[]): boolean =>
  listed.filter(isVncProxy).length > maxToleratedConsoles

const mayRetry = ({ failedAtMs }: NodeRecord): boolean =>
  failedAtMs === undefined || steadyNow() - failedAtMs >= retryAfterMs

/** Returns a node's record updated with a new list. A gap that hasn't been filled yet is carried over. */
function addList(previous: NodeRecord | undefined, listed: readonly Task[]): NodeRecord {
  const gapStarts = [previous?.gapSince, findGapStart(previous?.listed ?? [], listed)].flatMap((start) => start ?? [])
  return {
    listed,
    ended: mergeEnded(previous?.ended ?? [], listed),
    gapSince: gapStarts.length === 0 ? undefined : Math.min(...gapStarts),
    failedAtMs: previous?.failedAtMs,
  }
}

/**
 * Compares two consecutive lists for a node. Returns the earliest possible start time of a task that finished without
 * either list showing it as finished, or `undefined` if we can't have missed one.
 */
function findGapStart(before: readonly Task[], listed: readonly Task[]): number | undefined {
  const listedUpids = new Set(listed.map(({ upid }) => upid))
  const isListed = ({ upid }: Task): boolean => listedUpids.has(upid)

  // Find tasks that were running and have disappeared. Tasks are dropped in order of their start time, so a long task
  // is the first to go once it finishes.
  const vanished = before.filter((task) => !hasEnded(task) && !isVncProxy(task) && !isListed(task))
  const starts = vanished.map(({ starttime }) => starttime)

  // If a task that had already finished is still listed, so is everything that started after it. Only go by the list's
  // length if the earlier list had no finished tasks, because long error messages can make Proxmox truncate the list
  // below 25 entries (at 32 KiB).
  const endedBefore = before.filter(hasEnded)
  const overlaps = endedBefore.length > 0 ? endedBefore.some(isListed) : listed.length < listedTasksPerNode
  // Without an overlap, we may have missed any task that started after the newest one in the earlier list (or any task
  // at all, if this is the first list).
  if (!overlaps) starts.push(Math.max(0, ...before.map(({ starttime }) => starttime)))

  return starts.length === 0 ? undefined : Math.min(...starts)
}

function mergeEnded(known: readonly Task[], tasks: readonly Task[]): readonly Task[] {
  const knownUpids = new Set(known.map(({ upid }) => upid))
  const added = tasks.filter((task) => hasEnded(task) && !isVncProxy(task) && !knownUpids.has(task.upid))
  if (added.length === 0) return known

  return [...added, ...known].sort((a, b) => b.endtime! - a.endtime!).slice(0, maxHistoryTasks)
}

/** Returns the 25 most recently finished tasks, plus any others that finished at or after `endedSince`. */
const listRecent = (ended: readonly Task[], endedSince = Number.POSITIVE_INFINITY): Task[] =>
  ended.filter(({ endtime }, index) => index < listedTasksPerNode || endtime! >= endedSince)

/** Merges Proxmox's list, without its VNC consoles, with the tasks that we remembered. */
function combine(listed: readonly Task[], recent: readonly Task[]): RecentTask[] {
  const recentByUpid = new Map(recent.map((task) => [task.upid, task]))
  const listedUpids = new Set(listed.map(({ upid }) => upid))

  // Prefer our copy of a task. We read the history after the list, so it may show that a running task has finished.
  const current = listed.filter((task) => !isVncProxy(task)).map((task) => recentByUpid.get(task.upid) ?? task)
  const unlisted = recent.filter(({ upid }) => !listedUpids.has(upid))
  return [...current, ...unlisted.map((task): RecentTask => ({ ...task, isUnlisted: true }))]
}
