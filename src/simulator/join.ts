/**
 * Creates a cluster, joins nodes to it and removes them. Texts and times: test/recordings/{cluster,join,delnode}.jsonl.gz
 * and trace-join-*.json.gz.
 */
import { fail, PveFault } from './fault.ts'
import {
  type CorosyncNode,
  emit,
  isQuorate,
  nodeByName,
  type Rings,
  reaches,
  type SimCluster,
  type SimNode,
} from './model.ts'
import { forgetExpectedVotes } from './paste.ts'
import { makeNodeCertificate } from './pki.ts'
import type { TaskHandle } from './tasks.ts'

/** Seconds. */
const TIMES = {
  keys: 1,
  /** Of pmxcfs and corosync. */
  restart: 2,
  login: 1.2,
  request: 0.4,
  stop: 1.5,
  /** Until the other nodes see the new member. */
  quorum: 7,
  certificate: 1.5,
}

export const LINK_NUMBERS = [0, 1, 2, 3, 4, 5, 6, 7] as const

/** The parameters `link0` to `link7` that were given, by their number. */
export type Links = ReadonlyMap<number, string>

/** `10.0.0.1` or `address=10.0.0.1,priority=5`. */
const addressOf = (link: string): string => /(?:^|,)(?:address=)?([^,=]+)/.exec(link)?.[1] ?? link

const ringsOf = (links: Links): Rings =>
  Object.fromEntries([...links].map(([number, link]) => [`ring${number}`, addressOf(link)]))

export const linkNumbersOf = (entry: Rings | undefined) =>
  LINK_NUMBERS.filter((number) => entry?.[`ring${number}`] !== undefined)

/** The task of `POST /cluster/config`. Proxmox does not check that the address of the link is the node's own. */
export async function createCluster(
  sim: SimCluster,
  node: SimNode,
  task: TaskHandle,
  o: { links: Links; name: string; nodeid: number; votes: number },
) {
  task.log('Corosync Cluster Engine Authentication key generator.')
  task.log('Gathering 2048 bits for key from /dev/urandom.')
  task.log('Writing corosync key to /etc/corosync/authkey.')
  await task.sleep(TIMES.keys)
  // Link 0 has a default only if no link is given at all.
  const rings = o.links.size > 0 ? ringsOf(o.links) : { ring0: node.ip }
  const member = { name: node.name, nodeid: o.nodeid, votes: o.votes, ...rings }
  node.config.corosync = { name: o.name, version: 1, nodes: [member] }
  node.nodeid = o.nodeid
  task.log('Writing corosync config to /etc/pve/corosync.conf')
  task.log('Restart corosync and cluster filesystem')
  node.restarting = true
  try {
    await task.sleep(TIMES.restart)
  } finally {
    delete node.restarting
  }
  emit(sim, { kind: 'membership', node })
}

/** The reasons why a node cannot join a cluster, as lines of the task log. */
function joinErrors(node: SimNode, links: Links): string[] {
  const own = node.interfaces.map(({ address }) => String(address ?? ''))
  const notOwn = [...links].filter(([, link]) => !own.includes(addressOf(link)))
  return [
    ...(node.config.corosync
      ? [
          "* authentication key '/etc/corosync/authkey' already exists",
          "* cluster config '/etc/pve/corosync.conf' already exists",
        ]
      : []),
    ...(node.config.guests.size > 0 ? ['* this host already contains virtual guests'] : []),
    ...(node.config.corosync ? ['* corosync is already running, is this node already in a cluster?!'] : []),
    ...notOwn.map(
      ([number, link]) => `* link${number}: cannot use IP '${addressOf(link)}', not found on local node!\n`,
    ),
  ]
}

interface JoinRequest {
  links: Links
  hostname: string
  fingerprint: string
  password: string
  nodeid: number | undefined
  votes: number
}

