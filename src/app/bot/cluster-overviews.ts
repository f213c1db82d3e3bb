/**
 * Reads what the side panel of the web chat shows of real clusters: nodes, guests, storages, running tasks and quorum
 * (whether the nodes that see each other have a majority of the votes).
 *
 * Proxmox is asked only while somebody with a role looks, and all who look share one read. Each person's view is cut
 * from that read afterwards: somebody whose role is limited to resource pools gets only the guests of those pools.
 */
import type { ClusterOverview, PanelGuest, PanelGuests, PanelNode, PanelQuorum } from '../../chat/web/page/wire.ts'
import { computeQuorum } from '../../cluster/hosts/quorum.ts'
import { readSpareNodes, type WindowSource } from '../../cluster/hosts/spare-nodes.ts'
import { readVotersOf } from '../../cluster/hosts/voters.ts'
import { hasStatistics, isUp, listUpNodes } from '../../core/evidence/node-liveness.ts'
import { bestEffort } from '../../core/observed.ts'
import type { Access, Identity } from '../../core/roles.ts'
import type { Guest, Node, Proxmox, Resources, Task } from '../../proxmox/port.ts'

/** Everybody who asks within this time gets the same answer of Proxmox, or the same failure. */
const maxAgeMs = 5000
/** The panel only counts further guests. */
const maxGuestsPerList = 24
const maxTasks = 10

interface Snapshot {
  resources: Resources
  quorum: PanelQuorum
  spares: string[]
  /** The panel is shown without tasks if they could not be read. */
  tasks: Task[] | undefined
}

interface OverviewOptions {
  clusters: { names: readonly string[]; get(name: string): Proxmox }
  access: Pick<Access, 'roleOf' | 'poolsOf'>
  /** The cluster that the configuration gives a channel, if any. */
  clusterOf(target: string): string | undefined
  oncall?: WindowSource | undefined
  now(): number
}

export class ClusterOverviews {
  readonly #options: OverviewOptions
  readonly #reads = new Map<string, { snapshot: Promise<Snapshot | undefined>; expiresAtMs: number }>()

  constructor(options: OverviewOptions) {
    this.#options = options
  }

