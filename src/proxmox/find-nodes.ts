/**
 * Discovers a cluster's nodes, so that the client can still reach the cluster when its configured address is down. For
 * example, with only pve1 configured, Quorum can use pve2 to report that pve1 has failed.
 *
 * Every node serves the whole API, and `/cluster/config/join` lists each member's address and certificate fingerprint.
 * One trusted node is therefore enough to learn about all the others.
 *
 * Each read of the cluster status also updates the client's routing: it shows which node is behind an endpoint (an API
 * address, also called an origin), and which nodes are outside the quorum and should be tried last.
 */
import { hasQuorum, listAbsentNodes } from '../core/evidence/node-liveness.ts'
import { bestEffort, observe } from '../core/observed.ts'
import type { Client } from './calls/api.ts'
import { isGatewayStatus, PveError } from './errors/errors.ts'
import { askAgainIfSlow } from './http/ask-again.ts'
import type { CallOptions } from './http/call-options.ts'
import type { Endpoints } from './http/endpoints.ts'
import type { RequestOptions } from './http/engine.ts'
import { KnownNodes } from './http/known-nodes.ts'
import { type ClusterStatus, ClusterStatusReply, type JoinInfo } from './replies/cluster.ts'
import { HaStatusReply } from './replies/ha.ts'
import { createStatusCompleter } from './without-corosync.ts'

interface ReachOptions extends CallOptions {
  /**
   * Retries with a longer timeout if a node accepted the request but didn't respond. Set this if the caller treats an
   * unresponsive node as dead.
   */
  awaitsSlowNodes?: boolean
}

