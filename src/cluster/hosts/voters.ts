/**
 * Reads the votes from which a cluster's quorum is computed: those of the nodes, and those of a QDevice (an external
 * voter for small clusters). If either can't be read, the reason is returned in `unread`, so that callers know that the
 * sums are uncertain.
 *
 * Detecting a QDevice is the hard part. Each node gets the QDevice's vote through its own `corosync-qdevice` service
 * and only reports on that service. If the service has stopped, the node responds as if there were no QDevice at all.
 * So we query all online nodes in parallel.
 *
 * To keep that cheap, `qdeviceMemory` remembers the cluster configuration in which a QDevice was last seen, and the
 * last search that found none. After such a search, we send only one request until the configuration or the set of
 * online nodes changes.
 */
import { hasQuorum, listUpNodes } from '../../core/evidence/node-liveness.ts'
import { known, type Observed, observe } from '../../core/observed.ts'
import { NodeOutOfReach } from '../../proxmox/calls/qdevice.ts'
import type { CallOptions } from '../../proxmox/http/call-options.ts'
import { QdeviceMemory } from '../../proxmox/http/qdevice-memory.ts'
import type { ClusterStatus, Proxmox } from '../../proxmox/port.ts'
import { countQdeviceVotes, type Qdevice, type QdeviceView, type Voters } from './quorum.ts'

export type QdeviceRequests = Pick<Proxmox, 'qdevice' | 'qdeviceMemory'>

interface Membership {
  cluster?: { name: string; version?: number }
  members: Voters['members']
}

export async function readVoters(proxmox: Proxmox, options: CallOptions): Promise<Voters> {
  return readVotersOf(await proxmox.clusterStatus(options), proxmox, options)
}

/** Like `readVoters`, for a cluster status that has already been fetched. Reports a failed request in `unread`. */
export async function readVotersOf(status: ClusterStatus, proxmox: Proxmox, options: CallOptions): Promise<Voters> {
  const { cluster, members } = status
  const [votes, device] = await Promise.all([
    observe(proxmox.votes(options)),
    observe(readQdevice(status, proxmox, options)),
  ])
  const voters: Voters = { quorate: hasQuorum({ cluster }), members, votes: votes.isKnown ? votes.value : [] }
  if (device.isKnown) voters.qdevice = device.value

  const failedReading = [votes, device].find((reading) => !reading.isKnown)
  // A standalone node has no votes to count, so a failed request only matters in a cluster.
  if (cluster && failedReading) voters.unread = failedReading.reason
  return voters
}

/** Returns the QDevice as each online node sees it, or `undefined` if there is none. Rejects if no node responds. */
export async function readQdevice(
  status: Membership,
  proxmox: QdeviceRequests,
  options: CallOptions,
): Promise<Qdevice | undefined> {
  if (!status.cluster) return undefined

  const answers: QdeviceView[] = []
  // If we don't expect a QDevice, check with a single request before querying every node.
  if (!mayHaveQdevice(status, proxmox)) {
    // `ended` means that no QDevice service runs on the node, which is also how a cluster without a QDevice responds.
    const view = toView(await proxmox.qdevice(options))
    if (view === 'ended') return undefined
    answers.push(view)
  }

  const views = await askEachNode(status, proxmox, options)
  answers.push(...Object.values(views).filter((view) => view !== 'unread' && view !== 'out-of-reach'))
  // Behind a load balancer we can't address any particular node, so accept a response from whichever one we get.
  if (answers.length === 0) answers.push(toView(await proxmox.qdevice(options)))

  const memory = proxmox.qdeviceMemory
  // Any running service proves that there is a QDevice. If none runs, there is still a QDevice if we saw one with this
  // same configuration. Otherwise there is none, which we remember unless some node was `unread`.
  if (answers.some((view) => view !== 'ended')) {
    memory.noteSeen(getConfigKey(status))
  } else if (memory.readConfig() !== getConfigKey(status)) {
    if (!Object.values(views).includes('unread')) memory.fruitlessSearch = getSearchKey(status)
    return undefined
  }
  return { votes: countQdeviceVotes(status.members.length), isConnected: answers.includes('connected'), views }
}

/** Like `readQdevice`, for a caller without the cluster status. Sends no request if a QDevice is unlikely. */
export async function readLikelyQdevice(
  proxmox: Proxmox,
  nodeCount: number,
  options: CallOptions,
): Promise<Qdevice | undefined> {
  if (!isQdeviceLikely(proxmox, nodeCount)) return undefined
  return readQdevice(await proxmox.clusterStatus(options), proxmox, options)
}

/** Like `readLikelyQdevice`, but also detects a new QDevice. That costs one request even if a QDevice is unlikely. */
export async function searchQdevice(
  proxmox: Proxmox,
  nodeCount: number,
  options: CallOptions,
): Promise<Qdevice | undefined> {
  if (!isQdeviceLikely(proxmox, nodeCount) && toView(await proxmox.qdevice(options)) === 'ended') return undefined
  return readQdevice(await proxmox.clusterStatus(options), proxmox, options)
}

