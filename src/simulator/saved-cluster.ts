/**
 * Saves a simulated cluster to a buffer and restores it. In a classroom, each student has their own cluster, which is
 * saved like this while it isn't in use.
 *
 * All plain data in `SimCluster` is saved, including fields that are added later. Timers and running code can't be
 * saved, so the caller checks `canSave`, or runs the cluster until it is idle (`settle`). After a restore, boots
 * continue and the HA daemons start again from the saved configuration.
 */
import { randomInt } from 'node:crypto'
import { deserialize, serialize } from 'node:v8'
import { createRandom } from './base/random.ts'
import { isBootTask, startGuestsAtBoot } from './endpoints/guests/node-guests.ts'
import { resumeNode } from './endpoints/nodes/node-power.ts'
import { emit, isQuorate, isRunning, type SimCluster, type SimNode } from './model/model.ts'
import type { TaskRecord } from './model/task-record.ts'
import { createSharedSimOptions } from './side-by-side.ts'
import { type RunningSim, startSim } from './sim.ts'
import { isTaskRunning } from './system/tasks.ts'

interface SavedCluster {
  /** The token secrets and the root password are derived from this seed. */
  seed: number
  ca: string
  nowSeconds: number
  data: Omit<
    SimCluster,
    'clock' | 'random' | 'hashOrder' | 'listeners' | 'harms' | 'ha' | 'intercept' | 'onIgnoredParam'
  >
}

/** Returns whether no task or shutdown is in progress. Those are running code, which a restore can't continue. */
export const canSave = (cluster: SimCluster): boolean => cluster.nodes.every((node) => canSaveNode(cluster, node))

function canSaveNode(cluster: SimCluster, node: SimNode): boolean {
  // Ignore a `startall` task that is waiting for quorum, since it may wait forever. A restore starts it again.
  const waitsForQuorum = (task: TaskRecord) => isBootTask(task) && !isQuorate(cluster, node)
  return node.power !== 'stopping' && !node.tasks.some((task) => isTaskRunning(task) && !waitsForQuorum(task))
}

/** Returns whether no task, shutdown, boot or corosync timeout is in progress. */
export const isIdle = (cluster: SimCluster): boolean => canSave(cluster) && cluster.nodes.every(isNodeSettled)

function isNodeSettled(node: SimNode): boolean {
  if (node.power === 'booting' || node.bootAwaits) return false

  // Corosync's membership must have caught up with the node's power and network state.
  return node.member === (isRunning(node) && node.network === 'up')
}

const maxSettleSeconds = 3600

/** Advances the simulated clock until the cluster is idle, but by at most an hour. */
export async function settle(cluster: SimCluster): Promise<void> {
  for (let seconds = 0; seconds < maxSettleSeconds && !isIdle(cluster); seconds++) await cluster.clock.advance(1)
}

/** Serializes a cluster. We use V8's format because it preserves maps and objects that several nodes share. */
export function saveCluster({ seed, ca, cluster }: RunningSim): Buffer {
  const { clock, random, hashOrder, listeners, harms, ha, intercept, onIgnoredParam, ...data } = cluster
  return serialize({ seed, ca, nowSeconds: clock.now(), data } satisfies SavedCluster)
}

/** How long the restarted HA daemons need to elect a master and write their status. */
const haStartSeconds = 30

/**
 * Starts a new simulator from a saved cluster, on free ports.
 *
 * @throws Error if `bytes` isn't a saved cluster
 */
export async function restoreCluster(bytes: Buffer): Promise<RunningSim> {
  const { seed, ca, nowSeconds, data } = deserialize(bytes) as SavedCluster

  // Start the simulator with a custom scenario, whose `fill` callback copies the saved data into the new cluster.
  const fill = (cluster: SimCluster): void => {
    // Reseed the generator. Repeating the old sequence would give new guests the MAC addresses of existing ones.
    Object.assign(cluster, data, { random: createRandom(randomInt(2 ** 31)) })
    // A clock that ran fast is ahead of real time and must not go back. There are no timers yet, so it advances
    // immediately.
    void cluster.clock.advance(Math.max(0, nowSeconds - cluster.clock.now()))
  }

  const scenario = { name: data.scenario, hosts: data.nodes, fill }
  const options = { seed, pve: data.pve.version, scenario, secondsBehind: haStartSeconds }
  const sim = await startSim({ ...(await createSharedSimOptions()), ...options })
  sim.ca = ca

  // Every node's server starts out listening. This event closes those of the nodes that are off.
  for (const node of data.nodes) if (!isRunning(node)) emit(sim.cluster, { kind: 'power', node })

  for (const node of data.nodes) resumeBoot(sim.cluster, node)

  await sim.cluster.clock.advance(haStartSeconds)
  return sim
}

/** Resets a running simulator to a saved state. It keeps its addresses, and its clock doesn't go back. */
export async function rewindCluster(sim: RunningSim, bytes: Buffer): Promise<void> {
  const { data } = deserialize(bytes) as SavedCluster
  await sim.reset({ name: data.scenario, hosts: data.nodes, fill: (cluster) => void Object.assign(cluster, data) })

  for (const node of data.nodes) resumeBoot(sim.cluster, node)
  await sim.cluster.clock.advance(haStartSeconds)
}

/** Continues a node's boot. A `startall` task that was waiting for quorum is replaced with a new one. */
function resumeBoot(cluster: SimCluster, node: SimNode): void {
  resumeNode(cluster, node)

  const waitingTask = node.tasks.find((task) => isBootTask(task) && isTaskRunning(task))
  if (!waitingTask) return

  node.tasks.splice(node.tasks.indexOf(waitingTask), 1)
  startGuestsAtBoot({ sim: cluster, node })
}
