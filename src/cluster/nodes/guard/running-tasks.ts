/**
 * Finds and describes the running work that would break if some nodes went down, whoever began it. That is every task
 * on those nodes except a few harmless types, every migration or clone to them, and every replication from or to them.
 */
import { joinFirstNames } from '../../../core/cards/name-list.ts'
import { hasQuorum, listUpNodes } from '../../../core/evidence/node-liveness.ts'
import { interpolate, type Language } from '../../../core/language.ts'
import type { Field } from '../../../core/message.ts'
import { bestEffort, describeReason, type Observed } from '../../../core/observed.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { OwnWork } from '../../../core/work/own-work.ts'
import { isConsoleTask } from '../../../proxmox/calls/recent-tasks.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { Proxmox, StorageConfig, Task } from '../../../proxmox/port.ts'
import { parseConfig } from '../../guests/config/parse.ts'
import { supportsReplication } from '../../guests/start-facts.ts'
import { nodeGuardTexts } from './texts.ts'

/** A running task, or a running replication. Proxmox starts no task for the latter, so it has no `upid`. */
export interface BreakableTask {
  type: string
  id: string
  node: string
  upid?: string
}

/** Matches the tasks that only switch guests on or off. A node that goes down stops its guests anyway. */
const powerTask = /^(?:(?:qm|vz|ha)(?:start|stop|shutdown|reboot|reset|resume|pause)|startall|stopall)$/
/** Matches the tasks that can have another node as their target, such as `qmigrate`, `migrateall` and `qmclone`. */
const transferTask = /migrate|clone/
/** Matches the line with which a migration's log names its target. */
const migrationStart = /starting migration of (?:VM|CT) \d+ to node '([^']+)'/
const migrationLogLines = 20

export const isBreakable = (task: Task): boolean =>
  task.exit === undefined && !isConsoleTask(task) && !powerTask.test(task.type)

/**
 * Returns the work that would break if `nodes` went down. A node that has already left the cluster has none.
 * @throws if a list can't be read
 */
export async function readBreakableTasks(
  proxmox: Proxmox,
  nodes: readonly string[],
  options: CallOptions,
): Promise<BreakableTask[]> {
  const [status, storages] = await Promise.all([proxmox.clusterStatus(options), proxmox.storageConfig(options)])
  const upNodes = listUpNodes(status.members)
  const leaving = nodes.filter((node) => upNodes.includes(node))
  const staying = upNodes.filter((node) => !nodes.includes(node))
  if (leaving.length === 0) return []

  const [lists, incoming, replications] = await Promise.all([
    requestEach(leaving, (node) => proxmox.tasks(node, { source: 'active' }, options)),
    readIncomingTasks(proxmox, { staying, storages }, options),
    // Without quorum, a node can neither begin a replication nor list its state.
    hasQuorum(status) ? readRunningReplications(proxmox, { leaving, staying }, options) : [],
  ])
  return [...lists.flat().filter(isBreakable), ...incoming, ...replications]
}

/** The online nodes, divided into those that will go down and the others. */
interface Sides {
  leaving: readonly string[]
  staying: readonly string[]
}

/** Returns the migrations and clones on the `staying` nodes that may bring a guest to a leaving node. */
async function readIncomingTasks(
  proxmox: Proxmox,
  { staying, storages }: { staying: readonly string[]; storages: readonly StorageConfig[] },
  options: CallOptions,
): Promise<Task[]> {
  if (staying.length === 0) return []

  const tasks = await proxmox.clusterTasks(options)
  const transfers = tasks.filter(
    (task) => task.exit === undefined && transferTask.test(task.type) && staying.includes(task.node),
  )
  const targets = await requestEach(transfers, (task) =>
    bestEffort(readTarget(proxmox, task, storages, options), 'a task with an unknown target may lead to any node'),
  )
  return transfers.filter((_, index) => !staying.includes(targets[index] ?? ''))
}

