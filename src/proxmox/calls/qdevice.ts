/**
 * Asks one certain node about the QDevice, the outside voter of a small cluster.
 *
 * `/cluster/config/qdevice` looks like a call about the cluster, but each node answers for its own service, and no node
 * passes the call on. So it must go to an address that is known to be that node's, and never fails over.
 */
import { bestEffort } from '../../core/observed.ts'
import { steadyNow } from '../../core/time.ts'
import { PveError } from '../errors/errors.ts'
import type { CallOptions } from '../http/call-options.ts'
import type { Endpoints } from '../http/endpoints.ts'
import type { RequestOptions } from '../http/engine.ts'
import { ClusterStatusReply, QdeviceReply, type QdeviceStatus } from '../replies/cluster.ts'
import type { Client } from './api.ts'

/** No address of the node is configured, and none that the cluster names has ever answered. */
export class NodeOutOfReach extends Error {}

/** How often an address is tried that has never answered. */
const blockedRetryMs = 60_000

export function qdeviceReads({ api, read }: Client, endpoints: Endpoints) {
  const { qdeviceMemory } = endpoints
  const identifications = new Map<string, Promise<void>>()
  const retryAtMs = new Map<string, number>()

  const request = (options: RequestOptions): Promise<QdeviceStatus> =>
    read(QdeviceReply, api(options).cluster.config.qdevice.$get())

  /** The node may have failed a moment ago and still be listed as online. */
  const aimAt = (only: string): RequestOptions => ({ only, wait: endpoints.isSilent(only) ? 'glance' : 'urgent' })

  function identify(origin: string): Promise<void> {
    const identification =
      identifications.get(origin) ??
      read(ClusterStatusReply, api(aimAt(origin)).cluster.status.$get())
        .then(({ members }) => endpoints.identify(origin, members))
        .finally(() => identifications.delete(origin))
    identifications.set(origin, identification)
    return identification
  }

  /** A new process does not know yet whose each configured endpoint is. It waits only until the node's has answered. */
  async function findOrigin(node: string): Promise<string> {
    const requireOrigin = (): string => {
      const origin = endpoints.findOwnOrigin(node)
      if (origin === undefined) throw new NodeOutOfReach(node)
      return origin
    }

    const knownOrigin = endpoints.findOwnOrigin(node)
    if (knownOrigin !== undefined && endpoints.isConfigured(knownOrigin)) return knownOrigin

    const searches = endpoints.unidentified.map((origin) => identify(origin).then(requireOrigin))
    return Promise.any(searches).catch(requireOrigin)
  }

  async function askNode(node: string, options: CallOptions): Promise<QdeviceStatus> {
    const origin = await findOrigin(node)
    const isProven = endpoints.isConfigured(origin) || qdeviceMemory.answeredOrigins.has(origin)
    const isBlocked = !isProven && endpoints.isSilent(origin)
    if (isBlocked) {
      if (steadyNow() < (retryAtMs.get(origin) ?? 0)) throw new NodeOutOfReach(node)
      retryAtMs.set(origin, steadyNow() + blockedRetryMs)
    }

    const answer = request({ ...options, ...aimAt(origin) })
    if (isProven) return answer

    const proof = answer.then(() => qdeviceMemory.answeredOrigins.add(origin))
    void bestEffort(proof, 'the address then stays unproven')
    // A firewall would cost every command a time-out. If the answer does come, the next call waits for its own.
    if (isBlocked) throw new NodeOutOfReach(node)

    return answer.catch((error: unknown) => {
      throw error instanceof PveError || options.signal?.aborted ? error : new NodeOutOfReach(node)
    })
  }

  return {
    qdeviceMemory,
    /** The view of `node`, or else of any node. Only cluster/hosts/voters.ts calls it. @throws NodeOutOfReach */
    qdevice: ({ node, ...options }: CallOptions & { node?: string } = {}): Promise<QdeviceStatus> =>
      node === undefined ? request(options) : askNode(node, options),
  }
}
