/**
 * The `cluster join` command, which plans adding a host to the cluster. It only reads; a worker makes the change.
 *
 * In Proxmox, the new host performs the join. It logs in to an existing member with root's password, and its own users,
 * tokens and storages are replaced with the cluster's. It also needs an address on each corosync link (a network that
 * the nodes vote over).
 *
 * There are three cases:
 *
 * - The host is already a member. There is nothing to do, unless its join failed halfway and left it without a
 *   certificate.
 * - The host is listed in quorum.yaml. The `cluster-join` worker joins it.
 * - The user typed an address. The `cluster-join-address` worker joins it. That could be anyone's machine, and it will
 *   receive root's password, so the plan shows its certificate fingerprint and requires an approval.
 */

import { z } from 'zod'
import { readVoters } from '../../src/cluster/hosts/voters.ts'
import { inspectNewHost } from '../../src/cluster/nodes/membership/inspect-new-host.ts'
import { formatAddress, isNodeName } from '../../src/cluster/nodes/membership/join-address.ts'
import {
  isMember,
  type NodeMembership,
  readMembership,
  readTargetCluster,
} from '../../src/cluster/nodes/membership/join-facts.ts'
import { readJoinInfo } from '../../src/cluster/nodes/membership/join-info.ts'
import {
  chooseLinks,
  listRoutedLinks,
  nameLinks,
  refuseUnfitLinks,
} from '../../src/cluster/nodes/membership/join-links.ts'
import { refuseUnfitCluster, type TargetCluster } from '../../src/cluster/nodes/membership/join-rules.ts'
import { describeLinks, forEachLink, linkNames, linkOptions } from '../../src/cluster/nodes/membership/links.ts'
import type { NodeFacts } from '../../src/cluster/nodes/node-check.ts'
import { asDetail } from '../../src/core/cards/marks.ts'
import { withSummary } from '../../src/core/cards/plan-summary.ts'
import { answer, defineCommand, type Plan, type PlanContext, planJob } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { spellNodeName } from '../../src/core/guests/find.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { HostMeasurements } from '../../src/core/services.ts'
import { arg } from '../../src/core/values/args.ts'
import { refuseIfStillJoining } from '../../src/core/work/joining.ts'
import { members } from '../../src/core/work/subjects.ts'
import type { CallOptions } from '../../src/proxmox/http/call-options.ts'
import type { JoinInfo } from '../../src/proxmox/replies/cluster.ts'
import clusterJoin from '../../workers/cluster/cluster-join.ts'
import clusterJoinAddress from '../../workers/cluster/cluster-join-address.ts'
import { examples, phrases, text } from './join.text.ts'

const argsSchema = z.object({
  host: arg.text({ longest: 255, names: 'host' }),
  ...forEachLink(() => arg.text().optional()),
  lose: arg.boolean().prefault('no'),
  fingerprint: arg.text({ longest: 95 }).optional(),
})

/** The host's address on each corosync link. An entry is `undefined` if that address isn't known yet. */
type LinkAddresses = readonly (string | undefined)[]

type Context = PlanContext<z.output<typeof argsSchema>, typeof text.en>

export default defineCommand({
  aliases: { es: ['unir'] },
  role: 'admin',
  risk: 'endangers',
  // Make other joins, and commands that depend on the member list or on this host, wait until this join has finished.
  subjects: { changes: [members, 'member:{host}', 'guests-on:{host}'] },
  // This is only shown in the help. The approval itself is enforced by `approval` in `planJoinByAddress`.
  somePlansNeed: ['approval'],
  // The job may prompt the user for a password, so it can't be scheduled with `at:`.
  needsPerson: true,
  permissions: [readPermissions.cluster, readPermissions.nodes],
  // A command's required privileges are normally derived from the workers that its examples use. None of the examples
  // below plans a job, so we list the workers explicitly.
  workers: [clusterJoin, clusterJoinAddress],
  args: argsSchema,
  positionals: ['host'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, proxmox, services, signal } = context
    const host = spellNodeName(services.hosts, args.host)
    const isAddress = !findConfiguredHost(context, host) && !isNodeName(host)
    if (isAddress) return planJoinByAddress(context)

    // Query the other nodes first. Until the host has joined, it would describe itself instead of the cluster.
    const viaOtherNodes = { signal, avoid: [host] }
    const membership = await readMembership(proxmox, host, viaOtherNodes)
    if (!isMember(membership)) return planJoinByName(context, host, viaOtherNodes)

    const lacksCertificate = (await proxmox.nodeWithoutCertificate(viaOtherNodes)) === host
    if (lacksCertificate) return planRepair(context, host, membership)
    return answer({ title: context.translate('there', { host, cluster: membership.cluster }), state: 'ok' })
  },
})

