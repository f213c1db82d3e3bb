/**
 * Opens the Proxmox clients of all configured clusters, with the token that fits each use.
 *
 * The bot has only the read token, and workers have the acting one. Every node of a cluster serves the whole API, so
 * the clients learn the addresses of all nodes and ask another when one fails.
 *
 * A node that is cut off from the majority (has no quorum) still answers, but with old data. Commands must not show
 * that as the present state, while the watcher needs to see it. Hence the two kinds of read clients.
 */

import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { hostOf, isLoopback } from '../config/address.ts'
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

/** Addresses, token and trusted certificate of a cluster. @throws Error if this process has none of its tokens */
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

/** While many orders are planned at once, each list is requested only this often. */
const crowdIntervalMs = 2000

/**
 * For commands: reads with the read token, and rejects answers of a node without quorum, since they are out of date.
 */
export const openQuorumCheckedReaders = (settings: Settings) =>
  openClients(settings, 'read', (options) => {
    const proxmox = withMemberTracking(createProxmox(options), options.nodes)
    return withSharedResources(withQuorumCheck(proxmox, steadyNow), () => delay(crowdIntervalMs))
  })

/**
 * Reads the addresses and certificates of the nodes again when the cluster's status shows that one has joined or left.
 * Otherwise a new node could not answer for the others until `keepNodesKnown` runs next.
 */
function withMemberTracking(proxmox: Proxmox, knownNodes: KnownNodes | undefined): Proxmox {
  let trackedNames: string | undefined
  let isLearning = false

  async function learnMembers(names: string): Promise<void> {
    isLearning = true
    await proxmox.learnNodes().catch(() => {})
    isLearning = false

    // A joining node is listed before it has its certificate. Then the next status causes another try.
    if (!knownNodes || joinNames(knownNodes.members) === names) trackedNames = names
  }

  async function clusterStatus(options?: CallOptions) {
    const status = await proxmox.clusterStatus(options)
    if (trackedNames !== undefined && !status.cluster?.quorate) return status

    const names = joinNames(status.members)
    trackedNames ??= names
    if (names !== trackedNames && !isLearning) void learnMembers(names)
    return status
  }

  return { ...proxmox, clusterStatus }
}

function joinNames(nodes: readonly { name: string }[]): string {
  const names = nodes.map(({ name }) => name)
  return names.sort().join()
}

/**
 * For the watcher: reads with the read token, and returns each answer unchecked, because the watcher compares the nodes
 * itself.
 */
export const openReaders = (settings: Settings) =>
  openClients(settings, 'read', (options) => withMemberTracking(createProxmox(options), options.nodes))

/** For workers: reads and changes with the acting token. */
export const openWriters = (settings: Settings) => openClients(settings, 'act', createProxmoxWriter)

/** A simulated node names an address such as 172.16.1.104, which a real machine may have. No client connects without a fingerprint. */
class LabNodes extends KnownNodes {
  readonly #hosts: Config['hosts']

  constructor(file: KnownNodesFile, hosts: Config['hosts']) {
    super(file)
    this.#hosts = hosts
  }

  /** A host that has joined still answers at its configured endpoint, so the lab can lose its first node. */
  override learn(members: readonly KnownNode[]): void {
    const reachableMembers = members.map((member) => {
      const host = this.#hosts.find(({ name }) => name === member.name)
      return host ? { ...member, origin: endpointOrigin(host.endpoint) } : member
    })
    super.learn(reachableMembers)
  }

  override fingerprintAt(origin: string): string | undefined {
    return isLoopback(hostOf(new URL(origin))) ? super.fingerprintAt(origin) : undefined
  }
}

/**
 * Addresses of each cluster's nodes, kept in `dataDir` so that a restart does not depend on the configured endpoints.
 */
export function openNodes(
  { clusters, hosts }: Config,
  dataDir: string,
  { isSimulated = false } = {},
): ReadonlyMap<string, KnownNodes> {
  return new Map(
    clusters.map((cluster) => {
      const settings = JSON.stringify([cluster.endpoints, readTlsTrust(cluster)])
      const trust = createHash('sha256').update(settings).digest('base64url')
      const file = new KnownNodesFile(join(dataDir, 'nodes', `${cluster.name}.json`), trust)
      return [cluster.name, isSimulated ? new LabNodes(file, hosts) : new KnownNodes(file)]
    }),
  )
}

const learnIntervalMs = 60_000

/**
 * Reads the addresses and certificates of all nodes now and every minute, so that any of them can be asked when others
 * fail.
 *
 * A process that finds a change tells the others through Redis. They then read the cluster themselves, since only a
 * trusted node may name a certificate.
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
    const runNow = (work: Promise<unknown>): void => void bestEffort(work, 'the loop makes up for it within a minute')

    async function learn(): Promise<void> {
      await proxmox.learnNodes()
      await afterLearning?.(cluster)
    }

    async function followChange(announcedNames: string): Promise<void> {
      const isNews = announcedNames !== joinNames(known.members)
      if (isNews) await Promise.all([proxmox.clusterStatus(), proxmox.learnNodes()])
      await afterLearning?.(cluster)
    }

    known.onChange = () => runNow(queueRedis.publish(channel, joinNames(known.members)))
    runNow(subscriber.subscribe(channel))
    subscriber.on('message', (from: string, names: string) => {
      if (from === channel) runNow(followChange(names))
    })
    loops.start({ name: 'node-addresses', cluster, intervalMs: learnIntervalMs }, learn)
  }
}
