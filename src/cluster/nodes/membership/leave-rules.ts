import { Refused } from '../../../core/errors.ts'
import type { ProxmoxPort } from '../../../core/ports.ts'
import { readCeph } from '../../ceph/read.ts'
import { redundancyOf } from '../../ceph/redundancy.ts'

/** Facts about a node that can be removed. */
export interface Removal {
  cluster: string
  /** Two members that report it offline. */
  witnesses: [string, string]
  /** Votes that remain, online or not. */
  votes: number
  /** Storages that only this node can use. They stay in the configuration. */
  storages: string[]
  /** Ids of the replication jobs that have it as their target. */
  replicationJobs: string[]
}

type Options = { signal?: AbortSignal }

/** Checks that a node can be removed from its cluster. Throws `Refused` with the reason if not. */
export async function checkRemoval(
  proxmox: ProxmoxPort,
  node: string,
  { replication, ...o }: Options & { replication?: 'delete' | undefined } = {},
): Promise<Removal> {
  const { cluster, witnesses, online } = await seenOffline(proxmox, node, o)
  const votes = (await proxmox.votes({ ...o, avoid: [node] })).filter(({ name }) => name !== node)
  const all = votes.reduce((sum, each) => sum + each.votes, 0)
  const here = votes.filter(({ name }) => online.includes(name)).reduce((sum, each) => sum + each.votes, 0)
  // The QDevice comes first: with its vote the count above would be wrong.
  if ((await proxmox.qdevice(o)).state !== undefined) throw new Refused('leave-qdevice', { node })
  if (here * 2 <= all) throw new Refused('leave-no-majority', { node, cluster, here, all })
  await refuseWhatIsLeft(proxmox, node, o)
  const replicationJobs = (await proxmox.replicationPlans(o))
    .filter(({ target }) => target === node)
    .map(({ id }) => id)
  if (replicationJobs.length > 0 && replication !== 'delete') {
    throw new Refused('leave-replication', { node, jobs: replicationJobs.join(', ') })
  }
  const storages = (await proxmox.storageConfig(o)).filter(({ nodes }) => nodes?.length === 1 && nodes[0] === node)
  return { cluster, witnesses, votes: all, storages: storages.map(({ storage }) => storage), replicationJobs }
}

/** A disconnected member reports all others offline, so two members must agree. */
async function seenOffline(proxmox: Pick<ProxmoxPort, 'clusterStatus'>, node: string, o: Options) {
  const askMember = async (avoid: string[]) => {
    const { cluster, members } = await proxmox.clusterStatus({ ...o, avoid })
    const by = members.find(({ local }) => local)?.name ?? ''
    if (!cluster) throw new Refused('no-own-cluster', { node: by })
    const nodes = members.map(({ name }) => name)
    if (!nodes.includes(node)) {
      throw new Refused('unknown-node', { given: node, cluster: cluster.name, nodes: nodes.join(', ') })
    }
    if (members.some((one) => one.name === node && one.online)) {
      throw new Refused('leave-online', { node, by, cluster: cluster.name })
    }
    if (!cluster.quorate) throw new Refused('no-quorum', { cluster: cluster.name })
    return { cluster: cluster.name, by, online: members.filter(({ online }) => online).map(({ name }) => name) }
  }
  const first = await askMember([node])
  const second = await askMember([node, first.by])
  if (second.by === first.by) throw new Refused('leave-one-witness', { node, by: first.by, cluster: first.cluster })
  const witnesses: [string, string] = [first.by, second.by]
  return { ...first, witnesses }
}

async function refuseWhatIsLeft(proxmox: ProxmoxPort, node: string, o: Options): Promise<void> {
  const { haRules, haGroups } = await proxmox.capabilities()
  const [{ guests }, rules, groups, ceph] = await Promise.all([
    proxmox.resources(o),
    haRules ? proxmox.haRules(o) : [],
    haGroups ? proxmox.haGroups(o) : [],
    proxmox.cephNodes(o),
  ])
  const list = (names: (string | number)[]) => names.join(', ')
  const held = guests.filter((guest) => guest.node === node)
  if (held.length > 0) throw new Refused('leave-guests', { node, guests: list(held.map(({ vmid }) => vmid)) })
  const named = (nodes: { node: string }[]) => nodes.some((ranked) => ranked.node === node)
  const inRules = [
    ...rules.filter(({ nodes }) => named(nodes)).map(({ rule }) => rule),
    ...groups.filter(({ nodes }) => named(nodes)).map(({ group }) => group),
  ]
  if (inRules.length > 0) throw new Refused('leave-ha', { node, rules: list(inRules), first: inRules[0] })
  if (ceph.includes(node)) {
    // The advice to destroy its OSDs is safe only when other nodes have all copies.
    const reading = await readCeph(proxmox, o)
    const lacksCopies =
      reading.state === 'running' ? redundancyOf(reading.status) !== 'whole' : reading.state !== 'absent'
    throw new Refused(lacksCopies ? 'leave-ceph-copies' : 'leave-ceph', { node })
  }
}