const findConfiguredHost = ({ services }: Context, host: string) => services.hosts.find(({ name }) => name === host)

/** Plans the join of a host that is listed in quorum.yaml. Throws a `UserError` if the host isn't listed there. */
async function planJoinByName(context: Context, host: string, viaOtherNodes: CallOptions): Promise<Plan> {
  const { args, proxmox, cluster, translate, strings, services, signal, userError } = context
  const { fingerprint, ...joinOptions } = args

  // Reject a name that could refer to two machines, or the job might log in as root on the wrong one. This hook is only
  // defined when there are several clusters.
  services.refuseAmbiguousHost?.(host, 'new-host')
  const configuredHost = findConfiguredHost(context, host)
  if (!configuredHost) {
    const hosts = services.hosts.map(({ name }) => name).join(', ') || strings.common.none
    // A student has no quorum.yaml, so the text for students doesn't mention that file.
    if (services.student) throw new UserError('unknown-practice-host', { given: host, hosts })
    throw new UserError('unknown-host', { given: host, hosts })
  }
  if (fingerprint !== undefined) throw userError('fingerprint-of-listed-host', { host })

  const [target, info, qdeviceWarnings] = await Promise.all([
    readTargetCluster(proxmox, viaOtherNodes),
    readJoinInfo(proxmox, undefined, viaOtherNodes),
    warnOfQdevice(context, viaOtherNodes),
  ])
  const typedLinks = linkNames.map((name) => args[name])
  services.refuseAmbiguousHost?.(target.member, 'member')
  // Throw now if the join is bound to fail, so that the user isn't asked to confirm it. For example, the cluster may
  // have no quorum, or a link address may be taken.
  refuseUnfitCluster(target)
  refuseUnfitLinks(host, target, typedLinks)

  // Don't inspect the network of a host that corosync already lists. It may just be an offline member, which needs no
  // new addresses.
  const isInCorosync = target.members.includes(host)
  const measurements = isInCorosync ? undefined : await services.measureHosts(cluster, [host], signal)
  const addresses = planAddresses(host, target, typedLinks, measurements)

  const { plan, summary } = describeJoin(context, { host, target, info, addresses })
  const precheckNotice = translate('looks', { host })
  const planned = planJob(clusterJoin.job({ ...joinOptions, host }), {
    ...plan,
    fields: [asDetail({ name: translate('endpoint'), value: configuredHost.endpoint }), ...plan.fields],
    warnings: [precheckNotice, ...plan.warnings, ...qdeviceWarnings],
  })
  return withSummary(planned, { ...summary, replacedWarnings: [precheckNotice] })
}

/**
 * Plans the join of a host that the user specified by address. The address and the certificate fingerprint go into the
 * job's payload, so a confirmation or approval is only valid for that certificate.
 */
async function planJoinByAddress(context: Context): Promise<Plan> {
  const { args, translate } = context
  const { fingerprint, ...joinOptions } = args
  const links = linkNames.map((name) => args[name])

  const { newHost, target, info } = await inspectNewHost(context, { address: args.host, fingerprint, links })
  const qdeviceWarnings = await warnOfQdevice(context, { signal: context.signal })
  const host = formatAddress(newHost.endpoint)
  const addresses = planAddresses(host, target, links)

  const { plan, summary, memberFingerprint } = describeJoin(context, { host, target, info, addresses })
  const values = { host }
  // Omit the existing member's fingerprint, so that the user can't compare the wrong one.
  const otherFields = plan.fields.filter((field) => field !== memberFingerprint)

  const planned = planJob(clusterJoinAddress.job({ ...joinOptions, ...newHost }), {
    ...plan,
    needs: 'access-approval',
    fields: [{ name: translate('hostFingerprint', values), value: newHost.fingerprint }, ...otherFields],
    warnings: [translate('compare', values), translate('receives', values), ...plan.warnings, ...qdeviceWarnings],
  })
  return withSummary(planned, summary)
}

/**
 * Returns a warning if the cluster has a QDevice. The Proxmox manual says that it must be removed before a join, but
 * the API doesn't check for it.
 */
async function warnOfQdevice({ proxmox, translate }: Context, options: CallOptions): Promise<string[]> {
  const { qdevice } = await readVoters(proxmox, options)
  return qdevice ? [translate('qdevice')] : []
}