/** The task of `POST /cluster/config/join` on the joining node. */
export async function joinCluster(sim: SimCluster, node: SimNode, task: TaskHandle, o: JoinRequest) {
  const found = joinErrors(node, o.links)
  if (found.length > 0) {
    task.log('detected the following error(s):')
    task.log(found.join('\n'))
    throw fail('Check if node may join a cluster failed!')
  }
  const member = await login(sim, node, task, o)
  task.log('check cluster join API version')
  if (o.links.size === 0) {
    task.log(`No cluster network links passed explicitly, fallback to local node IP '${node.ip}'`)
  }
  task.log('Request addition of this node')
  await task.sleep(TIMES.request)
  try {
    addMember(sim, member, { name: node.name, nodeid: o.nodeid, votes: o.votes, links: o.links, fallbackIp: node.ip })
  } catch (error) {
    if (!(error instanceof PveFault)) throw error
    task.log(`An error occurred on the cluster node: ${error.message.trim()}`)
    throw fail('Cluster join aborted!')
  }
  task.log('Join request OK, finishing setup locally')
  task.log('stopping pve-cluster service')
  await task.sleep(TIMES.stop)
  await replaceConfig(sim, node, member, task)
}

async function login(sim: SimCluster, node: SimNode, task: TaskHandle, o: JoinRequest): Promise<SimNode> {
  task.log(`Establishing API connection with host '${o.hostname}'`)
  await task.sleep(TIMES.login)
  const member = sim.nodes.find((other) => other.ip === o.hostname || other.name === o.hostname)
  if (!member || !reaches(node, member)) {
    await task.sleep(3)
    throw fail(`500 Can't connect to ${o.hostname}:8006 (No route to host)`)
  }
  const { fingerprint } = member.certificate
  if (fingerprint !== o.fingerprint.toUpperCase()) throw fail(`fingerprint '${fingerprint}' not verified, abort!`)
  if (member.shadow.get('root@pam') !== o.password) throw fail('401 authentication failure')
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
  /** `new_node_ip`. */
  fallbackIp: string | undefined
}

/** A new node must have exactly the links of the cluster. Without any, its own address serves for a single link. */
function chooseRings(nodes: readonly CorosyncNode[], node: Pick<NewMember, 'name' | 'links' | 'fallbackIp'>): Rings {
  const addresses = [...node.links.values()].map(addressOf)
  for (const other of nodes.filter(({ name }) => name !== node.name)) {
    for (const number of linkNumbersOf(other)) {
      const address = other[`ring${number}`]!
      if (!addresses.includes(address)) continue
      throw fail(`corosync: address '${address}' already used on link ring${number}_addr by node '${other.name}'`)
    }
  }

  const numbers = linkNumbersOf(nodes[0])
  if (node.links.size === 0) {
    if (!node.fallbackIp) throw fail('no links and no fallback ip (new_node_ip) given, cannot join cluster')
    if (numbers.length === 1) return { [`ring${numbers[0]}`]: node.fallbackIp }
    throw fail(
      'no links given but multiple links found on other nodes, fallback only supported on single-link clusters',
    )
  }

  for (const number of LINK_NUMBERS) {
    if (numbers.includes(number) === node.links.has(number)) continue
    const problem = node.links.has(number)
      ? "specified for new node doesn't exist in cluster config"
      : "exists in cluster config but wasn't specified for new node"
    throw fail(`corosync: link ${number} ${problem}`)
  }
  return ringsOf(node.links)
}

/** Writes the new member into the cluster's corosync.conf, as `POST /cluster/config/nodes/{node}` does. */
export function addMember(sim: SimCluster, member: SimNode, { links, fallbackIp, ...entry }: NewMember) {
  const { corosync } = member.config
  if (!corosync) throw fail('unable to add node: no cluster configured on this host')
  if (!isQuorate(sim, member)) throw fail('cluster not ready - no quorum?')
  const rings = chooseRings(corosync.nodes, { name: entry.name, links, fallbackIp })
  if (corosync.nodes.some(({ name }) => name === entry.name)) {
    throw fail(`can't add existing node '${entry.name}'`)
  }
  const used = corosync.nodes.find(({ nodeid }) => nodeid === entry.nodeid)
  if (used) throw fail(`can't add node '${entry.name}', nodeid ${entry.nodeid} is taken by '${used.name}'`)
  const ids = corosync.nodes.map(({ nodeid }) => nodeid)
  let nodeid = 1
  while (ids.includes(nodeid)) nodeid += 1
  corosync.nodes.push({ ...entry, ...rings, nodeid: entry.nodeid ?? nodeid })
  corosync.version += 1
  forgetExpectedVotes(sim, member)
}

