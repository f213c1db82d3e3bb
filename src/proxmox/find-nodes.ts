/**
 * Discovers the nodes of a cluster, so that the client can still reach it when its configured address is down.
 *
 * Every node serves the whole API. `/cluster/config/join` lists the address and certificate fingerprint of each member,
 * so one trusted node is enough to learn the others. For example, with only pve1 configured, Quorum can report through
 * pve2 that pve1 has failed.
 *
 * Reading the cluster's status also tells the client which node answers at an endpoint, and which nodes are cut off
 * from the majority (the quorum) and should be asked later.
 */
import { hasQuorum, listAbsentNodes } from '../core/evidence/node-liveness.ts'
import { observe } from '../core/observed.ts'
import type { Client } from './calls/api.ts'
import { isGatewayStatus, PveError } from './errors/errors.ts'
import { askAgainIfSlow } from './http/ask-again.ts'
import type { CallOptions } from './http/call-options.ts'
import type { Endpoints } from './http/endpoints.ts'
import type { RequestOptions } from './http/engine.ts'
import { KnownNodes } from './http/known-nodes.ts'
import { type ClusterStatus, ClusterStatusReply, type JoinInfo } from './replies/cluster.ts'
import { HaStatusReply } from './replies/ha.ts'

interface ReachOptions extends CallOptions {
  /** For a caller that takes a silent node for dead: one that has accepted the request gets a second, longer try. */
  awaitsSlowNodes?: boolean
}

/** The calls by which a client finds out which nodes there are, and at which endpoint each answers. */
export function nodeReads(
  { api, read, pace }: Client,
  endpoints: Endpoints,
  joinInfo: (node: undefined, options: CallOptions) => Promise<JoinInfo | undefined>,
  knownNodes: KnownNodes = new KnownNodes(),
) {
  let newestStatus: Promise<unknown> = Promise.resolve()

  async function clusterStatus(options?: RequestOptions): Promise<ClusterStatus> {
    const call = api(options).cluster.status.$get()
    const status = await read(ClusterStatusReply, call)
    const { endpoint } = await call
    const { cluster, members } = status
    endpoints.identify(endpoint, members)
    knownNodes.noteNames(members)

    const offline = listAbsentNodes(members)
    const isMajorityOnline = 2 * offline.length < members.length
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
   * `/cluster/status` is cached until a node joins or leaves, so it misses the quorum that `pvecm expected` gives, and its
   * end. The HA status is current, also in a cluster that does not use HA. Undefined if it cannot be read.
   */
  async function readCurrentQuorum(options: RequestOptions): Promise<boolean | undefined> {
    const entries = await observe(read(HaStatusReply, api(options).cluster.ha.status.current.$get()))
    return entries.isKnown ? entries.value.find(({ type }) => type === 'quorum')?.quorate : undefined
  }

  const requestStatuses = (origins: readonly string[], { awaitsSlowNodes, ...options }: ReachOptions = {}) =>
    origins.map((only) => {
      const request: RequestOptions = { wait: 'routine', ...options, only }
      return awaitsSlowNodes ? askAgainIfSlow(clusterStatus, request) : clusterStatus(request)
    })

  async function learnNodes(options?: CallOptions): Promise<void> {
    await Promise.allSettled(requestStatuses(endpoints.unidentified, options))
    const joinDetails = await joinInfo(undefined, { wait: 'routine', ...options })
    // A host that is in no cluster, or is just joining one, names no members.
    if (joinDetails) {
      knownNodes.noteNames(joinDetails.members)
      endpoints.learn(joinDetails.members)
    }
    knownNodes.save()
  }

  async function reachableNodes(options?: ReachOptions): Promise<string[]> {
    // Both at once, so that the time limit for a dead node passes only once. The known nodes may be enough.
    const knownOrigins = endpoints.origins
    const statusRequests = requestStatuses(knownOrigins, options)
    const [statuses] = await Promise.all([collectAnswers(statusRequests), learnNodes(options).catch(() => {})])
    const learnedOrigins = endpoints.origins.filter((origin) => !knownOrigins.includes(origin))
    statuses.push(...(await collectAnswers(requestStatuses(learnedOrigins, options))))
    if (statuses.length === 0) await statusRequests[0]

    const answeringNodes = statuses.flatMap(({ members }) => members.filter((member) => member.local))
    return [...new Set(answeringNodes.map(({ name }) => name))].sort()
  }

  async function cutOffNodes(
    absentNodes: readonly string[],
    { signal, wait = 'urgent' }: CallOptions = {},
  ): Promise<string[]> {
    if (absentNodes.length === 0) return []

    const ownOrigins = absentNodes.flatMap((node) => endpoints.findOwnOrigin(node) ?? [])
    const answers = [...new Set([...ownOrigins, ...endpoints.unidentified])].map(async (only) => {
      // A node that is off takes the whole time limit.
      const request: RequestOptions = { only, wait: endpoints.isSilent(only) ? 'glance' : wait }
      if (signal) request.signal = signal
      try {
        const status = await clusterStatus(request)
        return hasQuorum(status) ? [] : status.members.filter(({ local }) => local).map(({ name }) => name)
      } catch (error) {
        // A node that refuses the read has power too, and a webhook that toggles it would switch the node off.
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
    /** Sends no request, but waits for a status that is being read, so that reads which were sent together agree. */
    async getMembers(): Promise<readonly string[] | 'unknown'> {
      await pace.tryWithin('urgent', () => newestStatus)
      return knownNodes.confirmedNames
    },
    /** The status according to each node but these, asked at the same time. Nodes that do not answer are left out. */
    otherStatuses: (nodes: readonly string[], options?: CallOptions) =>
      collectAnswers(requestStatuses(endpoints.except(nodes), options)),
    /**
     * Reads the addresses and certificates of all nodes, so that the cluster can be reached when the configured endpoints are
     * down. Only a node that is already trusted can name others. Needs `Sys.Audit` on `/`.
     */
    learnNodes,
    /**
     * The nodes through which this client can reach the cluster now, sorted. With only one of them, the cluster cannot be
     * monitored while that node is offline. Fails like any other call if no endpoint answers.
     */
    reachableNodes,
    /**
     * Those of these nodes, which the cluster calls offline, that answer at their own address: without quorum, or with an error.
     * It never fails.
     */
    cutOffNodes,
  }
}

async function collectAnswers(requests: readonly Promise<ClusterStatus>[]): Promise<ClusterStatus[]> {
  const answers = await Promise.allSettled(requests)
  return answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []))
}
