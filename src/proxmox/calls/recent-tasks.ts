/**
 * Gives the cluster's recent tasks as if no console had taken a place among them.
 *
 * In `/cluster/tasks` each node has its running tasks, filled up to 25 with the ended ones that began last
 * (`active_workers` in PVE/RESTEnvironment.pm). Every console and every picture of a screen is such a task, so 25
 * pictures push out a failed backup or the start in which a VM hangs.
 *
 * The tasks of earlier lists are therefore remembered. If two lists of a node do not overlap, there is a gap, and one
 * request for that node's history fills it. Until that succeeds, the watcher is told that tasks may be missing.
 * Commands are not told.
 */
import { observe } from '../../core/observed.ts'
import { steadyNow } from '../../core/time.ts'
import type { CallOptions } from '../http/call-options.ts'
import type { Task } from '../replies/task.ts'

export const listedTasksPerNode = 25
/** More than the two files of a node's history hold. */
export const maxHistoryTasks = 5000
const maxRememberedPerNode = 1000
/** A few consoles are usual, and not worth a request to each node before a command can answer. */
const maxToleratedConsoles = 8
/** An offline node keeps its last list, and must not delay every command. */
const retryAfterMs = 30_000

/** The console of a guest or the shell of a node, by VNC, SPICE or terminal. It changes nothing, and can stay open for days. */
export const isConsoleTask = ({ type }: Pick<Task, 'type'>): boolean => /^(?:vnc|spice|term)/.test(type)

/** The kind of console that each picture opens, and so the only one that can fill a list. */
export const isVncProxy = ({ type }: Pick<Task, 'type'>): boolean => type === 'vncproxy'

export interface RecentTask extends Task {
  /** Proxmox no longer lists it. */
  isUnlisted?: true
  /** Tasks of its node may be missing, because the node's history has not been read. */
  followsGap?: true
}

export interface RecentTaskOptions extends CallOptions {
  /** For a reader that must see every task, whatever has pushed it out. */
  follow?: {
    /** Seconds on the node's clock. All its tasks that have ended since are returned. */
    endedSince(node: string): number
    /** Only these nodes are asked for their history. */
    onlineNodes: readonly string[]
  }
}

interface Sources {
  readList(options: CallOptions): Promise<Task[]>
  /** The ended tasks that began at or after `since`. */
  readHistory(node: string, since: number, options: CallOptions): Promise<Task[]>
}

/** Never changed in place, so that calls that overlap each leave a consistent record. */
interface NodeRecord {
  listed: readonly Task[]
  /** Without consoles, the last to end first. */
  ended: readonly Task[]
  /** Seconds. Tasks that began at or after this time may be missing from `ended`. */
  gapSince: number | undefined
  /** `steadyNow()` when the history could not be read. */
  failedAtMs?: number | undefined
}

export class RecentTasks {
  readonly #sources: Sources
  readonly #records = new Map<string, NodeRecord>()

  constructor(sources: Sources) {
    this.#sources = sources
  }

  /** Costs one request, and one more for each node with a gap. Rejects only if the cluster's list cannot be read. */
  async read({ follow, ...options }: RecentTaskOptions = {}): Promise<RecentTask[]> {
    const tasks = await this.#sources.readList(options)
    const nodes = [...new Set(tasks.map(({ node }) => node))]

    const lists = nodes.map(async (node) => {
      const listed = tasks.filter((task) => task.node === node)
      let record = addList(this.#records.get(node), listed)

      const shouldFillGap = follow ? follow.onlineNodes.includes(node) : isCrowded(listed) && mayRetry(record)
      if (shouldFillGap) record = await this.#fillGap(node, record, options)

      // Only the reader that follows knows which older tasks are no longer needed.
      const recent = listRecent(record.ended, follow?.endedSince(node))
      this.#records.set(node, follow ? { ...record, ended: recent } : record)

      if (record.gapSince === undefined) return combine(listed, recent)

      // A remembered failure may have been followed by a success in the gap, so only the list counts.
      return follow ? listed.map((task): RecentTask => ({ ...task, followsGap: true })) : combine(listed, [])
    })
    return (await Promise.all(lists)).flat()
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

const isCrowded = (listed: readonly Task[]): boolean => listed.filter(isVncProxy).length > maxToleratedConsoles

const mayRetry = ({ failedAtMs }: NodeRecord): boolean =>
  failedAtMs === undefined || steadyNow() - failedAtMs >= retryAfterMs

function addList(previous: NodeRecord | undefined, listed: readonly Task[]): NodeRecord {
  const gapStarts = [previous?.gapSince, findGapStart(previous?.listed ?? [], listed)].flatMap((start) => start ?? [])
  return {
    listed,
    ended: mergeEnded(previous?.ended ?? [], listed),
    gapSince: gapStarts.length === 0 ? undefined : Math.min(...gapStarts),
    failedAtMs: previous?.failedAtMs,
  }
}

/** The earliest time at which a task can have begun whose end neither list shows. Undefined if there is no such task. */
function findGapStart(before: readonly Task[], listed: readonly Task[]): number | undefined {
  const listedUpids = new Set(listed.map(({ upid }) => upid))
  const isListed = ({ upid }: Task): boolean => listedUpids.has(upid)

  // A long task began first, so it is the first to leave the list after its end.
  const vanished = before.filter((task) => !hasEnded(task) && !isVncProxy(task) && !isListed(task))
  const starts = vanished.map(({ starttime }) => starttime)

  // An ended task leaves before any that began later. Long errors also make Proxmox cut a list below 25, at 32 KiB.
  const endedBefore = before.filter(hasEnded)
  const overlaps = endedBefore.length > 0 ? endedBefore.some(isListed) : listed.length < listedTasksPerNode
  if (!overlaps) starts.push(Math.max(0, ...before.map(({ starttime }) => starttime)))

  return starts.length === 0 ? undefined : Math.min(...starts)
}

function mergeEnded(known: readonly Task[], tasks: readonly Task[]): readonly Task[] {
  const knownUpids = new Set(known.map(({ upid }) => upid))
  const added = tasks.filter((task) => hasEnded(task) && !isVncProxy(task) && !knownUpids.has(task.upid))
  if (added.length === 0) return known

  return [...added, ...known].sort((a, b) => b.endtime! - a.endtime!).slice(0, maxRememberedPerNode)
}

const listRecent = (ended: readonly Task[], endedSince = Number.POSITIVE_INFINITY): Task[] =>
  ended.filter(({ endtime }, index) => index < listedTasksPerNode || endtime! >= endedSince)

function combine(listed: readonly Task[], recent: readonly Task[]): RecentTask[] {
  const recentByUpid = new Map(recent.map((task) => [task.upid, task]))
  const listedUpids = new Set(listed.map(({ upid }) => upid))

  // The history is read after the list, so it may have the end of a task that is listed as running.
  const current = listed.filter((task) => !isVncProxy(task)).map((task) => recentByUpid.get(task.upid) ?? task)
  const unlisted = recent.filter(({ upid }) => !listedUpids.has(upid))
  return [...current, ...unlisted.map((task): RecentTask => ({ ...task, isUnlisted: true }))]
}
