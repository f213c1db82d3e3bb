import type { Client } from './api.ts'
import type { Endpoints } from './endpoints.ts'
import type { RequestOptions } from './engine.ts'
import type { CallOptions } from './port.ts'
import { ClusterStatusReply, type JoinInfo } from './replies/cluster.ts'

/** Longer than the 3 s by which Proxmox delays the refusal of a token. */
const statusTimeoutMs = 5_000

/** The calls by which a client finds out which nodes there are, and at which endpoint each answers. */
export function nodeReads(
  { api, read }: Client,
  endpoints: Endpoints,
  joinInfo: (node: undefined, o: CallOptions) => Promise<JoinInfo | undefined>,
) {
  async function clusterStatus(o?: RequestOptions) {
    const call = api(o).cluster.status.$get()
    const status = await read(ClusterStatusReply, call)
    endpoints.identify((await call).endpoint, status.members)
    const offline = status.members.filter(({ online }) => !online).map(({ name }) => name)
    if (status.cluster?.quorate) endpoints.noteOutsideQuorum(offline)
    return status
  }

  const askEach = (origins: readonly string[], o?: CallOptions) =>
    origins.map((only) => clusterStatus({ timeoutMs: statusTimeoutMs, ...o, only }))

  async function learnNodes(o?: CallOptions): Promise<void> {
    await Promise.allSettled(askEach(endpoints.unidentified, o))
    const info = await joinInfo(undefined, { timeoutMs: statusTimeoutMs, ...o })
    // A host that is in no cluster, or is just joining one, names no members.
    if (info) endpoints.learn(info.members)
  }

  async function reachableNodes(o?: CallOptions): Promise<string[]> {
    await learnNodes(o).catch(() => {}) // The nodes that are known already may be enough.
    const asked = askEach(endpoints.origins, o)
    const answers = await Promise.allSettled(asked)
    const statuses = answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []))
    if (statuses.length === 0) await asked[0]
    const local = statuses.flatMap(({ members }) => members.filter((member) => member.local))
    return [...new Set(local.map(({ name }) => name))].sort()
  }

  return {
    clusterStatus: (o?: CallOptions) => clusterStatus(o),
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
  }
}
