/**
 * Checks a host that a user wants to add to the cluster by address, as in `cluster join 10.0.0.4`.
 *
 * An arbitrary address could be used to make the bot probe any machine on its network, so the order of the checks
 * matters:
 *
 * 1. The user must be an admin.
 * 2. Everything that can be checked without contacting the host must pass.
 * 3. Only then do we perform a TLS handshake to read the host's certificate. We don't try to log in.
 *
 * The address and fingerprint become part of the plan that the user confirms, so the job later only talks to that host.
 */
import type { CommandStrings, PlanContext } from '../../../core/command.ts'
import { UserError } from '../../../core/errors.ts'
import { bestEffort } from '../../../core/observed.ts'
import { endpointOrigin } from '../../../proxmox/http/endpoints.ts'
import type { JoinInfo } from '../../../proxmox/replies/cluster.ts'
import {
  formatAddress,
  ipOf,
  type NewHost,
  parseAddress,
  readHostCertificate,
  refuseUnfitCertificate,
  resolveAddress,
} from './join-address.ts'
import { readMembership, readTargetCluster } from './join-facts.ts'
import { readJoinInfo } from './join-info.ts'
import { refuseUnfitLinks } from './join-links.ts'
import { refuseUnfitCluster, type TargetCluster } from './join-rules.ts'
import { explainRejoin } from './reinstalled-node.ts'

type Context = Pick<
  PlanContext<unknown, CommandStrings>,
  'proxmox' | 'strings' | 'services' | 'caller' | 'cluster' | 'channel' | 'path' | 'signal'
>

interface Request {
  /** The address as the user typed it. */
  address: string
  fingerprint: string | undefined
  /** The host's corosync addresses that the user specified, indexed by link number. */
  links: readonly (string | undefined)[]
}

/**
 * Collects what we need to plan the join of a host given by address. This is the only place where Quorum connects to a
 * user-supplied address before anyone has confirmed it. We connect last: either after all other checks have passed, or
 * to see whether an offline member was reinstalled.
 * @throws UserError if the host can't join.
 */
export async function inspectNewHost(
  context: Context,
  request: Request,
): Promise<{ newHost: NewHost; target: TargetCluster; info: JoinInfo | undefined }> {
  const { proxmox, signal } = context
  const origin = parseAddress(request.address)
  assertAdmin(context)

  const [target, info] = await Promise.all([
    readTargetCluster(proxmox, { signal }),
    readJoinInfo(proxmox, undefined, { signal }),
  ])
  // Check before resolving a name, because a DNS lookup already contacts another machine.
  assertMayConnect(context, origin)
  const endpoint = await resolveAddress(origin, proxmox.webUrl)
  const address = formatAddress(endpoint)

  // Reject an existing member, an unfit cluster and invalid links.
  const members = info?.members ?? []
  const ip = ipOf(endpoint)
  const memberAtAddress = members.find((member) => member.address === ip || member.links.includes(ip))
  if (memberAtAddress) await refuseMember(context, { endpoint, member: memberAtAddress, cluster: target.name })
  refuseUnfitCluster(target)
  refuseUnfitLinks(address, target, request.links)

  // Now connect to the host. Its certificate may reveal a member under another address.
  const certificate = await readHostCertificate(endpoint)
  const memberWithCertificate = members.find(({ fingerprint }) => fingerprint === certificate.fingerprint)
  if (memberWithCertificate)
    await refuseMember(context, { endpoint, member: memberWithCertificate, cluster: target.name })
  refuseUnfitCertificate(endpoint, certificate, request.fingerprint)

  const isThisHost = (host: { endpoint: string }) => [origin, endpoint].includes(endpointOrigin(host.endpoint))
  const reservedNames = context.services.hosts.filter((host) => !isThisHost(host)).map(({ name }) => name)
  return { newHost: { endpoint, fingerprint: certificate.fingerprint, reservedNames }, target, info }
}

/**
 * Throws unless the caller is allowed to make Quorum connect to an address.
 * @throws UserError `not-allowed`
 */
function assertAdmin({ caller, cluster, channel, path, strings, services }: Context): void {
  // Check the role again, because a command can be planned later, such as when its form is submitted, and the user may
  // have lost the role by then.
  if (caller.role !== 'admin') {
    const { none } = strings.common
    const who = services.access.joinNames(services.access.whoMay('admin', { cluster, channel })) || none
    throw new UserError('not-allowed', { command: path, needs: 'admin', have: caller.role ?? none, who })
  }
}

/**
 * Throws if the cluster is simulated and the address isn't that of a simulated host.
 * @throws UserError `join-not-simulated`
 */
function assertMayConnect({ proxmox, services }: Context, origin: string): void {
  // Every student is an admin of their simulated cluster, so only allow the configured hosts there.
  const configuredOrigins = services.hosts.map(({ endpoint }) => endpointOrigin(endpoint))
  const isAllowed = services.isSimulated ? configuredOrigins.includes(origin) : proxmox.mayLeadTo(origin)
  if (isAllowed) return

  const addresses = services.isSimulated ? configuredOrigins.map(formatAddress).join(', ') : '127.0.0.1:PORT'
  throw new UserError('join-not-simulated', { addresses })
}

/** Throws the appropriate error for an address or certificate that belongs to an existing cluster member. */
async function refuseMember(
  { proxmox, signal }: Context,
  { endpoint, member, cluster }: { endpoint: string; member: JoinInfo['members'][number]; cluster: string },
): Promise<never> {
  const values = { address: formatAddress(endpoint), node: member.name, cluster }
  const membership = await readMembership(proxmox, member.name, { signal })
  // `withAlreadyDone` marks the error as meaning that what the user wanted is already the case.
  if (membership?.online !== false) throw new UserError('join-already-member', values).withAlreadyDone()

  const refusal = new UserError('join-offline-member', values)
  // For an offline Ceph node, this returns an error with the steps for rejoining after a reinstall.
  const advice = await explainRejoin(proxmox, refusal, { node: member.name, nameOrAddress: values.address }, { signal })
  if (advice === refusal) throw refusal

  // If the node still has its old certificate, it wasn't reinstalled. It's only cut off, and must remain a member.
  const certificate = await bestEffort(readHostCertificate(endpoint), 'the host may not be installed yet')
  const isOldInstallation = certificate !== undefined && certificate.fingerprint === member.fingerprint
  if (isOldInstallation) throw new UserError('node-still-answers', { node: member.name })
  throw advice
}
