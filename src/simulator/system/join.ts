/**
 * Simulates creating a Proxmox cluster, joining a node to it and removing a node.
 *
 * In Proxmox, the new node performs the join. It logs in to a member as root, asks to be added to `corosync.conf` (the
 * list of members and their addresses, or "links"), and replaces its own `/etc/pve` with the cluster's. It then waits
 * for quorum and gets a certificate from the cluster's authority.
 *
 * We also imitate the awkward states in between: the node rejects all logins while it restarts its services, and a join
 * that fails late leaves a member with a vote but no certificate.
 *
 * The messages and timings come from `{cluster,join,delnode}.jsonl.gz` and `trace-join-*.json.gz` in `test/recordings`.
 */
import { isIP } from 'node:net'
import { fail, PveFault } from '../base/fault.ts'
import {
  type CorosyncNode,
  canReach,
  emit,
  isQuorate,
  nodeByName,
  type Rings,
  type SimCluster,
  type SimNode,
} from '../model/model.ts'
import { forgetExpectedVotes } from './paste.ts'
import { makeNodeCertificate } from './pki.ts'
import type { TaskHandle } from './tasks.ts'

/** How long each step of creating or joining a cluster takes. */
const STEP_SECONDS = {
  keys: 1,
  /** Restarting corosync and the cluster file system (pmxcfs). */
  restart: 2,
  login: 1.2,
  request: 0.4,
  stop: 1.5,
  /** Waiting until the other nodes see the new member. */
  quorum: 7,
  certificate: 1.5,
  /** How long `PVE/Daemon.pm` keeps the old API workers after a reload, once the new ones are running. */
  oldWorkers: 5,
}

export const LINK_NUMBERS = [0, 1, 2, 3, 4, 5, 6, 7] as const

/** The values of the request's `link0` to `link7` parameters, keyed by link number. */
export type Links = ReadonlyMap<number, string>

/** Extracts the address from a link, which is written as `10.0.0.1` or as `address=10.0.0.1,priority=5`. */
const parseLinkAddress = (link: string): string => /(?:^|,)(?:address=)?([^,=]+)/.exec(link)?.[1] ?? link

/** Converts links to the `ring0`, `ring1`, … addresses by which `corosync.conf` knows them. */
const toRings = (links: Links): Rings =>
  Object.fromEntries([...links].map(([number, link]) => [`ring${number}`, parseLinkAddress(link)]))

export const listLinkNumbers = (entry: Rings | undefined) =>
  LINK_NUMBERS.filter((number) => entry?.[`ring${number}`] !== undefined)

/** Runs the task for `POST /cluster/config`. Like Proxmox, it doesn't check that a link's address is the node's own. */
export async function createCluster(
  sim: SimCluster,
  node: SimNode,
  task: TaskHandle,
  request: { links: Links; name: string; nodeid: number; votes: number },
) {
  task.log('Corosync Cluster Engine Authentication key generator.')
  task.log('Gathering 2048 bits for key from /dev/urandom.')
  task.log('Writing corosync key to /etc/corosync/authkey.')
  await task.sleep(STEP_SECONDS.keys)

  // Link 0 defaults to the node's address only if no link was given at all.
  const rings = request.links.size > 0 ? toRings(request.links) : { ring0: node.ip }
  const member = { name: node.name, nodeid: request.nodeid, votes: request.votes, ...rings }
  node.config.corosync = { name: request.name, version: 1, nodes: [member] }
  node.nodeid = request.nodeid

  task.log('Writing corosync config to /etc/pve/corosync.conf')
  task.log('Restart corosync and cluster filesystem')
  node.restarting = true
  try {
    await task.sleep(STEP_SECONDS.restart)
  } finally {
    delete node.restarting
  }
  emit(sim, { kind: 'membership', node })
  if (node.slowRestartSeconds) await task.sleep(node.slowRestartSeconds)
}