/** Returns the node to which a migration or clone leads, if Proxmox shows it. The task runs on its source node. */
async function readTarget(
  proxmox: Proxmox,
  { upid, type, id, node }: Task,
  storages: readonly StorageConfig[],
  options: CallOptions,
): Promise<string | undefined> {
  if (!type.endsWith('clone')) {
    const { lines } = await proxmox.taskLog(upid, { start: 0, limit: migrationLogLines }, options)
    return migrationStart.exec(lines.join('\n'))?.[1]
  }

  // Nothing names a clone's target, but Proxmox only clones to another node if all disks are on shared storage.
  const config = await proxmox.guestConfig(
    { node, kind: type === 'vzclone' ? 'lxc' : 'qemu', vmid: Number(id) },
    options,
  )
  const localStorages = storages.filter(({ shared }) => !shared).map(({ storage }) => storage)
  const hasLocalDisk = parseConfig(config).disks.some(({ storage = '' }) => localStorages.includes(storage))
  return hasLocalDisk ? node : undefined
}

async function readRunningReplications(
  proxmox: Proxmox,
  { leaving, staying }: Sides,
  options: CallOptions,
): Promise<BreakableTask[]> {
  const plans = await readReplicationPlans(proxmox, options)
  if (plans.length === 0) return []

  // Only the node that holds a job's guest knows whether the job is running.
  const { guests } = await proxmox.resources(options)
  const nodeByVmid = new Map(guests.map(({ vmid, node }) => [vmid, node]))
  const endangered = plans.flatMap(({ id, guest, target }) => {
    const source = nodeByVmid.get(guest) ?? ''
    const isIncoming = staying.includes(source) && leaving.includes(target)
    return leaving.includes(source) || isIncoming ? [{ type: 'replication', id, node: source }] : []
  })

  const sources = [...new Set(endangered.map(({ node }) => node))]
  const states = await requestEach(sources, (node) => proxmox.replication(node, options))
  const runningIds = new Set(states.flat().flatMap(({ id, pid }) => (pid === undefined ? [] : [id])))
  return endangered.filter(({ id }) => runningIds.has(id))
}

/** Returns the cluster's replication jobs. Saves that request on a cluster without ZFS, which can't have any. */
export async function readReplicationPlans(
  proxmox: Proxmox,
  options: CallOptions,
): ReturnType<Proxmox['replicationPlans']> {
  const storages = await proxmox.storageConfig(options)
  return storages.some(supportsReplication) ? proxmox.replicationPlans(options) : []
}

/** Formats a task as `vzdump 100 (pve1)`. */
export const nameTask = ({ type, id, node }: BreakableTask): string => `${`${type} ${id}`.trim()} (${node})`

export const nameTasks = (tasks: readonly BreakableTask[], language: Language): string =>
  joinFirstNames(tasks.map(nameTask), language)

/** Builds the card field that says what a job waits for. Offers to cancel the tasks that belong to Quorum's jobs. */
export async function describeTaskWait(
  tasks: Observed<readonly BreakableTask[]>,
  { work, cluster, language }: { work: Pick<OwnWork, 'findByTask'>; cluster: string; language: Language },
): Promise<Field> {
  const { strings } = nodeGuardTexts[language]
  if (!tasks.isKnown) {
    const value = interpolate(strings.unread, { reason: describeReason(tasks.reason, language) })
    return { name: strings.tasks, value, tone: 'unknown' }
  }

  const upids = tasks.value.flatMap(({ upid }) => upid ?? [])
  const jobs = await Promise.all(upids.map((upid) => work.findByTask(cluster, upid)))
  const cancelLines = new Set(jobs.flatMap((job) => (job ? `\`job cancel ${job.id}\`` : [])))

  const sentences = [interpolate(strings.waitsFor, { tasks: nameTasks(tasks.value, language) })]
  if (cancelLines.size > 0)
    sentences.push(interpolate(strings.cancelJob, { lines: joinFirstNames([...cancelLines], language) }))
  return { name: strings.tasks, value: sentences.join(' '), tone: 'warning' }
}

/** Returns whether the reading shows that nothing would break. */
export const isFreeOfTasks = (tasks: Observed<readonly BreakableTask[]>): boolean =>
  tasks.isKnown && tasks.value.length === 0
