/**
 * Creates the Proxmox clients for all configured clusters, each with the right token for its purpose.
 *
 * The bot only has the `read` token, while workers have the `act` token, which can make changes. Every node of a
 * cluster serves the whole API, so the clients discover all nodes' addresses and fail over to another node when one is
 * down.
 *
 * A node that has lost quorum still responds, but with stale data. Commands must not present that as the current state,
 * whereas the watcher (which monitors the cluster) needs to see it. That's why there are two kinds of read client.
 */

import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { Config } from '../config.ts'
import { bestEffort } from '../core/observed.ts'
import { steadyNow } from '../core/time.ts'
import { withSharedResources } from '../proxmox/cache.ts'
import { createProxmox, createProxmoxWriter, type ProxmoxOptions } from '../proxmox/client.ts'
import { createClusters } from '../proxmox/clusters.ts'
import type { CallOptions } from '../proxmox/http/call-options.ts'
import { endpointOrigin } from '../proxmox/http/endpoints.ts'
import { type KnownNode, KnownNodes, KnownNodesFile } from '../proxmox/http/known-nodes.ts'
import type { TlsTrust } from '../proxmox/http/tls.ts'
import type { Clusters, Proxmox } from '../proxmox/port.ts'
import { withQuorumCheck } from '../proxmox/quorum-check.ts'
import type { Runtime } from './runtime.ts'

/**
 * Returns the endpoints, token and TLS settings for a cluster's client. Falls back to the other token if this process
 * doesn't have the requested one.
 * @throws Error if this process has neither token
 */
export function clientOptions(cluster: Config['clusters'][number], token: 'read' | 'act'): ProxmoxOptions {
  const { read, act } = cluster.tokens
  const wanted = token === 'act' ? act : read
  const available = wanted ?? read ?? act
  if (!available) throw new Error(`cluster ${cluster.name} has no token`)

  return { cluster: cluster.name, endpoints: cluster.endpoints, auth: { token: available }, tls: readTlsTrust(cluster) }
}

export function readTlsTrust({ tls }: Pick<Config['clusters'][number], 'tls'>): TlsTrust {
  const trust: TlsTrust = {}
  if (tls.fingerprints) trust.fingerprints = tls.fingerprints
  if (tls.ca) trust.ca = readFileSync(tls.ca, 'utf8')
  return trust
}

type Settings = Pick<Runtime, 'config' | 'nodes'>

const openClients = <P extends Proxmox>(
  { config, nodes }: Settings,
  token: 'read' | 'act',
  create: (options: ProxmoxOptions) => P,
) =>
  createClusters(
    config.clusters.map((cluster) => create({ ...clientOptions(cluster, token), nodes: nodes.get(cluster.name) })),
  )

/** The pause between requests for the same list while many commands are being planned at once. */
const crowdIntervalMs = 2000

/** Creates the read clients for commands. They reject responses from a node without quorum, which are out of date. */
export const openQuorumCheckedReaders = (settings: Settings) =>
  openClients(settings, 'read', (options) => {
    const proxmox = withMemberTracking(createProxmox(options), options.nodes)
    // Let concurrent commands share one request for the resource list, the task list or the HA status.
    return withSharedResources(withQuorumCheck(proxmox, steadyNow), () => delay(crowdIntervalMs))
  })

/**
 * Returns a client that rediscovers the nodes' addresses and certificates whenever the cluster status shows that a node
 * has joined or left. Otherwise we couldn't fail over to a new node until the next run of `keepNodesKnown`.
 */
function withMemberTracking(proxmox: Proxmox, knownNodes: KnownNodes | undefined): Proxmox {
  // The member list that we last handled, such as `pve1,pve2`. The first status sets it without any rediscovery.
  let trackedNames: string | undefined
  let isLearning = false

  async function learnMembers(names: string): Promise<void> {
    isLearning = true
    await proxmox.learnNodes().catch(() => {})
    isLearning = false

    // A joining node is listed before it has a certificate. In that case, leave `trackedNames` unchanged so that the
    // next status request tries again.
    if (!knownNodes || joinNames(knownNodes.members) === names) trackedNames = names
  }

  async function clusterStatus(options?: CallOptions) {
    const status = await proxmox.clusterStatus(options)
    // Don't act on the member list of a node without quorum.
    if (trackedNames !== undefined && !status.cluster?.quorate) return status

    const names = joinNames(status.members)
    trackedNames ??= names
    if (names !== trackedNames && !isLearning) void learnMembers(names)
    return status
  }

  return { ...proxmox, clusterStatus }
}