/** Returns whether we've seen a QDevice before, or the node count is even and no search has ruled one out. */
const isQdeviceLikely = ({ qdeviceMemory: memory }: QdeviceRequests, nodeCount: number): boolean =>
  memory.readConfig() !== undefined || (nodeCount % 2 === 0 && memory.fruitlessSearch === undefined)

/**
 * Returns whether it's worth querying every node. Proxmox only sets up a QDevice for an odd number of nodes if forced
 * to, so for such a cluster we must have seen one before.
 */
function mayHaveQdevice(status: Membership, { qdeviceMemory: memory }: QdeviceRequests): boolean {
  const seenConfig = memory.readConfig()
  if (seenConfig === getConfigKey(status)) return true
  if (memory.fruitlessSearch === getSearchKey(status)) return false
  return seenConfig !== undefined || status.members.length % 2 === 0
}

/** Queries each online node's QDevice service. A node that fails or is in `options.avoid` is reported as `unread`. */
async function askEachNode(
  { members }: Membership,
  proxmox: QdeviceRequests,
  options: CallOptions,
): Promise<Record<string, QdeviceView>> {
  const ask = (node: string): Promise<Observed<QdeviceView>> | Observed<QdeviceView> =>
    options.avoid?.includes(node)
      ? known('unread')
      : observe(proxmox.qdevice({ ...options, node }).then(toView, allowOutOfReach))

  const nodes = listUpNodes(members).sort()
  const readings = await Promise.all(nodes.map(ask))
  return Object.fromEntries(
    readings.map((reading, index) => [nodes[index], reading.isKnown ? reading.value : 'unread']),
  )
}

function allowOutOfReach(error: unknown): 'out-of-reach' {
  if (error instanceof NodeOutOfReach) return 'out-of-reach'
  throw error
}

/**
 * Converts a node's response into its view of the QDevice. `connected` requires the vote, if the response includes
 * that.
 */
export function toView({ state, hasVote }: QdeviceSample): 'connected' | 'disconnected' | 'ended' {
  if (state === undefined) return 'ended'
  return (hasVote ?? /^connected/i.test(state)) ? 'connected' : 'disconnected'
}

/**
 * Wraps a client so that it assumes that there may be a QDevice. This is for a caller that can reach only one node of a
 * two-node cluster and has no stored history: even if that node has no QDevice vote, the other one might.
 */
export function withPossibleQdevice(proxmox: Proxmox, status: Membership): Proxmox {
  const qdeviceMemory = new QdeviceMemory()
  qdeviceMemory.noteSeen(getConfigKey(status))

  const qdevice: Proxmox['qdevice'] = async (options) => {
    const answer = await proxmox.qdevice(options)
    return toView(answer) === 'connected' ? answer : {}
  }
  return { ...proxmox, qdevice, qdeviceMemory }
}

/** Returns a key that changes with the cluster's name, its configuration version or its number of nodes. */
const getConfigKey = ({ cluster, members }: Membership): string =>
  `${cluster?.name} ${cluster?.version} ${members.length}`

/** Returns a key that also changes with the set of online nodes. */
const getSearchKey = (status: Membership): string => `${getConfigKey(status)} ${listUpNodes(status.members).sort()}`

/** One node's response about the QDevice, as collected by the cluster watcher. */
export interface QdeviceSample {
  /** The node that responded. Undefined if we don't know which one did. */
  node?: string
  /** The state of the QDevice service. Undefined if it isn't running, as in a cluster without a QDevice. */
  state?: string
  hasVote?: boolean
  /** Without a `state`, whether we know that the QDevice is still configured or has been removed. */
  setup?: 'configured' | 'removed'
}

/** Queries the first reachable node in `nodes`. Usually takes one request, but more if the QDevice seems to be gone. */
export async function sampleQdevice(
  status: Membership,
  nodes: readonly string[],
  proxmox: QdeviceRequests,
  options: CallOptions,
): Promise<QdeviceSample> {
  const memory = proxmox.qdeviceMemory
  // Addressing a specific node can take extra requests, so skip that for a cluster that doesn't seem to have a QDevice.
  const isUnlikely = !isQdeviceLikely(proxmox, status.members.length)
  if (isUnlikely && toView(await proxmox.qdevice(options)) === 'ended') return {}

  const sample = await askFirstInReach(nodes, proxmox, options)
  if (sample.state !== undefined) {
    memory.noteSeen(getConfigKey(status))
    return sample
  }

  // The service isn't running. If we saw a QDevice earlier and the configuration has changed since, query all nodes to
  // find out whether it was removed.
  const seenConfig = memory.readConfig()
  if (seenConfig === undefined) return sample
  if (seenConfig === getConfigKey(status)) return { ...sample, setup: 'configured' }

  if (mayHaveQdevice(status, proxmox)) await readQdevice(status, proxmox, options)
  return memory.fruitlessSearch === getSearchKey(status) ? { ...sample, setup: 'removed' } : sample
}

async function askFirstInReach(
  nodes: readonly string[],
  proxmox: QdeviceRequests,
  options: CallOptions,
): Promise<QdeviceSample> {
  for (const node of nodes) {
    const answer = await proxmox.qdevice({ ...options, node }).catch(allowOutOfReach)
    if (answer !== 'out-of-reach') return { node, ...answer }
  }
  return proxmox.qdevice(options)
}
