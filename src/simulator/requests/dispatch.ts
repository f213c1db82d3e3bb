/**
 * Processes a call to the simulated API in the same order as Proxmox: authentication, path lookup, permissions,
 * forwarding to another node, parameter validation, and finally the endpoint's handler. The order determines which
 * error a client sees. For example, a forbidden call with an invalid parameter gets a 403, not a 400.
 *
 * Any node accepts any call, and its web server (pveproxy) forwards a call such as `/nodes/pve2/…` to that node.
 * `entry` is the node that received the call, and `node` is the one that executes it. Failed forwarding uses Proxmox's
 * own status codes: 595 if the node is unreachable, and 596 if its certificate isn't trusted.
 *
 * The order and the messages come from `err.jsonl.gz`, `limited.jsonl.gz` and `failover.jsonl.gz` in `test/recordings`.
 */

import { badParams, forbidden, PveFault } from '../base/fault.ts'
import type { Reply } from '../base/reply.ts'
import type { Cause } from '../model/harm.ts'
import type { Method } from '../model/intercept.ts'
import type { SimCluster, SimNode } from '../model/model.ts'
import { canReach, clusterNodes, getVisibleConfig, lacksProxy, nodeByName } from '../model/model.ts'
import type { EndpointFacts, PveSchema } from '../schema/facts.ts'
import { loadSchema } from '../schema/load.ts'
import { findEndpoint, mergeParams, verifyParams } from '../schema/verify.ts'
import { taskOwner } from '../system/tasks.ts'
import { inHashOrder } from './hash-order.ts'
import { runAndReportIgnored } from './ignored-params.ts'
import { authenticate, type Credentials, tokenFrom } from './login.ts'
import { type Auth, authoriseEndpoint } from './permissions.ts'
import { makeContext, type Params, type Routes } from './router.ts'
import { areWorkersHeld, delaySlowRead, waitForLvm } from './slow-reads.ts'
import { type RequestParams, toReply } from './wire.ts'

export interface Api {
  sim: SimCluster
  schema: PveSchema
  routes: Routes
}

export interface Call {
  method: Method
  path: string
  credentials: Credentials
  /** The `User-Agent` header. */
  client?: string | undefined
}

const CALLS_WITHOUT_LOGIN = new Set([
  'POST /access/ticket',
  'GET /access/ticket',
  'GET /access/domains',
  'POST /access/openid/auth-url',
])

/** Maps paths of Proxmox VE 7.2 to their later names, under which the handlers are registered. */
const RENAMED_PATHS: Record<string, string> = {
  '/nodes/{node}/ceph/config': '/nodes/{node}/ceph/cfg/raw',
  '/nodes/{node}/ceph/pools': '/nodes/{node}/ceph/pool',
  '/nodes/{node}/ceph/pools/{name}': '/nodes/{node}/ceph/pool/{name}',
}

/**
 * Authenticates the caller. Returns `undefined` for calls that need no login. Like Proxmox, it waits three seconds
 * before it throws a 401.
 */
export async function identify({ sim }: Api, entry: SimNode, call: Call): Promise<Auth | undefined> {
  if (CALLS_WITHOUT_LOGIN.has(`${call.method} ${call.path}`)) return undefined
  try {
    return authenticate({ sim, node: entry }, call.method, call.credentials)
  } catch (error) {
    await sim.clock.pause(3)
    throw error
  }
}

/**
 * Executes a call for the caller that `identify` returned. Throws a `PveFault` with Proxmox's status and message if the
 * call is rejected.
 */
export async function dispatch(
  api: Api,
  entry: SimNode,
  call: Call,
  auth: Auth | undefined,
  request: RequestParams,
): Promise<Reply> {
  const { sim } = api
  const schema = entry.olderRelease ? loadSchema(entry.olderRelease.version) : api.schema
  const endpoint = findEndpoint(schema, call.method, call.path)
  const handler = endpoint && api.routes[`${call.method} ${RENAMED_PATHS[endpoint.template] ?? endpoint.template}`]
  if (!endpoint || !handler) {
    throw new PveFault(501, `Method '${call.method} ${call.path || '/'}' not implemented`)
  }

  const { facts: endpointSchema } = endpoint
  const merged = mergeParams(endpoint.pathParams, request.params)
  if (!merged.ok) throw badParams(merged.errors)

  checkToken(endpointSchema, call)
  checkRights(entry, auth, sim.clock.now(), endpointSchema, merged.given)

  const node = await findTargetNode(sim, entry, endpointSchema, merged.given)
  const verified = verifyParams(endpointSchema, merged.given, request.encoding)
  if (!verified.ok) throw badParams(verified.errors)

  const anonymous = { userid: '' }
  const cause = describeCause(call, auth, verified.params)
  const context = makeContext({ sim, node, entry, cause, params: verified.params, auth: auth ?? anonymous })
  if (request.upload) context.upload = request.upload
  // Simulate slow responses. A `protected` endpoint needs an API worker, and those may all be stuck in LVM commands.
  if (endpointSchema.protected && areWorkersHeld(context)) await waitForLvm(context)
  if (call.method === 'GET') await delaySlowRead(context, endpoint.template)

  const reportIgnored = (name: string) => {
    // Skip path parameters such as `node`. We have used them to route the call, so the handler needn't read them.
    if (!(name in endpoint.pathParams)) sim.onIgnoredParam?.(`${call.method} ${endpoint.template}`, name)
  }
  const answer = sim.onIgnoredParam ? runAndReportIgnored(handler, context, reportIgnored) : handler(context)
  const reply = toReply(await answer)
  // Shuffle whatever Proxmox returns in no particular order.
  return call.method === 'GET' ? inHashOrder(endpoint.template, reply, sim.hashOrder ?? sim.random) : reply
}

