/**
 * Simulates Proxmox's `/cluster/config` endpoints, which read `corosync.conf`, create a cluster, and add or remove
 * nodes. This file parses the parameters and formats the responses. The changes themselves are made in
 * `system/join.ts`.
 *
 * Each node has up to eight network addresses, which are called `linkN` in requests and `ringN_addr` in responses.
 * Values from `corosync.conf` are returned as strings (`nodeid: '1'`), whereas `/cluster/status` returns numbers.
 */
import { fail, PveFault } from '../base/fault.ts'
import { sha1Hex } from '../base/random.ts'
import {
  type Corosync,
  type CorosyncNode,
  clusterNodes,
  isPve9,
  nodeByName,
  type SimCluster,
  type SimNode,
  seesOnline,
} from '../model/model.ts'
import { describeQdevice, getConfigVersion } from '../model/qdevice.ts'
import type { Context, Routes } from '../requests/router.ts'
import {
  addMember,
  createCluster,
  describeFailedLookup,
  joinCluster,
  LINK_NUMBERS,
  type Links,
  listLinkNumbers,
  removeMember,
  resolveName,
} from '../system/join.ts'

export const routes: Routes = {
  'GET /cluster/config/apiversion': () => '1',
  'GET /cluster/config/qdevice': getQdeviceStatus,
  'GET /cluster/config/nodes': listNodes,
  'GET /cluster/config/totem': ({ config, sim }) => (config.corosync ? showTotem(sim, config.corosync) : null),
  'GET /cluster/config/join': joinInformation,
  'POST /cluster/config': startCreateTask,
  'POST /cluster/config/join': startJoinTask,
  'POST /cluster/config/nodes/{node}': addNode,
  'DELETE /cluster/config/nodes/{node}': (ctx) => removeMember(ctx.sim, ctx.node, ctx.str('node')),
}

function listNodes(ctx: Context) {
  const entries = ctx.config.corosync?.nodes ?? []
  // Shuffle the list, because Proxmox returns it in no fixed order.
  return ctx.sim.random.shuffle(entries).map((entry) => ({ node: entry.name, ...showNode(entry) }))
}

const showNode = (entry: CorosyncNode) => ({
  name: entry.name,
  nodeid: String(entry.nodeid),
  quorum_votes: String(entry.votes),
  ...Object.fromEntries(listLinkNumbers(entry).map((number) => [`ring${number}_addr`, entry[`ring${number}`]])),
})

function readLinks(ctx: Context): Links {
  const linkNumbers = LINK_NUMBERS.filter((number) => ctx.optStr(`link${number}`))
  return new Map(linkNumbers.map((number) => [number, ctx.str(`link${number}`)]))
}

function startCreateTask(ctx: Context) {
  if (ctx.config.corosync) throw fail("cluster config '/etc/pve/corosync.conf' already exists")
  const name = ctx.str('clustername')
  const request = { links: readLinks(ctx), name, nodeid: ctx.optNum('nodeid') ?? 1, votes: ctx.optNum('votes') ?? 1 }
  return ctx.task('clustercreate', name, (task) => createCluster(ctx.sim, ctx.node, task, request))
}

function startJoinTask(ctx: Context) {
  const request = {
    links: readLinks(ctx),
    hostname: ctx.str('hostname'),
    fingerprint: ctx.str('fingerprint'),
    password: ctx.str('password'),
    nodeid: ctx.optNum('nodeid'),
    votes: ctx.optNum('votes') ?? 1,
  }
  return ctx.task('clusterjoin', '', (task) => joinCluster(ctx.sim, ctx.node, task, request))
}

/**
 * Handles the request that a joining node sends to an existing member. The key and configuration in the response aren't
 * simulated and are left empty.
 */
function addNode(ctx: Context) {
  const ids = { name: ctx.str('node'), nodeid: ctx.optNum('nodeid'), votes: ctx.optNum('votes') ?? 1 }
  addMember(ctx.sim, ctx.node, { ...ids, links: readLinks(ctx), fallbackIp: ctx.optStr('new_node_ip') })
  return { corosync_authkey: '', corosync_conf: '', warnings: [] }
}

/** Formats the `totem` section of `corosync.conf`, which holds the cluster-wide protocol settings. */
const showTotem = (sim: SimCluster, corosync: Corosync) => ({
  version: '2',
  secauth: 'on',
  cluster_name: corosync.name,
  config_version: String(getConfigVersion(corosync)),
  ip_version: 'ipv4-6',
  link_mode: 'passive',
  token_coefficient: isPve9(sim) ? '125' : undefined,
  interface: Object.fromEntries(
    listLinkNumbers(corosync.nodes[0]).map((number) => [number, { linknumber: String(number) }]),
  ),
})

/** Returns what a new node needs in order to join, including each member's address and certificate fingerprint. */
function joinInformation(ctx: Context) {
  const { corosync } = ctx.config
  if (!corosync) throw new PveFault(424, 'node is not in a cluster, no join info available!')
  const preferred = ctx.optStr('node') ?? ctx.node.name
  if (!corosync.nodes.some((entry) => entry.name === preferred)) throw fail(`unknown node '${preferred}'`)

  const incomplete = corosync.nodes.find(({ name }) => nodeByName(ctx.sim, name)?.lacksCertificate)
  if (incomplete) throw fail(`'/etc/pve/nodes/${incomplete.name}/pve-ssl.pem' does not exist!`)

  // A node knows the address of each member that it has seen since it booted, and looks up the others by name.
  for (const other of clusterNodes(ctx.sim, ctx.node)) {
    const isSeen = seesOnline(ctx.node, other) || (other.lastReportAt ?? 0) >= ctx.node.bootedAt
    if (!isSeen && resolveName(ctx.node, other.name) === undefined) throw fail(describeFailedLookup(other.name))
  }

  // For a reinstalled host, the cluster still has the old certificate, so don't use the node's current values.
  const findMember = ({ name, lostFingerprint }: CorosyncNode): SimNode | undefined =>
    lostFingerprint === undefined ? nodeByName(ctx.sim, name) : undefined

  return {
    config_digest: sha1Hex(JSON.stringify(corosync)),
    preferred_node: preferred,
    totem: showTotem(ctx.sim, corosync),
    nodelist: ctx.sim.random.shuffle(corosync.nodes).map((entry) => ({
      ...showNode(entry),
      pve_addr: findMember(entry)?.ip ?? entry.ring0,
      pve_fp: findMember(entry)?.certificate.fingerprint ?? entry.lostFingerprint ?? '',
    })),
  }
}

/**
 * Returns the status of the QDevice (an external vote). Proxmox reads it from the socket of the node's
 * `corosync-qdevice` service, so a stopped service gives the same empty response as having no QDevice.
 */
function getQdeviceStatus({ config: { corosync }, node, sim }: Context): Record<string, string> {
  if (!corosync?.qdevice || node.qdeviceFault === 'ended') return {}

  const seenNodes = clusterNodes(sim, node).filter((other) => seesOnline(node, other))
  return describeQdevice(corosync, node, seenNodes.length, sim.clock.now())
}
