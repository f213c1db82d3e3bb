/**
 * Builds the clients of the Proxmox VE API from the calls in calls/ and the HTTP engine in http/.
 *
 * There are four, and each has only the methods that its credentials are meant for: read-only, writer, access
 * management and root@pam. So code that holds the read-only client has no method with which to change the cluster.
 *
 * A client takes the addresses of several nodes, because any node answers for the whole cluster. It moves to another
 * one when a node fails, but never repeats a write that may have taken effect. port.ts describes the interfaces.
 */

import { proxmoxApi } from 'proxmox-api'
import { steadyNow } from '../core/time.ts'
import { accessReads, accessWrites } from './calls/access.ts'
import type { Api, Client } from './calls/api.ts'
import { backupReads, backupWrites } from './calls/backup.ts'
import { cephReads, cephRootWrites, cephWrites } from './calls/ceph.ts'
import { clusterReads, clusterWrites } from './calls/cluster.ts'
import { guestReads, guestWrites } from './calls/guest.ts'
import { haReads, haWrites } from './calls/ha.ts'
import { healthReads, healthWrites } from './calls/health.ts'
import { hostReads, hostWrites } from './calls/host.ts'
import { qdeviceReads } from './calls/qdevice.ts'
import { rootWrites } from './calls/root.ts'
import { screenWrites } from './calls/screen.ts'
import { storageReads, storageWrites } from './calls/storage.ts'
import { taskReads, taskWrites } from './calls/task.ts'
import { usageReads } from './calls/usage.ts'
import { CapabilityProbe } from './capabilities.ts'
import { withClusterProof } from './cluster-identity.ts'
import { PveError, TfaRequired } from './errors/errors.ts'
import { nodeReads } from './find-nodes.ts'
import { createAffinityReader } from './ha-affinities.ts'
import type { CallOptions } from './http/call-options.ts'
import type { Auth } from './http/credentials.ts'
import { Endpoints, endpointOrigin } from './http/endpoints.ts'
import { Engine } from './http/engine.ts'
import type { Sharing } from './http/heavy-reads.ts'
import type { KnownNodes } from './http/known-nodes.ts'
import { waitLimitsMs } from './http/time-limits.ts'
import type { TlsTrust } from './http/tls.ts'
import { MissingStatistics } from './missing-statistics.ts'
import type { Proxmox, ProxmoxAccess, ProxmoxRoot, ProxmoxWriter } from './port.ts'
import { withoutRemovedNodes } from './removed-nodes.ts'
import { parseReply } from './replies/parse.ts'

export interface ProxmoxOptions {
  /** The cluster's name in our configuration. */
  cluster: string
  /** Addresses of one or more nodes, `https://10.0.0.1:8006`; the default port is 8006. Tried in this order. */
  endpoints: readonly string[]
  /** Further nodes that the cluster has named; shared by all clients of the cluster. */
  nodes?: KnownNodes | undefined
  /** The node to ask first, unless a call names another. */
  prefer?: string
  auth: Auth
  tls?: TlsTrust
  /** Milliseconds. @default steadyNow */
  now?: () => number
  /** @default 10_000 */
  readTimeoutMs?: number
  /** @default 30_000, since Proxmox itself waits 10 s for its locks */
  writeTimeoutMs?: number
  /** For the connection to one endpoint, including TLS. @default 3_000 */
  connectTimeoutMs?: number
}

interface Closable {
  /** Closes all connections; calls that have not finished fail. */
  close(): Promise<void>
}

/**
 * A read-only client. It connects with the first call. It has no writes whose effect it must see, so it joins any
 * slow read that is under way.
 * @throws TypeError for invalid options
 */
export const createProxmox = (options: ProxmoxOptions): Proxmox & Closable => openClient(options, 'running').reads

/** A client that can also change guests, HA, nodes and storages. */
export function createProxmoxWriter(options: ProxmoxOptions): ProxmoxWriter & Closable {
  const { client, reads } = openClient(options)
  return { ...reads, ...commonWrites(client), ...buildConnectionMethods(options, reads) }
}

/** A client that can also change permissions, but nothing else. */
export function createProxmoxAccess(options: ProxmoxOptions): ProxmoxAccess {
  const { client, reads } = openClient(options)
  return { ...reads, ...accessWrites(client) }
}