function describeCause({ method, path, client }: Call, auth: Auth | undefined, { vmid, newid }: Params): Cause {
  const user = auth && taskOwner({ user: auth.userid, tokenid: auth.tokenid })
  return { call: `${method} ${path}`, user, client, vmids: [vmid, newid].map(Number).filter(Number.isInteger) }
}

/** Throws a 403 if the caller uses an API token for an endpoint that requires a login ticket. */
function checkToken(facts: EndpointFacts, { path, credentials }: Call) {
  if (facts.allowToken || tokenFrom(credentials.authorization) === undefined) return
  throw forbidden(`URI '${path}' not available with API token, need proper ticket.\n`)
}

/** Throws a 403 unless the endpoint permits the caller. `auth` is `undefined` for a call that needs no login. */
function checkRights(
  entry: SimNode,
  auth: Auth | undefined,
  now: number,
  facts: EndpointFacts,
  given: Record<string, unknown>,
) {
  if (auth) return authoriseEndpoint(getVisibleConfig(entry), auth, now, facts.permissions, given)
  if (facts.permissions?.user !== 'world') throw forbidden('user != null')
}

/** Returns the node that executes the call. Throws the same error as pveproxy if forwarding to it fails. */
async function findTargetNode(
  sim: SimCluster,
  entry: SimNode,
  facts: EndpointFacts,
  given: Record<string, unknown>,
): Promise<SimNode> {
  const name = facts.proxyTo === undefined ? undefined : String(given[facts.proxyTo] ?? '')
  if (name === undefined || name === 'localhost' || name === entry.name) return entry

  // A node without corosync has no list of members, but can still forward a request to them. It resolves the node's
  // name, and trusts the cluster's certificates.
  const peers = entry.lacksCorosync
    ? sim.nodes.filter(({ config }) => config === entry.config)
    : clusterNodes(sim, entry)
  const node = peers.find((member) => member.name === name)
  if (!node) throw await notAMemberFault(sim, entry, name)
  if (!canReach(entry, node) || lacksProxy(node)) throw await unreachableFault(sim, entry, node)
  if (node.lacksCertificate || reachesOldWorker(sim, node)) throw untrustedFault()
  return node
}

/**
 * Returns true for every second call while a node that has just joined still has its old, untrusted pveproxy workers.
 */
function reachesOldWorker({ clock }: SimCluster, { oldProxyWorkers }: SimNode): boolean {
  if (oldProxyWorkers?.until === undefined || clock.now() >= oldProxyWorkers.until) return false
  oldProxyWorkers.calls += 1
  return oldProxyWorkers.calls % 2 === 0
}

/**
 * Returns the error for a node name that isn't a cluster member. If `/etc/hosts` lists the name, the call reaches that
 * host, but fails because its certificate isn't trusted.
 */
async function notAMemberFault(sim: SimCluster, entry: SimNode, name: string): Promise<PveFault> {
  if (!isNodeName(name)) return badParams({ node: 'invalid format - value does not look like a valid node name\n' })

  const host = nodeByName(sim, name.toLowerCase())
  if (!host || !entry.hosts.includes(` ${host.name}\n`)) {
    const reason = `failed to get address info for: ${name}: Name or service not known`
    return new PveFault(500, `hostname lookup '${name}' failed - ${reason}`)
  }

  if (!canReach(entry, host)) return unreachableFault(sim, entry, host)
  return untrustedFault()
}

const untrustedFault = () => new PveFault(596, 'error:0A000086:SSL routines::certificate verify failed', { bare: true })

const isNodeName = (name: string) => /^[a-zA-Z0-9]([a-zA-Z0-9-]*[a-zA-Z0-9])?$/.test(name)

/**
 * Returns the 595 error. It takes three seconds unless the node refuses the connection or is known to have shut down.
 */
async function unreachableFault(sim: SimCluster, entry: SimNode, node: SimNode): Promise<PveFault> {
  const isConnected = entry.network === 'up' && node.network === 'up'
  if (isConnected && lacksProxy(node)) return new PveFault(595, 'Connection refused', { bare: true })

  const isKnownToBeOff = isConnected && node.offBy === 'shutdown'
  if (!isKnownToBeOff) await sim.clock.pause(3)
  return new PveFault(595, 'No route to host', { bare: true })
}
