/**
 * Connects tests to the simulator through function calls instead of HTTPS, which would take up most of the running time
 * of a long scenario.
 */
import { proxmoxApi } from 'proxmox-api'
import { accessReads } from '../../../src/proxmox/calls/access.ts'
import type { Api, Client } from '../../../src/proxmox/calls/api.ts'
import { cephReads } from '../../../src/proxmox/calls/ceph.ts'
import { clusterReads } from '../../../src/proxmox/calls/cluster.ts'
import { guestReads } from '../../../src/proxmox/calls/guest.ts'
import { haReads } from '../../../src/proxmox/calls/ha.ts'
import { hostReads } from '../../../src/proxmox/calls/host.ts'
import { qdeviceReads } from '../../../src/proxmox/calls/qdevice.ts'
import { storageReads } from '../../../src/proxmox/calls/storage.ts'
import { taskReads } from '../../../src/proxmox/calls/task.ts'
import { PveError } from '../../../src/proxmox/errors/errors.ts'
import { nodeReads } from '../../../src/proxmox/find-nodes.ts'
import { createAffinityReader } from '../../../src/proxmox/ha-affinities.ts'
import { withCheckedClocks } from '../../../src/proxmox/ha-clocks.ts'
import { Endpoints, type Preference } from '../../../src/proxmox/http/endpoints.ts'
import type { Proxmox } from '../../../src/proxmox/port.ts'
import { parseReply } from '../../../src/proxmox/replies/parse.ts'
import { allRoutes } from '../../../src/simulator/api.ts'
import { PveFault } from '../../../src/simulator/base/fault.ts'
import type { Method } from '../../../src/simulator/model/intercept.ts'
import { canReach, nodeByName, type SimCluster, type SimNode } from '../../../src/simulator/model/model.ts'
import { dispatch } from '../../../src/simulator/requests/dispatch.ts'
import { loadSchema } from '../../../src/simulator/schema/load.ts'

const schema = loadSchema('9.2')
const routes = allRoutes()

/** Calls the simulator's API as root, as if the request had arrived at the node `entry`. */
export async function callNode(sim: SimCluster, entry: SimNode, method: Method, path: string, params: object = {}) {
  const target = nodeByName(sim, /^\/nodes\/([^/]+)/.exec(path)?.[1] ?? entry.name)!
  // Fail immediately. The simulator would first wait three seconds, but its clock is stopped.
  if (!canReach(entry, target)) throw new Error('595 No route to host')
  const stringParams = Object.entries(params).map(([name, value]) => [name, String(value)])
  const sent = { params: Object.fromEntries(stringParams), encoding: 'form' } as const
  return dispatch({ sim, schema, routes }, entry, { method, path, credentials: {} }, { userid: 'root@pam' }, sent)
}

/**
 * Builds a read-only Proxmox client that uses the real calls, parsers and endpoint selection, but no HTTPS. Nodes for
 * which `isReachable` returns false are treated as failed endpoints.
 */
export function directClient(sim: SimCluster, isReachable: (node: SimNode) => boolean): Proxmox {
  const names = sim.nodes.map(({ name }) => name)
  const endpoints = new Endpoints(names, () => sim.clock.now() * 1000)
  const nodeByOrigin = new Map(endpoints.origins.map((origin, i) => [origin, sim.nodes[i]!]))
  async function request(url: string, params: object | undefined, preference: Preference | undefined) {
    const path = decodeURIComponent(url.replace('/api2/json', ''))
    for (const endpoint of endpoints.order(preference)) {
      if (!isReachable(nodeByOrigin.get(endpoint)!)) {
        endpoints.recordFailure(endpoint)
        continue
      }
      if (preference?.only === undefined) endpoints.recordAnswer(endpoint)
      else endpoints.recordReachable(endpoint)
      const { data, extra } = await callNode(sim, nodeByOrigin.get(endpoint)!, 'GET', path, params).catch((error) => {
        if (!(error instanceof PveFault)) throw error
        const { status, message } = error
        throw new PveError({ method: 'GET', path }, { endpoint, status, reason: message, text: message, fields: {} })
      })
      return { method: 'GET', path, endpoint, data, ...extra }
    }
    throw new Error('no endpoint answered')
  }
  const client: Client = {
    pace: endpoints.pace,
    api: (o) => proxmoxApi({ doRequest: (_, url, __, params) => request(url, params, o) }) as unknown as Api,
    openSocket: () => Promise.reject(new Error('this client has no sockets')),
    read: (parser, call, select) => call.then((reply) => parseReply(parser, reply, select?.(reply))),
  }
  const cluster = clusterReads(client)
  const reads = [accessReads, cephReads, storageReads, guestReads, hostReads, taskReads].map((make) => make(client))
  // The real client fails with a `PveError` if the node has just died.
  const nodeTime = (node: string) =>
    hostReads(client)
      .nodeTime(node)
      .catch(({ message }: Error) => {
        const reply = { endpoint: node, status: 595, reason: message, text: message, fields: {} }
        throw new PveError({ method: 'GET', path: `/nodes/${node}/time` }, reply)
      })
  const nodes = nodeReads(client, endpoints, cluster.joinInfo)
  return Object.assign(
    cluster,
    nodes,
    withCheckedClocks(haReads(client), { ...nodes, nodeTime }),
    qdeviceReads(client, endpoints),
    { haAffinities: createAffinityReader(haReads(client), () => sim.clock.now() * 1000) },
    ...reads,
  )
}