/** Plans the repair of a member that has a vote but no certificate. The job only has to create the certificate. */
async function planRepair(context: Context, host: string, { cluster, by: member }: NodeMembership): Promise<Plan> {
  const { proxmox, translate, services } = context
  // Throw if the join is still in progress. The certificate is missing then too, but nothing needs repairing.
  await refuseIfStillJoining(host, proxmox, services.work)
  // The repair restarts pveproxy as root, which needs the host's address and password from quorum.yaml.
  if (!findConfiguredHost(context, host)) throw new UserError('join-without-certificate', { host, cluster })

  return planJob(clusterJoin.job({ host, lose: false }), {
    title: translate('repair', { host, cluster }),
    node: member,
    fields: [],
    warnings: [translate('noCertificate', { host })],
    explain: {
      shell: [`pvecm updatecerts && systemctl restart pveproxy pvedaemon   # ${host}`],
      clicks: [translate('clickRestart', { host })],
    },
  })
}

interface Join {
  host: string
  target: TargetCluster
  info: JoinInfo | undefined
  addresses: LinkAddresses
}

/**
 * Builds the parts of the plan that joining by name and joining by address have in common.
 *
 * Users see the summary's `sentences` instead of its `replacedFields`. `explain` holds the equivalent manual steps,
 * which are shown for `--explain`.
 */
function describeJoin({ args, translate }: Context, { host, target, info, addresses }: Join) {
  const { name: cluster, member, members } = target
  const memberInfo = info?.members.find(({ name }) => name === member)
  const fingerprint = memberInfo?.fingerprint ?? ''

  const shownLinks = target.links.map(
    ({ address, cidr }, index) => addresses[index] ?? translate('inNetwork', { range: cidr ?? address }),
  )
  const shellAddresses = addresses.map((address) => address ?? 'ADDRESS')
  const linkFlags = linkOptions(nameLinks(target, shellAddresses))

  // No warning names `member`. It is whichever node responds, so the job may use another, and a changed warning would
  // make the job ask again.
  const warnings: string[] = []
  const typedLinks = linkNames.map((name) => args[name])
  for (const routed of listRoutedLinks(target, typedLinks)) warnings.push(translate('routed', { ...routed, host }))
  if (!args.lose) warnings.push(translate('loses', { host }))
  // A single-node cluster has no quorum between the moment corosync starts expecting a second vote and its arrival.
  if (members.length === 1) warnings.push(translate('readOnly', { host }))

  const memberAddress = memberInfo?.address ?? memberInfo?.links[0] ?? ''
  const joinsThrough = asDetail({ name: translate('member'), value: `${member} (${memberAddress})` })
  const memberFingerprint = asDetail({ name: translate('fingerprint', { member }), value: fingerprint })
  const links = { name: translate('links'), value: describeLinks(nameLinks(target, shownLinks)) }
  const nodes = { name: translate('nodes'), value: `${members.length} → ${members.length + 1}` }

  const sentences = [translate('grows', { host, count: members.length + 1 })]
  if (args.lose) sentences.unshift(translate('mayLose', { host }))

  const plan = {
    title: translate('title', { host, cluster }),
    node: member,
    fields: [joinsThrough, memberFingerprint, links, nodes],
    warnings,
    explain: {
      shell: [`pvecm add ${memberInfo?.address ?? member}${linkFlags} --fingerprint ${fingerprint}   # ${host}`],
      clicks: [translate('clickInfo', { member }), translate('clickJoin', { host })],
    },
    // A confirmation stays valid as long as `state` doesn't change. Leave the member list out, or each join would
    // invalidate the confirmations of the joins queued behind it.
    state: { cluster },
  }
  return { plan, summary: { sentences, replacedFields: [joinsThrough, memberFingerprint, nodes] }, memberFingerprint }
}

/**
 * Chooses the host's address for each of the cluster's corosync links.
 *
 * `measurements` only includes the host's network interfaces if a worker process has its root password. Without them,
 * we return just the addresses that the user typed, and the job chooses the rest.
 * @throws UserError if the host's certificate isn't the trusted one, or if the user has to name a link's address
 */
function planAddresses(
  host: string,
  target: TargetCluster,
  typedLinks: LinkAddresses,
  measurements?: HostMeasurements,
): LinkAddresses {
  const measuredHosts = measurements?.hosts as readonly NodeFacts[] | undefined
  const facts = measuredHosts?.find(({ name }) => name === host)
  if (facts?.standalone === 'other-certificate') throw new UserError('root-untrusted', { node: host })

  // The measurements only contain IPv4 addresses, so leave the choice for any other link to the job.
  const isComparable = target.links.every(({ address }) => /^[\d.]+$/.test(address))
  // `typedLinks` is indexed by link number, which can differ from a link's position if the cluster skips a number.
  if (!facts?.interfaces || !isComparable) return target.links.map(({ number }, index) => typedLinks[number ?? index])

  const addresses = facts.interfaces.flatMap(({ cidr }) => (cidr ? [{ address: cidr.replace(/\/.*/, ''), cidr }] : []))
  return chooseLinks({ name: host, addresses, nameAddress: facts.address }, target, typedLinks)
}
