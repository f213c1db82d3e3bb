/**
 * Checks a host that somebody wants to join to the cluster by typing its address, such as `10.0.0.4`.
 *
 * A typed address could make the bot probe any machine in its network. So the order of the checks matters: the caller's
 * role comes first, then everything that the cluster alone can refuse, and only then a TLS handshake to read the host's
 * certificate. No login is tried. The address and fingerprint go into the plan, so the job later talks only to the host
 * that was confirmed.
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
import { refuseUnfitCluster, refuseUnfitLinks, type TargetCluster } from './join-rules.ts'
import { explainRejoin } from './reinstalled-node.ts'

type Context = Pick<
  PlanContext<unknown, CommandStrings>,
  'proxmox' | 'services' | 'caller' | 'cluster' | 'channel' | 'path' | 'signal'
>

interface Request {
  /** As it was typed. */
  address: string
  fingerprint: string | undefined
  /** The given addresses of the host, by the number of the link. */
  links: readonly (string | undefined)[]
}

/**
 * Finds out what the plan of a join can know about a host that was named in the chat. This is the only place where a typed
 * address makes Quorum connect before anybody has agreed, and it does so last: when nothing else refuses the join, or
 * to see whether an offline member was reinstalled.
 * @throws UserError
 */
export async function inspectNewHost(
  context: Context,
  request: Request,
): Promise<{ newHost: NewHost; target: TargetCluster; info: JoinInfo | undefined }> {
  const { proxmox, signal } = context
  const origin = parseAddress(request.address)
  refuseToConnect(context, origin)
  const endpoint = await resolveAddress(origin, proxmox.webUrl)
  const address = formatAddress(endpoint)

  const [target, info] = await Promise.all([
    readTargetCluster(proxmox, { signal }),
    proxmox.joinInfo(undefined, { signal }),
  ])
  const members = info?.members ?? []
  const ip = ipOf(endpoint)
  const memberAtAddress = members.find((member) => member.address === ip || member.links.includes(ip))
  if (memberAtAddress) await refuseMember(context, { endpoint, member: memberAtAddress, cluster: target.name })
  refuseUnfitCluster(target)
  refuseUnfitLinks(address, target, request.links)

  const certificate = await readHostCertificate(endpoint)
  const memberWithCertificate = members.find(({ fingerprint }) => fingerprint === certificate.fingerprint)
  if (memberWithCertificate)
    await refuseMember(context, { endpoint, member: memberWithCertificate, cluster: target.name })
  refuseUnfitCertificate(endpoint, certificate, request.fingerprint)

  const isThisHost = (host: { endpoint: string }) => [origin, endpoint].includes(endpointOrigin(host.endpoint))
  const reservedNames = context.services.hosts.filter((host) => !isThisHost(host)).map(({ name }) => name)
  return { newHost: { endpoint, fingerprint: certificate.fingerprint, reservedNames }, target, info }
}

/** @throws UserError `not-allowed`, `join-not-simulated` */
function refuseToConnect({ caller, cluster, channel, path, services }: Context, origin: string): void {
  // A line is also planned later, such as when its form is sent. Its requester may have lost the role by then.
  if (caller.role !== 'admin') {
    const { none } = services.strings[caller.language].common
    const who = services.access.whoMay('admin', { cluster, channel }).join(', ') || none
    throw new UserError('not-allowed', { command: path, needs: 'admin', have: caller.role ?? none, who })
  }

  // Every student is the admin of a simulated cluster.
  const configuredOrigins = services.hosts.map(({ endpoint }) => endpointOrigin(endpoint))
  if (services.isSimulated && !configuredOrigins.includes(origin)) {
    throw new UserError('join-not-simulated', { addresses: configuredOrigins.map(formatAddress).join(', ') })
  }
}

async function refuseMember(
  { proxmox, signal }: Context,
  { endpoint, member, cluster }: { endpoint: string; member: JoinInfo['members'][number]; cluster: string },
): Promise<never> {
  const values = { address: formatAddress(endpoint), node: member.name, cluster }
  const membership = await readMembership(proxmox, member.name, { signal })
  if (membership?.online !== false) throw new UserError('join-already-member', values).withMetGoal()

  const refusal = new UserError('join-offline-member', values)
  const advice = await explainRejoin(proxmox, refusal, { node: member.name, nameOrAddress: values.address }, { signal })
  if (advice === refusal) throw refusal

  // A node that still shows its old certificate was not reinstalled. It is only cut off, and must stay a member.
  const certificate = await bestEffort(readHostCertificate(endpoint), 'the host may not be installed yet')
  const isOldInstallation = certificate !== undefined && certificate.fingerprint === member.fingerprint
  if (isOldInstallation) throw new UserError('node-still-answers', { node: member.name }).withCode(refusal.code)
  throw advice
}
