/**
 * Provides the data for the web chat's side panel on real clusters: nodes, guests, storages, running tasks and quorum.
 *
 * We only query Proxmox while a user with a role is viewing the panel, and all viewers share one snapshot. Each user's
 * view is then filtered from that snapshot, so a user whose role is limited to resource pools only gets the guests in
 * those pools.
 */
import type { ClusterOverview, PanelGuest, PanelGuests, PanelNode, PanelQuorum } from '../../chat/web/page/wire.ts'
import { computeQuorum } from '../../cluster/hosts/quorum.ts'
import { readSpareNodes, type WindowSource } from '../../cluster/hosts/spare-nodes.ts'
import { readVotersOf } from '../../cluster/hosts/voters.ts'
import { hasStatistics, isUp, listUpNodes } from '../../core/evidence/node-liveness.ts'
import { bestEffort } from '../../core/observed.ts'
import type { Access, Identity } from '../../core/roles.ts'
import type { Guest, Node, Proxmox, Resources, Task } from '../../proxmox/port.ts'

/** How long a snapshot, or the failure to get one, is reused. */
const maxAgeMs = 5000
/** How many guests a list shows. The panel only shows a count for the rest. */
const maxGuestsPerList = 24
const maxTasks = 10

interface Snapshot {
  resources: Resources
  quorum: PanelQuorum
  /** The names of the nodes that are powered off on purpose. */
  spares: string[]
  /** `undefined` if the tasks couldn't be read, in which case the panel is shown without them. */
  tasks: Task[] | undefined
}

interface OverviewOptions {
  clusters: { names: readonly string[]; get(name: string): Proxmox }
  access: Pick<Access, 'may' | 'poolsOf'>
  /** Returns the cluster that a channel is assigned to in the configuration, if any. */
  clusterOf(target: string): string | undefined
  oncall?: WindowSource | undefined
  now(): number
}

export class ClusterOverviews {
  readonly #options: OverviewOptions
  readonly #snapshotCache = new Map<string, { snapshot: Promise<Snapshot | undefined>; expiresAtMs: number }>()

  constructor(options: OverviewOptions) {
    this.#options = options
  }

  /**
   * Returns an overview of the channel's cluster, or of every cluster if the channel has none. Clusters in which the
   * user has no role are left out.
   */
  async list(identity: Identity, target: string): Promise<ClusterOverview[]> {
    const channelCluster = this.#options.clusterOf(target)
    const names = channelCluster === undefined ? this.#options.clusters.names : [channelCluster]
    const overviews = await Promise.all(names.map((name) => this.#describe(name, identity, target)))
    return overviews.filter((overview) => overview !== undefined)
  }

  async #describe(name: string, identity: Identity, target: string): Promise<ClusterOverview | undefined> {
    const { access } = this.#options
    const scope = { cluster: name, channel: target }
    const seesWholeCluster = await access.may(identity, 'viewer', scope)
    const pools = seesWholeCluster ? [] : await access.poolsOf(identity, scope, 'viewer')
    if (!seesWholeCluster && pools.length === 0) return undefined

    const snapshot = await this.#readShared(name)
    if (!snapshot) return { kind: 'unreachable', name }
    return seesWholeCluster ? describeCluster(name, snapshot) : describePools(name, snapshot.resources, pools)
  }

  /**
   * Returns the cluster's shared snapshot, refreshing it if needed. Resolves to `undefined` if the cluster is
   * unreachable.
   */
  #readShared(name: string): Promise<Snapshot | undefined> {
    const { clusters, now } = this.#options
    const cached = this.#snapshotCache.get(name)
    if (cached && now() < cached.expiresAtMs) return cached.snapshot

    const snapshot = bestEffort(
      // Put all of the snapshot's requests under one timeout. If they fail, `bestEffort` returns `undefined`.
      clusters.get(name).pace.within('usual', () => readSnapshot(clusters.get(name), this.#options.oncall)),
      'the panel says that the cluster does not answer',
    )
    // The entry doesn't start to age until the request has finished.
    const entry = { snapshot, expiresAtMs: Number.POSITIVE_INFINITY }
    this.#snapshotCache.set(name, entry)
    void snapshot.then(() => {
      entry.expiresAtMs = now() + maxAgeMs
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
  // Leave out the vote counts if they couldn't all be read.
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

/** Builds the view for a role that is limited to pools. As in the commands, it has no nodes, storages or tasks. */
function describePools(name: string, { guests, nodes }: Resources, pools: string[]): ClusterOverview {
  const poolGuests = guests.filter(({ pool }) => pool !== undefined && pools.includes(pool))
  return { kind: 'pools', name, pools, guests: listGuests(poolGuests, nodes) }
}

function describeNode(node: Node, { guests, storages }: Resources, spares: readonly string[]): PanelNode {
  const nodeGuests = guests.filter((guest) => guest.node === node.name)
  const nodeStorages = storages.filter((storage) => storage.node === node.name)
  const described: PanelNode = {
    name: node.name,
    condition: node.status,
    guests: listGuests(nodeGuests, [node]),
    storages: nodeStorages.map(({ storage, type, shared, status }) => ({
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

/** Returns the guests sorted by VMID. If the list has to be truncated, guests that need attention are kept first. */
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
  // Don't trust the status of a guest on a failed node, because Proxmox lists it as running for up to a minute.
  const status = onlineNodes.has(node) ? guest.status : 'unknown'
  return { sid: `${kind === 'lxc' ? 'ct' : 'vm'}:${vmid}`, vmid, name, node, status, template, ha: haState }
}
