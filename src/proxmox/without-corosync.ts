/**
 * Recognizes a cluster's node that has booted without corosync, and corrects what it says about the cluster.
 *
 * Such a node responds like a standalone host: `/cluster/status` has no cluster and lists only that node, and so do the
 * nodes in `/cluster/resources`. But it still has its copy of `corosync.conf`, which a standalone host lacks. We fill
 * in the members from that file, as offline. The node then looks like any other node that is cut off from its cluster,
 * so callers turn to the nodes with quorum, and don't take the other members for removed.
 */
import { z } from 'zod'
import { isUp } from '../core/evidence/node-liveness.ts'
import { bestEffort } from '../core/observed.ts'
import type { Client } from './calls/api.ts'
import type { RequestOptions } from './http/engine.ts'
import { type ClusterStatus, VotesReply } from './replies/cluster.ts'
import { Num, Text } from './replies/parse.ts'
import type { Node, Resources } from './replies/resources.ts'
import { compareNames } from './replies/stable-order.ts'

/** The section of `corosync.conf` with the cluster-wide settings. */
const TotemReply = z.object({ cluster_name: Text, config_version: Num.default(0) })

/**
 * How long we trust that a host has no `corosync.conf`, which saves a standalone host a second request in each poll. To
 * get the file it has to create or join a cluster, and we then see that cluster in its status.
 */
const standaloneForMs = 60_000

/** Returns a function that completes the status of a node without corosync, and returns any other status as it is. */
export function createStatusCompleter({ api, read }: Pick<Client, 'api' | 'read'>) {
  const standaloneUntilMs = new Map<string, number>()

  async function complete(status: ClusterStatus, options: RequestOptions & { only: string }): Promise<ClusterStatus> {
    const configured = await read(VotesReply, api(options).cluster.config.nodes.$get())
    if (configured.length === 0) {
      standaloneUntilMs.set(options.only, performance.now() + standaloneForMs)
      return status
    }

    const totem = await read(TotemReply, api(options).cluster.config.totem.$get())
    const cluster = {
      name: totem.cluster_name,
      quorate: false,
      nodes: configured.length,
      version: totem.config_version,
    }
    const members = configured.map(
      ({ name }) =>
        status.members.find((member) => member.name === name) ?? { name, online: false, local: false, nodeid: 0 },
    )
    return { cluster, members }
  }

  /** @param options `only` is the endpoint that sent the status. */
  return async (status: ClusterStatus, options: RequestOptions & { only: string }): Promise<ClusterStatus> => {
    if (status.cluster) standaloneUntilMs.delete(options.only)
    const isKnownStandalone = performance.now() < (standaloneUntilMs.get(options.only) ?? 0)
    const claimsToBeStandalone = !status.cluster && status.members.length === 1
    if (!claimsToBeStandalone || isKnownStandalone) return status

    return bestEffort(complete(status, options), 'the quorum check still asks the other known nodes', status)
  }
}

/**
 * Adds the members that a node without corosync has left out of its resource list.
 * @param knownNames the cluster's nodes according to earlier responses
 */
export async function addUnlistedMembers(
  resources: Resources,
  knownNames: readonly string[] | 'unknown',
  readStatus: () => Promise<ClusterStatus>,
): Promise<Resources> {
  const [listedNode, ...otherNodes] = resources.nodes
  if (!listedNode || otherNodes.length > 0) return resources

  // Spare a standalone host the request, unless something suggests that there are other nodes.
  const mentionedNames = [...resources.guests.map(({ node }) => node), ...(knownNames === 'unknown' ? [] : knownNames)]
  if (mentionedNames.every((name) => name === listedNode.name)) return resources

  const { members } = await readStatus()
  const noStatistics = { cpus: 0, cpu: 0, memory: 0, maxMemory: 0, uptime: 0 }
  const unlistedNodes = members
    .filter(({ name }) => name !== listedNode.name)
    .map((member): Node => ({ name: member.name, status: isUp(member) ? 'unknown' : 'offline', ...noStatistics }))
  return { ...resources, nodes: [listedNode, ...unlistedNodes].sort((a, b) => compareNames(a.name, b.name)) }
}