/** Builds the calls that find out which nodes exist and at which endpoint each of them responds. */
export function nodeReads(
  { api, read, pace }: Client,
  endpoints: Endpoints,
  joinInfo: (node: undefined, options: CallOptions) => Promise<JoinInfo | undefined>,
  knownNodes: KnownNodes = new KnownNodes(),
) {
  /** The latest status request from an outside caller, which `getMembers` waits for. */
  let newestStatus: Promise<unknown> = Promise.resolve()
  const completeStatus = createStatusCompleter({ api, read })

  /** Reads the cluster status, and records what it reveals about the endpoints and the cluster's members. */
  async function clusterStatus(options?: RequestOptions): Promise<ClusterStatus> {
    const call = api(options).cluster.status.$get()
    const reported = await read(ClusterStatusReply, call)
    // Awaiting the call again sends nothing. It tells us which address responded.
    const { endpoint } = await call
    const status = await completeStatus(reported, { ...options, only: endpoint })
    const { cluster, members } = status
    endpoints.identify(endpoint, members)
    knownNodes.noteNames(members)

    // A node without corosync is never part of the quorum, even if it has been forced to accept changes.
    if (cluster && !reported.cluster) {
      endpoints.noteWithoutCorosync(reported.members.map(({ name }) => name))
      return status
    }

    const offline = listAbsentNodes(members)
    const isMajorityOnline = 2 * offline.length < members.length
    // The cached `quorate` flag may be outdated. Unless it is set and a majority is online, check it on the same node.
    if (cluster && !(cluster.quorate && isMajorityOnline)) {
      cluster.quorate = (await readCurrentQuorum({ ...options, only: endpoint })) ?? cluster.quorate
    }
    if (cluster?.quorate) {
      endpoints.noteOutsideQuorum(offline)
      knownNodes.confirmedNames = members.map(({ name }) => name)
    }
    return status
  }

  /**
   * Returns whether the cluster is quorate according to the HA status, or `undefined` if that can't be read. The HA
   * status is up to date even in a cluster that doesn't use HA. `/cluster/status` is cached until a node joins or
   * leaves, so it doesn't show when `pvecm expected` creates a quorum, or when that quorum ends.
   */
  async function readCurrentQuorum(options: RequestOptions): Promise<boolean | undefined> {
    const entries = await observe(read(HaStatusReply, api(options).cluster.ha.status.current.$get()))
    return entries.isKnown ? entries.value.find(({ type }) => type === 'quorum')?.quorate : undefined
  }

  /** Starts one status request per origin. `only` pins a request to that origin, so it can't fail over. */
  const requestStatuses = (origins: readonly string[], { awaitsSlowNodes, ...options }: ReachOptions = {}) =>
    origins.map((only) => {
      const request: RequestOptions = { wait: 'routine', ...options, only }
      return awaitsSlowNodes ? askAgainIfSlow(clusterStatus, request) : clusterStatus(request)
    })

  async function learnNodes(options?: CallOptions): Promise<void> {
    // First find out which node is behind each configured address, so that it doesn't get a second, learned one.
    await Promise.allSettled(requestStatuses(endpoints.unidentified, options))
    const joinDetails = await joinInfo(undefined, { wait: 'routine', ...options })
    // There are no join details if the host isn't in a cluster or is in the middle of joining one.
    if (joinDetails) {
      knownNodes.noteNames(joinDetails.members)
      endpoints.learn(joinDetails.members)
    }
    knownNodes.save()
  }

  async function reachableNodes(options?: ReachOptions): Promise<string[]> {
    // Query the known endpoints and discover new ones in parallel, so that we only wait once for a dead node's timeout.
    // Discovery may fail, since the known endpoints could be enough.
    const knownOrigins = endpoints.origins
    const statusRequests = requestStatuses(knownOrigins, options)
    const [statuses] = await Promise.all([collectAnswers(statusRequests), learnNodes(options).catch(() => {})])
    const learnedOrigins = endpoints.origins.filter((origin) => !knownOrigins.includes(origin))
    statuses.push(...(await collectAnswers(requestStatuses(learnedOrigins, options))))
    // If no endpoint responded, rethrow the first request's error.
    if (statuses.length === 0) await statusRequests[0]

    const answeringNodes = statuses.flatMap(({ members }) => members.filter((member) => member.local))
    return [...new Set(answeringNodes.map(({ name }) => name))].sort()
  }

  async function cutOffNodes(
    absentNodes: readonly string[],
    { signal, wait = 'urgent' }: CallOptions = {},
  ): Promise<string[]> {
    if (absentNodes.length === 0) return []

    // Query each absent node at its own address, plus any configured address whose node we don't know yet.
    const ownOrigins = absentNodes.flatMap((node) => endpoints.findOwnOrigin(node) ?? [])
    const answers = [...new Set([...ownOrigins, ...endpoints.unidentified])].map(async (only) => {
      // A powered-off node uses up the whole timeout, so use the shortest one if its last request failed.
      const request: RequestOptions = { only, wait: endpoints.isSilent(only) ? 'glance' : wait }
      if (signal) request.signal = signal
      try {
        const status = await clusterStatus(request)
        return hasQuorum(status) ? [] : status.members.filter(({ local }) => local).map(({ name }) => name)
      } catch (error) {
        // A node that responds with an error is powered on too. If we reported it as off, a webhook that toggles its
        // power would switch it off.
        const hasAnswered = error instanceof PveError && !isGatewayStatus(error.status)
        return hasAnswered ? absentNodes.filter((node) => endpoints.findOwnOrigin(node) === only) : []
      }
    })

    const answeringNodes = (await Promise.all(answers)).flat()
    return absentNodes.filter((node) => answeringNodes.includes(node))
  }

  return {
    clusterStatus(options?: CallOptions): Promise<ClusterStatus> {
      const status = clusterStatus(options)
      newestStatus = status
      return status
    },
    /**
     * Returns the members last confirmed by a quorate node, without sending a request. Waits briefly for a status
     * request that is in flight, so that reads that were sent together are consistent.
     */
    async getMembers(): Promise<readonly string[] | 'unknown'> {
      await pace.tryWithin('urgent', () => newestStatus)
      return knownNodes.confirmedNames
    },
    /** Returns the members that are online. Only sends a request if no quorate node has just listed them. */
    async getOnlineNodes(options?: CallOptions): Promise<readonly string[]> {
      await pace.tryWithin('urgent', () => newestStatus)
      if (!endpoints.recentlyAbsentNodes) await bestEffort(clusterStatus(options), 'no node is known to be online')

      const absentNodes = endpoints.recentlyAbsentNodes
      const members = knownNodes.confirmedNames
      return absentNodes && members !== 'unknown' ? members.filter((name) => !absentNodes.includes(name)) : []
    },
    /** Queries every node except `nodes` in parallel for its view of the cluster. Omits nodes that don't respond. */
    otherStatuses: (nodes: readonly string[], options?: CallOptions) =>
      collectAnswers(requestStatuses(endpoints.except(nodes), options)),
    /**
     * Discovers the addresses and certificates of all nodes, so that the cluster stays reachable when the configured
     * endpoints are down. Only an already trusted node can introduce others. Requires `Sys.Audit` on `/`.
     */
    learnNodes,
    /**
     * Returns the sorted names of the nodes through which this client can currently reach the cluster. If there is only
     * one, the cluster can't be monitored while that node is offline. Throws if no endpoint responds.
     */
    reachableNodes,
    /**
     * Takes nodes that the cluster lists as offline, and returns those that are actually running but cut off: they
     * respond at their own address, either without quorum or with an error. Never throws.
     */
    cutOffNodes,
    /**
     * Returns whether Quorum may connect to an address for this cluster, such as that of a host that wants to join. A
     * simulated cluster only leads to this machine. Read something from the cluster first, which shows what it is.
     */
    mayLeadTo: (origin: string): boolean => endpoints.mayLeadTo(origin),
  }
}

async function collectAnswers(requests: readonly Promise<ClusterStatus>[]): Promise<ClusterStatus[]> {
  const answers = await Promise.allSettled(requests)
  return answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []))
}