  /** The channel's cluster, or all clusters if it has none, as far as this person's roles in the channel reach. */
  async list(identity: Identity, target: string): Promise<ClusterOverview[]> {
    const ownCluster = this.#options.clusterOf(target)
    const names = ownCluster === undefined ? this.#options.clusters.names : [ownCluster]
    const overviews = await Promise.all(names.map((name) => this.#describe(name, identity, target)))
    return overviews.filter((overview) => overview !== undefined)
  }

  async #describe(name: string, identity: Identity, target: string): Promise<ClusterOverview | undefined> {
    const { access } = this.#options
    const place = { cluster: name, channel: target }
    const seesWholeCluster = (await access.roleOf(identity, place)) !== undefined
    const pools = seesWholeCluster ? [] : await access.poolsOf(identity, place, 'viewer')
    if (!seesWholeCluster && pools.length === 0) return undefined

    const snapshot = await this.#readShared(name)
    if (!snapshot) return { kind: 'unreachable', name }
    return seesWholeCluster ? describeCluster(name, snapshot) : describePools(name, snapshot.resources, pools)
  }

  /** Reads the cluster once for everybody who asks. A cluster that does not answer gives no snapshot. */
  #readShared(name: string): Promise<Snapshot | undefined> {
    const { clusters, now } = this.#options
    const cached = this.#reads.get(name)
    if (cached && now() < cached.expiresAtMs) return cached.snapshot

    const snapshot = bestEffort(
      clusters.get(name).pace.within('usual', () => readSnapshot(clusters.get(name), this.#options.oncall)),
      'the panel says that the cluster does not answer',
    )
    const read = { snapshot, expiresAtMs: Number.POSITIVE_INFINITY }
    this.#reads.set(name, read)
    void snapshot.then(() => {
      read.expiresAtMs = now() + maxAgeMs
    })
    return snapshot
  }
}

async function readSnapshot(proxmox: Proxmox, oncall: WindowSource | undefined): Promise<Snapshot> {
  const [resources, quorum, tasks, spares] = await Promise.all([
    proxmox.resources(),
    bestEffort(readQuorum(proxmox), 'the panel shows it as unknown', { state: 'unknown' }),
    bestEffort(proxmox.clusterTasks(), 'the panel shows them as unknown'),
    oncall ? readSpareNodes({ proxmox, services: { oncall }, cluster: proxmox.cluster }) : [],
  ])
  return { resources, quorum, tasks, spares }
}

async function readQuorum(proxmox: Proxmox): Promise<PanelQuorum> {
  const status = await proxmox.clusterStatus()
  const { cluster } = status
  if (!cluster) return { state: 'standalone' }

  const state = cluster.quorate ? 'quorate' : 'lost'
  const { present, expected, unread } = computeQuorum(await readVotersOf(status, proxmox, {}))
  return unread ? { state } : { state, votes: { present, expected } }
}

function describeCluster(name: string, { resources, quorum, tasks, spares }: Snapshot): ClusterOverview {
  const nodes = resources.nodes.map((node) => describeNode(node, resources, spares))
  const runningTasks = tasks
    ?.filter(({ endtime }) => endtime === undefined)
    .slice(0, maxTasks)
    .map(({ upid }) => ({ upid, status: 'running' }))
  return { kind: 'whole', name, quorum, nodes, tasks: runningTasks }
}

/** Like the commands, it shows a role that is limited to pools neither nodes nor storages nor tasks. */
function describePools(name: string, { guests, nodes }: Resources, pools: string[]): ClusterOverview {
  const ownGuests = guests.filter(({ pool }) => pool !== undefined && pools.includes(pool))
  return { kind: 'pools', name, pools, guests: listGuests(ownGuests, nodes) }
}

function describeNode(node: Node, { guests, storages }: Resources, spares: readonly string[]): PanelNode {
  const ownGuests = guests.filter((guest) => guest.node === node.name)
  const ownStorages = storages.filter((storage) => storage.node === node.name)
  const described: PanelNode = {
    name: node.name,
    condition: node.status,
    guests: listGuests(ownGuests, [node]),
    storages: ownStorages.map(({ storage, type, shared, status }) => ({
      storage,
      type,
      shared,
      isUnknown: !isUp(node) || status !== 'available',
    })),
  }
  if (spares.includes(node.name)) described.isOffOnPurpose = true
  if (hasStatistics(node)) {
    described.load = { cpuPercent: node.cpu * 100, memoryPercent: (node.memory / node.maxMemory) * 100 }
  }
  return described
}

/** A long list is cut, and guests that need attention are kept in it. */
function listGuests(guests: Guest[], nodes: Node[]): PanelGuests {
  const onlineNodes = new Set(listUpNodes(nodes))
  const described = guests.map((guest) => describeGuest(guest, onlineNodes))

  const byVmid = (a: PanelGuest, b: PanelGuest): number => a.vmid - b.vmid
  const shown = described
    .sort((a, b) => Number(needsAttention(b)) - Number(needsAttention(a)) || byVmid(a, b))
    .slice(0, maxGuestsPerList)
    .sort(byVmid)
  return { shown, omittedCount: guests.length - shown.length }
}

const needsAttention = ({ status, ha }: PanelGuest): boolean =>
  status === 'unknown' || status === 'io-error' || ha === 'error'

function describeGuest(guest: Guest, onlineNodes: ReadonlySet<string>): PanelGuest {
  const { vmid, kind, name, node, template, haState } = guest
  // For up to a minute Proxmox lists the guests of a failed node as running.
  const status = onlineNodes.has(node) ? guest.status : 'unknown'
  return { sid: `${kind === 'lxc' ? 'ct' : 'vm'}:${vmid}`, vmid, name, node, status, template, ha: haState }
}
