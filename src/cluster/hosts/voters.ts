/**
 * Reads the votes from which a cluster's quorum (its majority) is computed: those of the nodes, and of a QDevice, an
 * outside voter for small clusters. A failed read of either is returned in `unread`, so that no caller takes the sums
 * for certain.
 *
 * Each node gets the QDevice's vote through its own service, corosync-qdevice, and answers only for that. If it has
 * ended, the node answers as if there were no QDevice. So all online nodes are asked, together. A cluster in which none
 * shows a QDevice gets one request from then on, until its configuration or its online nodes change.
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

/** Reads the voters for a status that has been read already. The reason for a failed read is in `unread`. */
export async function readVotersOf(status: ClusterStatus, proxmox: Proxmox, options: CallOptions): Promise<Voters> {
  const { cluster, members } = status
  const [votes, device] = await Promise.all([
    observe(proxmox.votes(options)),
    observe(readQdevice(status, proxmox, options)),
  ])
  const voters: Voters = { quorate: hasQuorum({ cluster }), members, votes: votes.isKnown ? votes.value : [] }
  if (device.isKnown) voters.qdevice = device.value

  const failedReading = [votes, device].find((reading) => !reading.isKnown)
  if (cluster && failedReading) voters.unread = failedReading.reason
  return voters
}

/** Reads the QDevice, if the cluster has one, as each online node sees it. It fails if no node answers. */
export async function readQdevice(
  status: Membership,
  proxmox: QdeviceRequests,
  options: CallOptions,
): Promise<Qdevice | undefined> {
  if (!status.cluster) return undefined

  const answers: QdeviceView[] = []
  if (!mayHaveQdevice(status, proxmox)) {
    const view = toView(await proxmox.qdevice(options))
    if (view === 'ended') return undefined
    answers.push(view)
  }

  const views = await askEachNode(status, proxmox, options)
  answers.push(...Object.values(views).filter((view) => view !== 'unread' && view !== 'out-of-reach'))
  // Behind a load balancer no address is one node's, but some node answers.
  if (answers.length === 0) answers.push(toView(await proxmox.qdevice(options)))

  const memory = proxmox.qdeviceMemory
  if (answers.some((view) => view !== 'ended')) {
    memory.noteSeen(nameConfig(status))
  } else if (memory.readConfig() !== nameConfig(status)) {
    if (!Object.values(views).includes('unread')) memory.fruitlessSearch = nameSearch(status)
    return undefined
  }
  return { votes: countQdeviceVotes(status.members.length), isConnected: answers.includes('connected'), views }
}

/** For a caller without the cluster's status. It sends no request if the cluster is known to have no QDevice. */
export async function readLikelyQdevice(
  proxmox: Proxmox,
  nodeCount: number,
  options: CallOptions,
): Promise<Qdevice | undefined> {
  if (!isQdeviceLikely(proxmox, nodeCount)) return undefined
  return readQdevice(await proxmox.clusterStatus(options), proxmox, options)
}

/** For a caller without the cluster's status that must also find a new QDevice. Without one, it sends one request. */
export async function searchQdevice(
  proxmox: Proxmox,
  nodeCount: number,
  options: CallOptions,
): Promise<Qdevice | undefined> {
  if (!isQdeviceLikely(proxmox, nodeCount) && toView(await proxmox.qdevice(options)) === 'ended') return undefined
  return readQdevice(await proxmox.clusterStatus(options), proxmox, options)
}

const isQdeviceLikely = ({ qdeviceMemory: memory }: QdeviceRequests, nodeCount: number): boolean =>
  memory.readConfig() !== undefined || (nodeCount % 2 === 0 && memory.fruitlessSearch === undefined)

/** Proxmox sets up a QDevice for an odd number of nodes only by force, so such a cluster must have shown one. */
function mayHaveQdevice(status: Membership, { qdeviceMemory: memory }: QdeviceRequests): boolean {
  const seenConfig = memory.readConfig()
  if (seenConfig === nameConfig(status)) return true
  if (memory.fruitlessSearch === nameSearch(status)) return false
  return seenConfig !== undefined || status.members.length % 2 === 0
}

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

/** Only a node that has the vote counts as connected. */
export function toView({ state, hasVote }: QdeviceSample): 'connected' | 'disconnected' | 'ended' {
  if (state === undefined) return 'ended'
  return (hasVote ?? /^connected/i.test(state)) ? 'connected' : 'disconnected'
}

/**
 * For a caller that reaches one node of a pair and remembers nothing. Whatever that node lacks, the other may have the vote
 * of a QDevice, so this client leaves that open.
 */
export function withPossibleQdevice(proxmox: Proxmox, status: Membership): Proxmox {
  const qdeviceMemory = new QdeviceMemory()
  qdeviceMemory.noteSeen(nameConfig(status))

  const qdevice: Proxmox['qdevice'] = async (options) => {
    const answer = await proxmox.qdevice(options)
    return toView(answer) === 'connected' ? answer : {}
  }
  return { ...proxmox, qdevice, qdeviceMemory }
}

const nameConfig = ({ cluster, members }: Membership): string =>
  `${cluster?.name} ${cluster?.version} ${members.length}`

const nameSearch = (status: Membership): string => `${nameConfig(status)} ${listUpNodes(status.members).sort()}`

/** One answer about the QDevice, for the watcher. */
export interface QdeviceSample {
  /** Absent if it is unknown which node has answered. */
  node?: string
  /** Absent if the service does not run, as in a cluster without a QDevice. */
  state?: string
  hasVote?: boolean
  /** What else is known of the QDevice if there is no `state`. */
  setup?: 'configured' | 'removed'
}

/** Asks the first of `nodes` that is within reach. It takes one request, unless the QDevice seems to have been removed. */
export async function sampleQdevice(
  status: Membership,
  nodes: readonly string[],
  proxmox: QdeviceRequests,
  options: CallOptions,
): Promise<QdeviceSample> {
  const memory = proxmox.qdeviceMemory
  // Asking one certain node can take further requests, which a cluster without a QDevice is spared.
  const isUnlikely = !isQdeviceLikely(proxmox, status.members.length)
  if (isUnlikely && toView(await proxmox.qdevice(options)) === 'ended') return {}

  const sample = await askFirstInReach(nodes, proxmox, options)
  if (sample.state !== undefined) {
    memory.noteSeen(nameConfig(status))
    return sample
  }

  const seenConfig = memory.readConfig()
  if (seenConfig === undefined) return sample
  if (seenConfig === nameConfig(status)) return { ...sample, setup: 'configured' }

  if (mayHaveQdevice(status, proxmox)) await readQdevice(status, proxmox, options)
  return memory.fruitlessSearch === nameSearch(status) ? { ...sample, setup: 'removed' } : sample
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
