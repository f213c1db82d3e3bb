/**
 * Reads the cluster's state and plans the order in which its nodes shut down.
 *
 * `node-order.ts` computes the usual order from Ceph's monitors and our route to each node. HA can override that order:
 * a node that loses quorum while its HA watchdog is open resets instead of powering off. We call a node with that risk
 * "exposed" (see `watchdogs.ts`). If the votes allow it, exposed nodes go first, while the others maintain quorum for
 * them.
 *
 * The job stores the plan, so that after a crash it doesn't plan again with half of the nodes already off.
 */
import { isOwnGuest, locateBot } from '../../../cluster/hosts/own-place.ts'
import { readVoters } from '../../../cluster/hosts/voters.ts'
import { bestEffort, observe } from '../../../core/observed.ts'
import { type NodeOrder, orderNodes } from './node-order.ts'
import type { ShutdownJob } from './shutdown-job.ts'
import { chooseFirstNodes, judgeWatchdogs, keepsQuorumWithout, type Watchdogs } from './watchdogs.ts'

/** The stored result of the `nodes` step. The optional fields are missing if an earlier release stored it. */
export interface NodePlan extends NodeOrder {
  watchdogs?: Watchdogs
  /** Exposed nodes that are shut down, and waited for, before the waves begin. */
  firstNodes?: string[]
  /** The node that Quorum itself runs on, if any. */
  ownNode?: string | undefined
}

const callOptions = { wait: 'probe' } as const
const haAnswerTimeoutMs = 10_000

/**
 * Plans the shutdown order for `nodes`.
 * @param leftVmids the guests that may still be running
 */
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
  // Find the node that Quorum itself runs on. If it runs in a guest, the record says where that was running.
  const ownGuest = record.guests.find(({ vmid }) => isOwnGuest(place, vmid))
  const ownNode = ownGuest?.node ?? locateBot(power, job.cluster, { members, guests: [] }).node

  const places = nodes.map((name) => ({
    name,
    isCephMonitor: record.nodes.some((node) => node.name === name && node.isCephMonitor),
    isDirect: directNodes.includes(name),
    runsQuorum: name === ownNode,
  }))
  const order = { ...orderNodes(places), ownNode }
  // If a watchdog may reset some nodes, move as many of them as the votes allow ahead of the waves.
  if (watchdogs.exposedNodes.length === 0) return { ...order, watchdogs }

  const voters = await observe(readVoters(proxmox, callOptions))
  if (!voters.isKnown) return { ...order, watchdogs }

  const listOthers = (node: string): string[] => nodes.filter((other) => other !== node)
  // A node isn't at risk if it would still have quorum after all the others have left.
  const exposedNodes = watchdogs.exposedNodes.filter((node) => !keepsQuorumWithout(listOthers(node), voters.value))
  // Quorum's own host and a gateway that is in use must stay on to send the remaining requests.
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

/**
 * Finds out which nodes their HA watchdog may reset. If HA doesn't respond, assumes that it is all of them.
 * @param slowNodes the nodes whose guests may still be running
 */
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
