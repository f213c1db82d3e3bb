/**
 * Queries a specific node about the QDevice, the external tie-breaking voter of a small cluster.
 *
 * `/cluster/config/qdevice` looks like a cluster-wide call, but each node only reports on its own QDevice service and
 * never forwards the call. To get pve2's view, we must send the request to an address (origin) that is known to be
 * pve2's, without failing over.
 *
 * That address is either configured or was discovered from the cluster. A discovered address may be behind a firewall,
 * so we call it "proven" only once it has responded, and avoid waiting for an unproven address that has already failed.
 */
import { bestEffort } from '../../core/observed.ts'
import { steadyNow } from '../../core/time.ts'
import { PveError } from '../errors/errors.ts'
import type { CallOptions } from '../http/call-options.ts'
import type { Endpoints } from '../http/endpoints.ts'
import type { RequestOptions } from '../http/engine.ts'
import { ClusterStatusReply, QdeviceReply, type QdeviceStatus } from '../replies/cluster.ts'
import type { Client } from './api.ts'

/** Thrown if the node has no configured address, and no address discovered for it has ever responded. */
export class NodeOutOfReach extends Error {}

/** The interval at which we retry an address that has never responded. */
const blockedRetryMs = 60_000

export function qdeviceReads({ api, read }: Client, endpoints: Endpoints) {
  const { qdeviceMemory } = endpoints
  const pendingIdentifications = new Map<string, Promise<void>>()
  const retryAtMs = new Map<string, number>()

  const request = (options: RequestOptions): Promise<QdeviceStatus> =>
    read(QdeviceReply, api(options).cluster.config.qdevice.$get())

  /**
   * Targets one address with a short timeout, since the node may have just failed and still be listed as online. We use
   * the shortest one, `glance`, if the address's last request failed.
   */
  const toDirectRequest = (only: string): RequestOptions => ({
    only,
    wait: endpoints.isSilent(only) ? 'glance' : 'urgent',
  })

  /** Finds out which node is behind an address. Concurrent calls for the same address share one request. */
  function identify(origin: string): Promise<void> {
    const identification =
      pendingIdentifications.get(origin) ??
      read(ClusterStatusReply, api(toDirectRequest(origin)).cluster.status.$get())
        .then(({ members }) => endpoints.identify(origin, members))
        .finally(() => pendingIdentifications.delete(origin))
    pendingIdentifications.set(origin, identification)
    return identification
  }

  /**
   * Returns the node's own address. A new process doesn't know yet which node is behind each configured endpoint, so we
   * query the unidentified ones in parallel and return as soon as the node's address is known.
   */
  async function findOrigin(node: string): Promise<string> {
    const requireOrigin = (): string => {
      const origin = endpoints.findOwnOrigin(node)
      if (origin === undefined) throw new NodeOutOfReach(node)
      return origin
    }

    const knownOrigin = endpoints.findOwnOrigin(node)
    if (knownOrigin !== undefined && endpoints.isConfigured(knownOrigin)) return knownOrigin

    const searches = endpoints.unidentified.map((origin) => identify(origin).then(requireOrigin))
    // A search rejects unless it reveals the node's address. If all of them do, fall back to a discovered address.
    return Promise.any(searches).catch(requireOrigin)
  }

  async function askNode(node: string, options: CallOptions): Promise<QdeviceStatus> {
    const origin = await findOrigin(node)
    const isProven = endpoints.isConfigured(origin) || qdeviceMemory.answeredOrigins.has(origin)
    // An unproven address whose last request failed is probably blocked by a firewall.
    const isBlocked = !isProven && endpoints.isSilent(origin)
    if (isBlocked) {
      if (steadyNow() < (retryAtMs.get(origin) ?? 0)) throw new NodeOutOfReach(node)
      retryAtMs.set(origin, steadyNow() + blockedRetryMs)
    }

    const status = request({ ...options, ...toDirectRequest(origin) })
    if (isProven) return status

    const proof = status.then(() => qdeviceMemory.answeredOrigins.add(origin))
    void bestEffort(proof, 'the address then stays unproven')
    // Don't wait for a blocked address, or every command would be delayed by a timeout. If it does respond, it becomes
    // proven and the next call waits for it normally.
    if (isBlocked) throw new NodeOutOfReach(node)

    // A discovered address that fails on its first try may just be firewalled, so throw `NodeOutOfReach` for it too.
    return status.catch((error: unknown) => {
      throw error instanceof PveError || options.signal?.aborted ? error : new NodeOutOfReach(node)
    })
  }

  return {
    qdeviceMemory,
    /**
     * Returns the QDevice status as seen by `node`, or by any node if omitted. Only `cluster/hosts/voters.ts` calls
     * this.
     * @throws NodeOutOfReach
     */
    qdevice: ({ node, ...options }: CallOptions & { node?: string } = {}): Promise<QdeviceStatus> =>
      node === undefined ? request(options) : askNode(node, options),
  }
}