/** Returns the sorted node names as one string, so that two member lists are easy to compare. */
function joinNames(nodes: readonly { name: string }[]): string {
  const names = nodes.map(({ name }) => name)
  return names.sort().join()
}

/**
 * Creates the read clients for the watcher. They skip the quorum check, because the watcher compares the nodes'
 * responses itself.
 */
export const openReaders = (settings: Settings) =>
  openClients(settings, 'read', (options) => withMemberTracking(createProxmox(options), options.nodes))

/** Creates the clients for workers, which use the `act` token for both reads and changes. */
export const openWriters = (settings: Settings) => openClients(settings, 'act', createProxmoxWriter)

/** The known nodes of the lab's cluster, which respond at other addresses than those that they report. */
class LabNodes extends KnownNodes {
  readonly #hosts: Config['hosts']

  constructor(file: KnownNodesFile, hosts: Config['hosts']) {
    super(file)
    this.#hosts = hosts
  }

  /**
   * Uses a joined host's configured endpoint, where it still responds, so that the lab survives losing its first node.
   */
  override learn(members: readonly KnownNode[]): void {
    const reachableMembers = members.map((member) => {
      const host = this.#hosts.find(({ name }) => name === member.name)
      return host ? { ...member, origin: endpointOrigin(host.endpoint) } : member
    })
    super.learn(reachableMembers)
  }
}

/**
 * Returns the known node addresses for each cluster. They are stored in `dataDir`, so that a restarted process doesn't
 * depend on the configured endpoints being up.
 */
export function openNodes(
  { clusters, hosts }: Config,
  dataDir: string,
  { isSimulated = false } = {},
): ReadonlyMap<string, KnownNodes> {
  return new Map(
    clusters.map((cluster) => {
      // Hash the endpoints and TLS settings, so that the stored nodes are ignored if those change.
      const settings = JSON.stringify([cluster.endpoints, readTlsTrust(cluster)])
      const trust = createHash('sha256').update(settings).digest('base64url')
      const file = new KnownNodesFile(join(dataDir, 'nodes', `${cluster.name}.json`), trust)
      return [cluster.name, isSimulated ? new LabNodes(file, hosts) : new KnownNodes(file)]
    }),
  )
}

const learnIntervalMs = 60_000

/**
 * Discovers the addresses and certificates of all nodes now and every minute, so that clients can fail over to any of
 * them.
 *
 * A process that notices a change announces it through Redis. The other processes then query the cluster themselves,
 * because we only accept certificates from a node that we already trust.
 */
export function keepNodesKnown(
  { loops, nodes, prefix, queueRedis, subscriber }: Runtime,
  clusters: Clusters,
  afterLearning?: (cluster: string) => Promise<void>,
): void {
  for (const cluster of clusters.names) {
    const proxmox = clusters.get(cluster)
    const known = nodes.get(cluster)!
    const channel = `${prefix}:members:${cluster}`
    const runInBackground = (work: Promise<unknown>): void =>
      void bestEffort(work, 'the loop makes up for it within a minute')

    async function learn(): Promise<void> {
      await proxmox.learnNodes()
      await afterLearning?.(cluster)
    }

    async function followChange(announcedNames: string): Promise<void> {
      const hasChanged = announcedNames !== joinNames(known.members)
      if (hasChanged) await Promise.all([proxmox.clusterStatus(), proxmox.learnNodes()])
      await afterLearning?.(cluster)
    }

    // Announce the changes that this process notices, and follow those that the others announce.
    known.onChange = () => runInBackground(queueRedis.publish(channel, joinNames(known.members)))
    runInBackground(subscriber.subscribe(channel))
    subscriber.on('message', (from: string, names: string) => {
      if (from === channel) runInBackground(followChange(names))
    })
    loops.start({ name: 'node-addresses', cluster, intervalMs: learnIntervalMs }, learn)
  }
}