/** Looks a name up in the node's `/etc/hosts`. Like Proxmox, ignores the addresses of the loopback interface. */
export function resolveName({ hosts }: SimNode, name: string): string | undefined {
  const lines = hosts.split('\n').map((line) => line.replace(/#.*/, '').trim().split(/\s+/))
  return lines.find(
    ([address = '', ...names]) => names.includes(name) && !/^(?:127\.0\.[01]\.1|::1)$/.test(address),
  )?.[0]
}

export const describeFailedLookup = (name: string): string =>
  `hostname lookup '${name}' failed - failed to get address info for: ${name}: Name or service not known`

/** Returns the reasons why a node can't join a cluster, as lines for the task log. */
function findJoinErrors(node: SimNode, links: Links): string[] {
  const isInCluster = node.config.corosync !== undefined
  const errors: string[] = []

  if (isInCluster) {
    errors.push("* authentication key '/etc/corosync/authkey' already exists")
    errors.push("* cluster config '/etc/pve/corosync.conf' already exists")
  }
  if (node.config.guests.size > 0) errors.push('* this host already contains virtual guests')
  if (isInCluster) errors.push('* corosync is already running, is this node already in a cluster?!')

  // The lease of an interface that uses DHCP is the node's main address, which the interface doesn't list.
  const localAddresses = node.interfaces.flatMap(({ address, address6, method }) =>
    method === 'dhcp' ? [node.ip, address6] : [address, address6],
  )
  const checked = [...links].map(([number, link]) => ({ what: `link${number}`, typed: parseLinkAddress(link) }))
  checked.unshift({ what: 'local node address', typed: resolveName(node, node.name) ?? node.ip })
  for (const { what, typed } of checked) {
    const address = isIP(typed) ? typed : resolveName(node, typed)
    if (address === undefined) errors.push(`* ${what}: cannot use '${typed}': ${describeFailedLookup(typed)}\n`)
    else if (!localAddresses.includes(address))
      errors.push(`* ${what}: cannot use IP '${address}', not found on local node!\n`)
  }
  return errors
}

interface JoinRequest {
  links: Links
  hostname: string
  fingerprint: string
  password: string
  nodeid: number | undefined
  votes: number
}

/** Runs the task for `POST /cluster/config/join` on the joining node. */
export async function joinCluster(sim: SimCluster, node: SimNode, task: TaskHandle, request: JoinRequest) {
  // Check the new node's own preconditions before contacting the cluster.
  const errors = findJoinErrors(node, request.links)
  if (errors.length > 0) {
    task.log('detected the following error(s):')
    task.log(errors.join('\n'))
    throw fail('Check if node may join a cluster failed!')
  }

  const member = await login(sim, node, task, request)
  task.log('check cluster join API version')
  if (request.links.size === 0) {
    task.log(`No cluster network links passed explicitly, fallback to local node IP '${node.ip}'`)
  }

  // Ask the member to add this node to `corosync.conf`.
  task.log('Request addition of this node')
  await task.sleep(STEP_SECONDS.request)
  try {
    addMember(sim, member, {
      name: node.name,
      nodeid: request.nodeid,
      votes: request.votes,
      links: request.links,
      fallbackIp: node.ip,
    })
  } catch (error) {
    if (!(error instanceof PveFault)) throw error
    task.log(`An error occurred on the cluster node: ${error.message.trim()}`)
    throw fail('Cluster join aborted!')
  }

  task.log('Join request OK, finishing setup locally')
  task.log('stopping pve-cluster service')
  await task.sleep(STEP_SECONDS.stop)
  await replaceConfig(sim, node, member, task)
}

/** Logs in as root to the member that the request specifies, and returns that member. */
async function login(sim: SimCluster, node: SimNode, task: TaskHandle, request: JoinRequest): Promise<SimNode> {
  task.log(`Establishing API connection with host '${request.hostname}'`)
  await task.sleep(STEP_SECONDS.login)

  const member = sim.nodes.find((other) => other.ip === request.hostname || other.name === request.hostname)
  if (!member || !canReach(node, member)) {
    await task.sleep(3)
    throw fail(`500 Can't connect to ${request.hostname}:8006 (No route to host)`)
  }

  const { fingerprint } = member.certificate
  if (fingerprint !== request.fingerprint.toUpperCase()) throw fail(`fingerprint '${fingerprint}' not verified, abort!`)
  if (member.shadow.get('root@pam') !== request.password) throw fail('401 authentication failure')
  if (member.config.access.users.get('root@pam')?.tfa) {
    throw fail('TFA-enabled login currently works only with a TTY.')
  }

  task.log('Login succeeded.')
  return member
}

interface NewMember {
  name: string
  nodeid: number | undefined
  votes: number
  links: Links
  /** The `new_node_ip` parameter, which is used if no links are given. */
  fallbackIp: string | undefined
}

/**
 * Returns the new node's link addresses. Throws unless it has exactly the same link numbers as the cluster, with
 * addresses that no other node uses. If it specifies no links and the cluster has only one, `fallbackIp` is used.
 */
function chooseRings(nodes: readonly CorosyncNode[], node: Pick<NewMember, 'name' | 'links' | 'fallbackIp'>): Rings {
  const addresses = [...node.links.values()].map(parseLinkAddress)
  for (const other of nodes.filter(({ name }) => name !== node.name)) {
    for (const number of listLinkNumbers(other)) {
      const address = other[`ring${number}`]!
      if (!addresses.includes(address)) continue
      throw fail(`corosync: address '${address}' already used on link ring${number}_addr by node '${other.name}'`)
    }
  }

  const clusterLinks = listLinkNumbers(nodes[0])
  if (node.links.size === 0) {
    if (!node.fallbackIp) throw fail('no links and no fallback ip (new_node_ip) given, cannot join cluster')
    if (clusterLinks.length === 1) return { [`ring${clusterLinks[0]}`]: node.fallbackIp }
    throw fail(
      'no links given but multiple links found on other nodes, fallback only supported on single-link clusters',
    )
  }

  for (const number of LINK_NUMBERS) {
    if (clusterLinks.includes(number) === node.links.has(number)) continue
    const problem = node.links.has(number)
      ? "specified for new node doesn't exist in cluster config"
      : "exists in cluster config but wasn't specified for new node"
    throw fail(`corosync: link ${number} ${problem}`)
  }
  return toRings(node.links)
}

/** Adds a new node to the `corosync.conf` of `member`'s cluster, as `POST /cluster/config/nodes/{node}` does. */
export function addMember(sim: SimCluster, member: SimNode, { links, fallbackIp, ...entry }: NewMember) {
  const { corosync } = member.config
  if (!corosync) throw fail('unable to add node: no cluster configured on this host')
  if (!isQuorate(sim, member)) throw fail('cluster not ready - no quorum?')

  const linkSets = new Set(corosync.nodes.map((other) => listLinkNumbers(other).join()))
  if (linkSets.size > 1) throw fail('invalid corosync.conf')

  const rings = chooseRings(corosync.nodes, { name: entry.name, links, fallbackIp })
  if (corosync.nodes.some(({ name }) => name === entry.name)) {
    throw fail(`can't add existing node '${entry.name}'`)
  }
  const nodeWithSameId = corosync.nodes.find(({ nodeid }) => nodeid === entry.nodeid)
  if (nodeWithSameId) {
    throw fail(`can't add node '${entry.name}', nodeid ${entry.nodeid} is taken by '${nodeWithSameId.name}'`)
  }

  corosync.nodes.push({ ...entry, ...rings, nodeid: entry.nodeid ?? lowestFreeNodeId(corosync.nodes) })
  corosync.version += 1
  // A new `corosync.conf` cancels any override that was set with `pvecm expected`.
  forgetExpectedVotes(sim, member)
}

function lowestFreeNodeId(nodes: readonly CorosyncNode[]): number {
  const usedIds = new Set(nodes.map(({ nodeid }) => nodeid))
  let nodeid = 1
  while (usedIds.has(nodeid)) nodeid += 1
  return nodeid
}

/**
 * Finishes a join on the new node: switches it to the cluster's `/etc/pve`, waits for quorum, and issues its new
 * certificate. The node's own users, tokens and storages are lost.
 */
async function replaceConfig(sim: SimCluster, node: SimNode, member: SimNode, task: TaskHandle) {
  task.log(`backup old database to '/var/lib/pve-cluster/backup/config-${Math.floor(sim.clock.now())}.sql.gz'`)
  node.nodeid = member.config.corosync!.nodes.find(({ name }) => name === node.name)!.nodeid
  // Restart with the cluster's configuration. Until it has quorum, the node sees no other node and rejects all logins.
  node.member = false
  node.isolated = true
  node.restarting = true
  node.config = member.config
  node.unreportedSince = sim.clock.now()

  try {
    await task.sleep(STEP_SECONDS.quorum)
    while (!wouldBeQuorate(sim, member, node)) await task.sleep(1)
  } finally {
    delete node.restarting
  }

  node.member = true
  node.isolated = false
  // Proxmox creates the certificate only after the node has its vote (`finish_join` in `PVE/Cluster/Setup.pm`).
  node.lacksCertificate = true
  emit(sim, { kind: 'membership', node })

  task.log('waiting for quorum...OK')
  task.log('(re)generate node files')
  task.log('generate new node certificate')
  if (node.failsJoin) {
    delete node.failsJoin
    // This message isn't from a recording, but one recording does show the certificate missing afterwards.
    throw fail(`unable to generate pve ssl certificate for node '${node.name}'`)
  }

  task.log('merge authorized SSH keys')
  await task.sleep(STEP_SECONDS.certificate)
  await renewCertificate(node)
  task.log('generated new node certificate, restart pveproxy and pvedaemon services')
  task.log(`successfully added node '${node.name}' to cluster.`)
  emit(sim, { kind: 'certificate', node })
  if (node.oldProxyWorkers) node.oldProxyWorkers.until = sim.clock.now() + STEP_SECONDS.oldWorkers
  interruptApi(sim, node)
}

/**
 * Makes the node's API unreachable while its web server (pveproxy) restarts. Does nothing unless the node has
 * `slowRestartSeconds`.
 */
export function interruptApi(sim: SimCluster, node: SimNode): void {
  if (!node.slowRestartSeconds) return

  node.isProxyStopped = true
  emit(sim, { kind: 'proxy', node })
  sim.clock.after(node.slowRestartSeconds, () => {
    delete node.isProxyStopped
    emit(sim, { kind: 'proxy', node })
  })
}

/** Issues a new certificate for the node, like `pvecm updatecerts`, which also runs before each start of pveproxy. */
export async function renewCertificate(node: SimNode) {
  node.certificate = await makeNodeCertificate(node.config.authority, node, Date.now())
  delete node.lacksCertificate
}

/** Returns whether the cluster would have quorum if the joining node's vote were counted. */
function wouldBeQuorate(sim: SimCluster, member: SimNode, joiningNode: SimNode): boolean {
  if (!canReach(joiningNode, member)) return false

  const { nodes } = member.config.corosync!
  const presentNodes = nodes.filter(({ name }) => name === joiningNode.name || nodeByName(sim, name)?.member)
  return countVotes(presentNodes) >= Math.floor(countVotes(nodes) / 2) + 1
}

const countVotes = (nodes: readonly CorosyncNode[]) => nodes.reduce((sum, { votes }) => sum + votes, 0)

/** Handles `DELETE /cluster/config/nodes/{node}`. The removed node keeps a copy of `/etc/pve`, but has no quorum. */
export function removeMember(sim: SimCluster, member: SimNode, name: string) {
  const { corosync } = member.config
  if (!corosync?.nodes.some((entry) => entry.name === name)) {
    throw fail(`Node/IP: ${name} is not a known host of the cluster.`)
  }
  if (name === member.name) throw fail('Cannot delete myself from cluster!')
  if (!isQuorate(sim, member)) throw fail('cluster not ready - no quorum?')

  const removed = nodeByName(sim, name)
  // Leave a reinstalled host alone. It is standalone, and shares only its name with the old member.
  if (removed?.config.corosync) {
    removed.config = structuredClone(removed.frozen ?? removed.config)
    delete removed.frozen
    removed.member = false
    removed.isolated = true
  }

  corosync.nodes = corosync.nodes.filter((entry) => entry.name !== name)
  corosync.version += 1
  forgetExpectedVotes(sim, member)
  if (removed) emit(sim, { kind: 'membership', node: removed })
}
