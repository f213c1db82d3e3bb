/**
 * Reads the cluster and plans the order in which its nodes shut down.
 *
 * node-order.ts gives the usual order, from Ceph's monitors and Quorum's route to each node. HA can overrule it: a node
 * that loses quorum (the majority of the votes) while its HA watchdog is open resets itself instead of powering off.
 * Such a node is called exposed (see watchdogs.ts). Where the votes allow it, exposed nodes go first, while the others
 * keep the quorum for them.
 *
 * The plan is stored as a step, so a job that resumes after a crash does not plan again with half of the nodes off.
 */
import { isOwnGuest, locateBot } from '../../../cluster/hosts/own-place.ts'
import { readVoters } from '../../../cluster/hosts/voters.ts'
import { bestEffort, observe } from '../../../core/observed.ts'
import { type NodeOrder, orderNodes } from './node-order.ts'
import type { ShutdownJob } from './shutdown-job.ts'
import { chooseFirstNodes, judgeWatchdogs, keepsQuorumWithout, type Watchdogs } from './watchdogs.ts'

/** The result of the step `nodes`. Earlier releases stored only the order. */
export interface NodePlan extends NodeOrder {
  watchdogs?: Watchdogs
  /** These go before the waves, and are waited for. */
  firstNodes?: string[]
}

const callOptions = { wait: 'probe' } as const
const haAnswerTimeoutMs = 10_000

/** @param leftVmids the guests that may still run */
export async function readNodePlan(
  shutdown: ShutdownJob,
  nodes: readonly string[],
  leftVmids: readonly number[],
): Promise<NodePlan> {
  const { proxmox, power, job } = shutdown.context
  const { record } = shutdown
  const slowNodes = record.guests.filter(({ vmid }) => leftVmids.includes(vmid)).map(({ node }) => node)
  const [directNodes, watchdogs, status] = await Promise.all([
    proxmox.reachableNodes(callOptions),
    readWatchdogs(shutdown, nodes, slowNodes),
    bestEffort(proxmox.clusterStatus(callOptions), 'without addresses only quorum.yaml says where Quorum runs'),
  ])

  const place = power.findOwnPlace(job.cluster)
  const members = status?.members ?? record.nodes
  // The record has the guests as they ran before the shutdown.
  const ownGuest = record.guests.find(({ vmid }) => isOwnGuest(place, vmid))
  const ownNode = ownGuest?.node ?? locateBot(power, job.cluster, { members, guests: [] }).node

  const places = nodes.map((name) => ({
    name,
    isCephMonitor: record.nodes.some((node) => node.name === name && node.isCephMonitor),
    isDirect: directNodes.includes(name),
    runsQuorum: name === ownNode,
  }))
  const order = orderNodes(places)
  if (watchdogs.exposedNodes.length === 0) return { ...order, watchdogs }

  const voters = await observe(readVoters(proxmox, callOptions))
  if (!voters.isKnown) return { ...order, watchdogs }

  const listOthers = (node: string): string[] => nodes.filter((other) => other !== node)
  const exposedNodes = watchdogs.exposedNodes.filter((node) => !keepsQuorumWithout(listOthers(node), voters.value))
  const neededNodes = places
    .filter(({ name, runsQuorum }) => runsQuorum || (name === order.gateway && order.indirectNodes.length > 0))
    .map(({ name }) => name)

  const firstNodes = chooseFirstNodes(exposedNodes, neededNodes, voters.value)
  const waves = order.waves.map((wave) => wave.filter((name) => !firstNodes.includes(name)))
  return {
    ...order,
    waves: waves.filter((wave) => wave.length > 0),
    firstNodes,
    watchdogs: { ...watchdogs, exposedNodes },
  }
}

/** If HA does not answer, every node counts as exposed. */
export async function readWatchdogs(
  { context: { proxmox, pollUntil } }: ShutdownJob,
  nodes: readonly string[],
  slowNodes: readonly string[],
): Promise<Watchdogs> {
  const [entries, settings] = await Promise.all([
    pollUntil(() => bestEffort(proxmox.haStatus(callOptions), 'it is asked again'), {
      intervalMs: 500,
      timeoutMs: haAnswerTimeoutMs,
    }),
    bestEffort(proxmox.clusterOptions(callOptions), 'few clusters set max_workers'),
  ])
  if (!entries) return { armedNodes: [...nodes], exposedNodes: [...nodes] }

  return judgeWatchdogs(nodes, { entries, maxWorkers: settings?.maxWorkers, slowNodes })
}
