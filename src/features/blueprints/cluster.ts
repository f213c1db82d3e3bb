/**
 * Plans the `cluster` section of a blueprint (a YAML file that describes a cluster). For example,
 * `{ name: lab, first: pve1, join: [pve2, pve3] }` results in three steps: create the cluster on pve1, join pve2 and
 * join pve3. Steps whose result already exists are marked as done, so it's safe to apply a blueprint again.
 *
 * The nodes communicate over Corosync links. A blueprint only specifies the network of each link, such as
 * `10.0.0.0/24`, and each host uses its own address in that network.
 */
import { isInNetwork } from '../../cluster/hosts/ipv4.ts'
import { completeLinks, type Links, linkOptions, listLinks } from '../../cluster/nodes/membership/links.ts'
import { shellLine } from '../../core/shell.ts'
import type { ApplyFacts } from './cluster-facts.ts'
import type { Blueprint } from './schema.ts'
import { type ApplyStep, done, impossible, type StepTitle, todo } from './step.ts'

/**
 * Returns the step that creates the cluster, followed by one step for each host that joins it. Whether a host is fit to
 * join is only checked later by its job, which can log in to the host as root.
 * @param hosts The names of the hosts configured in quorum.yaml. Other hosts can't be joined.
 */
export function clusterSteps({ cluster }: Blueprint, current: ApplyFacts, hosts: readonly string[]): ApplyStep[] {
  if (!cluster) return []

  const { name, first, join } = cluster
  const title: StepTitle = { kind: 'create', values: { name, node: first } }
  const { cluster: existing, members } = current.status
  if (existing && existing.name !== name) return [impossible(title, 'other-cluster', { name, is: existing.name })]

  const isMember = (host: string) => existing !== undefined && members.some((member) => member.name === host)
  // If the cluster exists without the first host, that host has to join it.
  const hostsToJoin = existing && !isMember(first) ? [first, ...join] : join

  const memberIp = members.find(({ local }) => local)?.ip
  // With more than one link, `pvecm add` needs an address for each. We don't know them yet, so show placeholders.
  const linkPlaceholders = cluster.link1 === undefined ? '' : linkOptions({ link0: 'ADDRESS', link1: 'ADDRESS' })

  const firstStep = existing ? done(title) : planCreation(title, cluster, current)
  return [firstStep, ...hostsToJoin.map(planJoin)]

  function planJoin(host: string, i: number): ApplyStep {
    const joinTitle: StepTitle = { kind: 'join', values: { node: host, name } }
    if (isMember(host)) return done(joinTitle)
    if (!hosts.includes(host)) return impossible(joinTitle, 'no-host', { host })

    const moreWillJoin = hostsToJoin.slice(i + 1).some((other) => !isMember(other))
    return todo(joinTitle, {
      worker: 'cluster-join',
      // The job picks the host's addresses in the link networks itself. `lose: false` forbids it to discard users or
      // storages that exist only on this host. `more` suppresses the warning about a two-node cluster.
      payload: { host, lose: false, more: moreWillJoin },
      command: `cluster join ${host}`,
      shell: `${shellLine`pvecm add ${memberIp ?? first}`}${linkPlaceholders}${shellLine`   # ${host}`}`,
    })
  }
}

/**
 * Plans the step that creates the cluster, using the first host's address in each link network. The step is impossible
 * if we're connected to a different host, or if the host has no address in one of the networks.
 */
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

    // Skip the address taken by `link0`, because two links in the same network still need different addresses.
    const linkAddress = alone.addresses.find(
      ({ address }) => isInNetwork(address, network) && address !== chosenLinks.link0,
    )
    if (!linkAddress) {
      const addresses = alone.addresses.map(({ address }) => address).join(', ')
      return impossible(title, 'no-link', { first, link, network, addresses })
    }
    chosenLinks[link] = linkAddress.address
  }

  const ip = status.members.find(({ local }) => local)?.ip
  // If only `link1` is set, and not to the host's main address, `completeLinks` adds that address as `link0`.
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
