/**
 * Plans the section `cluster` of a blueprint (a YAML file that describes a cluster): one step that creates the cluster
 * on its first host, and one for each host that joins. What exists already is marked as done, so a blueprint can be
 * applied again.
 *
 * Corosync, Proxmox's cluster protocol, communicates over links. A blueprint names the network of each link, such as
 * `10.0.0.0/24`, and each host uses its own address in that network.
 */
import { isInNetwork } from '../../cluster/hosts/ipv4.ts'
import { completeLinks, type Links, linkOptions, listLinks } from '../../cluster/nodes/membership/links.ts'
import { shellLine } from '../../core/shell.ts'
import type { ApplyFacts } from './cluster-facts.ts'
import type { Blueprint } from './schema.ts'
import { type ApplyStep, done, impossible, type StepTitle, todo } from './step.ts'

/**
 * Steps that create the cluster on its first host and join the others one by one. `hosts` are the names in quorum.yaml.
 * Whether a host can join is checked by its job, which can log in as root.
 */
export function clusterSteps({ cluster }: Blueprint, current: ApplyFacts, hosts: readonly string[]): ApplyStep[] {
  if (!cluster) return []

  const { name, first, join } = cluster
  const title: StepTitle = { kind: 'create', values: { name, node: first } }
  const { cluster: existing, members } = current.status
  if (existing && existing.name !== name) return [impossible(title, 'other-cluster', { name, is: existing.name })]

  const isMember = (host: string) => existing !== undefined && members.some((member) => member.name === host)
  // If the cluster exists without the first host, that host has to join it.
  const joining = existing && !isMember(first) ? [first, ...join] : join

  const memberIp = members.find(({ local }) => local)?.ip
  // With more than one link, `pvecm add` needs the address of each.
  const linkPlaceholders = cluster.link1 === undefined ? '' : linkOptions({ link0: 'ADDRESS', link1: 'ADDRESS' })

  const firstStep = existing ? done(title) : planCreation(title, cluster, current)
  return [firstStep, ...joining.map(planJoin)]

  function planJoin(host: string, i: number): ApplyStep {
    const joinTitle: StepTitle = { kind: 'join', values: { node: host, name } }
    if (isMember(host)) return done(joinTitle)
    if (!hosts.includes(host)) return impossible(joinTitle, 'no-host', { host })

    const moreWillJoin = joining.slice(i + 1).some((other) => !isMember(other))
    return todo(joinTitle, {
      worker: 'cluster-join',
      // The job chooses its addresses in the networks of the links. `lose: false`: users or storages of the host are
      // never deleted.
      payload: { host, lose: false, more: moreWillJoin },
      command: `cluster join ${host}`,
      shell: `${shellLine`pvecm add ${memberIp ?? first}`}${linkPlaceholders}${shellLine`   # ${host}`}`,
    })
  }
}

function planCreation(
  title: StepTitle,
  cluster: NonNullable<Blueprint['cluster']>,
  { alone, status }: ApplyFacts,
): ApplyStep {
  const { name, first, join } = cluster
  if (!alone) throw new Error('The facts of a host in no cluster lack its name')
  if (alone.name !== first) return impossible(title, 'other-first', { first, here: alone.name })

  const chosenLinks: Links = {}
  for (const link of ['link0', 'link1'] as const) {
    const network = cluster[link]
    if (network === undefined) continue

    // Two links in one network still need two different addresses.
    const inNetwork = alone.addresses.find(
      ({ address }) => isInNetwork(address, network) && address !== chosenLinks.link0,
    )
    if (!inNetwork) {
      const addresses = alone.addresses.map(({ address }) => address).join(', ')
      return impossible(title, 'no-link', { first, link, network, addresses })
    }
    chosenLinks[link] = inNetwork.address
  }

  const ip = status.members.find(({ local }) => local)?.ip
  const links = listLinks(completeLinks(chosenLinks, { name: first, ip }))
  return todo(title, {
    worker: 'cluster-create',
    payload: { name, first, ...Object.fromEntries(links), more: join.length > 0 },
    command: ['cluster create', name, `first:${first}`, ...links.map(([link, address]) => `${link}:${address}`)].join(
      ' ',
    ),
    shell: `pvecm create ${name}${links.map(([link, address]) => shellLine` --${link} ${address}`).join('')}   # ${first}`,
  })
}
