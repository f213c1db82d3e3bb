/**
 * Saves a simulated cluster and starts it again. Every field of `SimCluster` that is plain data is carried, also new
 * ones.
 *
 * Timers and running code cannot be saved. So a cluster is first run until it is idle (`settle`), and after a restore
 * its high availability (HA) daemons start again from the saved configuration. The course uses this to keep each
 * student's cluster while it is not in use.
 */
import { randomInt } from 'node:crypto'
import { deserialize, serialize } from 'node:v8'
import { createRandom } from './base/random.ts'
import { isBootTask, startGuestsAtBoot } from './endpoints/guests/node-guests.ts'
import { emit, isQuorate, isRunning, type SimCluster, type SimNode } from './model/model.ts'
import type { TaskRecord } from './model/task-record.ts'
import { createSharedSimOptions } from './side-by-side.ts'
import { type RunningSim, startSim } from './sim.ts'
import { isTaskRunning } from './system/tasks.ts'

interface SavedCluster {
  /** The secrets of the tokens and root's password follow from it. */
  seed: number
  ca: string
  nowSeconds: number
  data: Omit<SimCluster, 'clock' | 'random' | 'hashOrder' | 'listeners' | 'ha' | 'intercept'>
}

/** Tasks, boots and corosync's timeouts wait on timers, which cannot be saved. A cluster without any of them is idle. */
export const isIdle = (cluster: SimCluster): boolean => cluster.nodes.every((node) => isNodeIdle(cluster, node))

function isNodeIdle(cluster: SimCluster, node: SimNode): boolean {
  if (node.power === 'booting' || node.power === 'stopping' || node.bootAwaits) return false

  // The start of the guests may wait for quorum without end, so it begins again after a restore.
  const waitsForQuorum = (task: TaskRecord) => isBootTask(task) && !isQuorate(cluster, node)
  if (node.tasks.some((task) => isTaskRunning(task) && !waitsForQuorum(task))) return false

  return node.member === (isRunning(node) && node.network === 'up')
}

const maxSettleSeconds = 3600

/** Jumps ahead until the cluster is idle, by an hour at most. */
export async function settle(cluster: SimCluster): Promise<void> {
  for (let seconds = 0; seconds < maxSettleSeconds && !isIdle(cluster); seconds++) await cluster.clock.advance(1)
}

/** V8's format keeps maps, and objects that several nodes share. The cluster must be idle. */
export function saveCluster({ seed, ca, cluster }: RunningSim): Buffer {
  const { clock, random, hashOrder, listeners, ha, intercept, ...data } = cluster
  return serialize({ seed, ca, nowSeconds: clock.now(), data } satisfies SavedCluster)
}

/** The HA daemons start again. After this time they have a master and have written their status. */
const haStartSeconds = 30

/** Starts a saved cluster on free ports. @throws Error if the bytes are no saved cluster */
export async function restoreCluster(bytes: Buffer): Promise<RunningSim> {
  const { seed, ca, nowSeconds, data } = deserialize(bytes) as SavedCluster

  const fill = (cluster: SimCluster): void => {
    // The same sequence of random numbers would give new guests the MAC addresses of existing ones.
    Object.assign(cluster, data, { random: createRandom(randomInt(2 ** 31)) })
    // A clock that ran fast is ahead of real time and must not go back. It has no timers yet, so it jumps at once.
    void cluster.clock.advance(Math.max(0, nowSeconds - cluster.clock.now()))
  }

  const scenario = { name: data.scenario, hosts: data.nodes, fill }
  const sim = await startSim({ ...(await createSharedSimOptions()), seed, pve: data.pve.version, scenario })
  sim.ca = ca

  // Every server listens at first. This event closes those of the nodes that are off.
  for (const node of data.nodes) if (!isRunning(node)) emit(sim.cluster, { kind: 'power', node })

  for (const node of data.nodes) resumeBoot(sim.cluster, node)

  await sim.cluster.clock.advance(haStartSeconds)
  return sim
}

/** Puts a running simulator back to what was saved of it. Its addresses stay, and its clock does not go back. */
export async function rewindCluster(sim: RunningSim, bytes: Buffer): Promise<void> {
  const { data } = deserialize(bytes) as SavedCluster
  await sim.reset({ name: data.scenario, hosts: data.nodes, fill: (cluster) => void Object.assign(cluster, data) })

  for (const node of data.nodes) resumeBoot(sim.cluster, node)
  await sim.cluster.clock.advance(haStartSeconds)
}

function resumeBoot(cluster: SimCluster, node: SimNode): void {
  const waitingTask = node.tasks.find((task) => isBootTask(task) && isTaskRunning(task))
  if (!waitingTask) return

  node.tasks.splice(node.tasks.indexOf(waitingTask), 1)
  startGuestsAtBoot({ sim: cluster, node })
}
