/**
 * Applies the rules of the guard (`node-guard.ts`) for a plan, so that the user learns early what the job would wait
 * for, replicate or refuse. Nothing here waits or changes the cluster.
 */
import { listUpNodes } from '../../../core/evidence/node-liveness.ts'
import type { Language } from '../../../core/language.ts'
import { type Observed, observe } from '../../../core/observed.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import { isOnlyWayIn } from '../../hosts/node-probe.ts'
import {
  nameReplicatedGuests,
  type ReplicatedGuest,
  readReplicatedGuests,
  refuseBrokenReplication,
} from './replicas.ts'
import { refuseResets } from './resets.ts'
import { type BreakableTask, isBreakable, readBreakableTasks } from './running-tasks.ts'
import { type GuardedStop, readStopSituation, type StopSituation } from './situation.ts'
import { nodeGuardError } from './texts.ts'

export interface StopPreview {
  /** The tasks that the job would wait for. */
  tasks: Observed<BreakableTask[]>
  /** The guests that the job would replicate. */
  replicated: ReplicatedGuest[]
  /** Undefined if the node only loses a storage, to which HA doesn't react. */
  situation: StopSituation | undefined
}

export async function previewNodeStop(
  proxmox: Proxmox,
  { node, kind }: GuardedStop,
  options: CallOptions,
): Promise<StopPreview> {
  const readHa = async (): Promise<Omit<StopPreview, 'tasks'>> => {
    if (kind === 'storage') return { situation: undefined, replicated: [] }
    const situation = await readStopSituation(proxmox, { node, kind }, options)
    return { situation, replicated: await readReplicatedGuests(proxmox, situation, options) }
  }
  const [tasks, ha] = await Promise.all([observe(readBreakableTasks(proxmox, [node], options)), readHa()])
  return { tasks, ...ha }
}

/** @throws UserError if the job would refuse to take the node down */
export function refuseUnsafeStop({ situation, replicated }: StopPreview, language: Language): void {
  if (!situation) return
  refuseResets(situation, language)
  refuseBrokenReplication(situation.node, replicated)
}

/**
 * Throws if the job would stop replicated guests and then be unable to let HA start them again, because the bot goes
 * down with the node or can only reach the cluster through it. A drill is refused in those cases anyway.
 * @throws UserError `replicas-need-drain`
 */
export async function requireBotOutlivesNode(
  proxmox: Proxmox,
  { situation, replicated }: StopPreview,
  { stopsBot, language, signal }: { stopsBot: boolean; language: Language; signal: AbortSignal },
): Promise<void> {
  const started = replicated.filter(({ isStarted }) => isStarted)
  if (!situation || started.length === 0) return

  const { node } = situation
  if (stopsBot || (await isOnlyWayIn(proxmox, node, signal)))
    throw nodeGuardError('replicas-need-drain', { node, guests: nameReplicatedGuests(started, language) })
}

/**
 * Returns the tasks that `node update` would wait for. It moves the guests off each node in turn and then reboots it,
 * so the rule about resets applies as for a shutdown that migrates them.
 * @throws UserError `resets-other-node` or `node-votes-unread`
 */
export async function previewRollingReboots(
  proxmox: Proxmox,
  nodes: readonly string[],
  language: Language,
  options: CallOptions,
): Promise<Observed<BreakableTask[]>> {
  const [tasks, situation] = await Promise.all([
    observe(readBreakableTasks(proxmox, nodes, options)),
    readStopSituation(proxmox, { node: nodes[0] ?? '', kind: 'migrate' }, options),
  ])
  for (const node of nodes) refuseResets({ ...situation, node }, language, 'update')
  return tasks
}

/**
 * Returns the tasks that `cluster shutdown` would wait for. The plan uses the cluster-wide list, which saves a round of
 * requests. The job asks each node.
 */
export function previewClusterShutdown(proxmox: Proxmox, options: CallOptions): Promise<Observed<BreakableTask[]>> {
  const read = async (): Promise<BreakableTask[]> => {
    const [{ members }, tasks] = await Promise.all([proxmox.clusterStatus(options), proxmox.clusterTasks(options)])
    // The list keeps the last tasks of a node that has failed.
    const upNodes = listUpNodes(members)
    return tasks.filter((task) => isBreakable(task) && upNodes.includes(task.node))
  }
  return observe(read())
}