/** A client for the calls that Proxmox allows only to root@pam. */
export function createProxmoxRoot(options: ProxmoxOptions): ProxmoxRoot {
  const { client, reads } = openClient(options)
  return {
    ...reads,
    ...commonWrites(client),
    ...buildConnectionMethods(options, reads),
    ...rootWrites(client),
    ...cephRootWrites(client),
    logIn: (callOptions) => logIn(reads, callOptions),
  }
}

const buildConnectionMethods = (
  options: ProxmoxOptions,
  reads: Proxmox,
): Pick<ProxmoxWriter, 'openAsRoot' | 'isPinned'> => ({
  openAsRoot(node, password) {
    const root = createProxmoxRoot({ ...options, prefer: node, auth: { root: { password } } })
    return withClusterProof(root, reads, node)
  },
  isPinned(endpoint) {
    const hasPins = (options.tls?.fingerprints ?? []).length > 0
    return hasPins && options.endpoints.map(endpointOrigin).includes(endpoint)
  },
})

const commonWrites = (client: Client) => ({
  ...backupWrites(client),
  ...cephWrites(client),
  ...clusterWrites(client),
  ...guestWrites(client),
  ...haWrites(client),
  ...healthWrites(client),
  ...hostWrites(client),
  ...screenWrites(client),
  ...storageWrites(client),
  ...taskWrites(client),
})

async function logIn(reads: Proxmox, callOptions?: CallOptions): ReturnType<ProxmoxRoot['logIn']> {
  try {
    await reads.version(callOptions)
    return 'in'
  } catch (error) {
    if (error instanceof TfaRequired) return 'second-factor'
    if (error instanceof PveError && error.status === 401 && error.path === '/access/ticket') return 'wrong-password'
    throw error
  }
}

function openClient(options: ProxmoxOptions, sharing?: Sharing): { client: Client; reads: Proxmox & Closable } {
  const now = options.now ?? steadyNow
  const endpoints = new Endpoints(options.endpoints, now, { nodes: options.nodes, prefer: options.prefer })
  const engine = new Engine({
    cluster: options.cluster,
    endpoints,
    sharing,
    auth: options.auth,
    tls: options.tls ?? {},
    now,
    readTimeoutMs: options.readTimeoutMs ?? waitLimitsMs.usual,
    writeTimeoutMs: options.writeTimeoutMs ?? 30_000,
    connectTimeoutMs: options.connectTimeoutMs ?? 3_000,
  })

  const client: Client = {
    pace: endpoints.pace,
    api: (callOptions) => proxmoxApi(engine.with(callOptions)) as unknown as Api,
    openSocket: (endpoint, pathWithQuery, signal) => engine.openSocket(endpoint, pathWithQuery, signal),
    async read(schema, call, select) {
      try {
        const reply = await call
        return parseReply(schema, reply, select?.(reply))
      } catch (error) {
        // No answer, or an unknown call: the nodes may be restarting with another version.
        if (!(error instanceof PveError) || error.status === 501) capabilities.forget()
        throw error
      }
    },
  }

  const clusterCalls = clusterReads(client)
  const capabilities = new CapabilityProbe(() => clusterCalls.version(), now)
  const missingStatistics = new MissingStatistics(client)
  const { getMembers, ...nodeCalls } = nodeReads(client, endpoints, clusterCalls.joinInfo, options.nodes)

  const reads = {
    cluster: options.cluster,
    webUrl: endpointOrigin(options.endpoints[0]!),
    identity: engine.identity,
    pace: endpoints.pace,
    close: () => engine.close(),
    capabilities: () => capabilities.get(),
    ...accessReads(client),
    ...backupReads(client),
    ...cephReads(client),
    ...clusterCalls,
    resources: async (callOptions?: CallOptions) =>
      missingStatistics.fill(await clusterCalls.resources(callOptions), callOptions),
    ...guestReads(client),
    ...withoutRemovedNodes(haReads(client), getMembers),
    haAffinities: createAffinityReader(haReads(client), now),
    ...healthReads(client),
    ...hostReads(client),
    ...nodeCalls,
    ...qdeviceReads(client, endpoints),
    ...storageReads(client),
    ...taskReads(client),
    ...usageReads(client),
  }
  return { client, reads }
}