/** The joining node gets the cluster's /etc/pve and a certificate of the cluster. Its own users, tokens and storages are gone. */
async function replaceConfig(sim: SimCluster, node: SimNode, member: SimNode, task: TaskHandle) {
  task.log(`backup old database to '/var/lib/pve-cluster/backup/config-${Math.floor(sim.clock.now())}.sql.gz'`)
  node.nodeid = member.config.corosync!.nodes.find(({ name }) => name === node.name)!.nodeid
  node.member = false
  node.isolated = true
  node.restarting = true
  node.config = member.config
  node.unreportedSince = sim.clock.now()
  try {
    await task.sleep(TIMES.quorum)
    while (!wouldBeQuorate(sim, member, node)) await task.sleep(1)
  } finally {
    delete node.restarting
  }
  node.member = true
  node.isolated = false
  // Proxmox makes the certificate only once the node has its vote (`finish_join` in PVE/Cluster/Setup.pm).
  node.lacksCertificate = true
  emit(sim, { kind: 'membership', node })
  task.log('waiting for quorum...OK')
  task.log('(re)generate node files')
  task.log('generate new node certificate')
  if (node.failsJoin) {
    delete node.failsJoin
    // This text is not recorded. That the certificate is missing afterwards is.
    throw fail(`unable to generate pve ssl certificate for node '${node.name}'`)
  }
  task.log('merge authorized SSH keys')
  await task.sleep(TIMES.certificate)
  await renewCertificate(node)
  task.log('generated new node certificate, restart pveproxy and pvedaemon services')
  task.log(`successfully added node '${node.name}' to cluster.`)
  emit(sim, { kind: 'certificate', node })
}

/** `pvecm updatecerts`, which also runs before each start of pveproxy. */
export async function renewCertificate(node: SimNode) {
  node.certificate = await makeNodeCertificate(node.config.authority, node, Date.now())
  delete node.lacksCertificate
}

/** With the vote of the new node. */
function wouldBeQuorate(sim: SimCluster, member: SimNode, node: SimNode): boolean {
  const nodes = member.config.corosync!.nodes
  const votes = nodes.reduce((sum, { votes }) => sum + votes, 0)
  const here = nodes.filter(({ name }) => name === node.name || nodeByName(sim, name)?.member)
  return reaches(node, member) && here.reduce((sum, { votes }) => sum + votes, 0) >= Math.floor(votes / 2) + 1
}

/** `DELETE /cluster/config/nodes/{node}`. The removed node keeps a copy of /etc/pve and has no quorum. */
export function removeMember(sim: SimCluster, by: SimNode, name: string) {
  const { corosync } = by.config
  if (!corosync?.nodes.some((entry) => entry.name === name)) {
    throw fail(`Node/IP: ${name} is not a known host of the cluster.`)
  }
  if (name === by.name) throw fail('Cannot delete myself from cluster!')
  if (!isQuorate(sim, by)) throw fail('cluster not ready - no quorum?')
  const removed = nodeByName(sim, name)
  if (removed) {
    removed.config = structuredClone(removed.frozen ?? removed.config)
    delete removed.frozen
    removed.member = false
    removed.isolated = true
  }
  corosync.nodes = corosync.nodes.filter((entry) => entry.name !== name)
  corosync.version += 1
  forgetExpectedVotes(sim, by)
  if (removed) emit(sim, { kind: 'membership', node: removed })
}
