/**
 * Reads each member's addresses and certificate fingerprint, which a joining host needs.
 *
 * Proxmox has one request for this, but it looks up the name of every member that the responding node hasn't seen since
 * it booted, and fails as a whole if one doesn't resolve. A join needs nothing from such a member, so we then collect
 * the same facts from the members that are online.
 */
import { isUp } from '../../../core/evidence/node-liveness.ts'
import { bestEffort } from '../../../core/observed.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { ProxmoxPort } from '../../../core/ports.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import { isUnresolvedName } from '../../../proxmox/known-create-errors.ts'
import type { JoinInfo, JoinMember } from '../../../proxmox/replies/cluster.ts'

type Reader = Pick<ProxmoxPort, 'joinInfo' | 'clusterStatus' | 'corosyncNodes' | 'apiFingerprint'>

/**
 * Returns what a new host needs to join the cluster, or `undefined` if the responding host isn't in one.
 * @param node the member that the new host should log in to. The default is the one that responds.
 */
export async function readJoinInfo(
  proxmox: Reader,
  node?: string,
  options?: CallOptions,
): Promise<JoinInfo | undefined> {
  try {
    return await proxmox.joinInfo(node, options)
  } catch (error) {
    if (isUnresolvedName(error)) return collectJoinInfo(proxmox, node, options)
    throw error
  }
}

async function collectJoinInfo(proxmox: Reader, node?: string, options?: CallOptions): Promise<JoinInfo | undefined> {
  const [{ cluster, members }, entries] = await Promise.all([
    proxmox.clusterStatus(options),
    proxmox.corosyncNodes(options),
  ])
  const preferred = node ?? members.find(({ local }) => local)?.name
  if (!cluster || preferred === undefined) return undefined

  const joinMembers = await requestEach(entries, async (entry) => {
    const status = members.find(({ name }) => name === entry.name)
    const member: JoinMember = { ...entry, nodeid: status?.nodeid ?? 0 }
    if (status?.ip) member.address = status.ip
    if (!status || !isUp(status)) return member

    // A node that is still joining has its vote, but doesn't respond until it has a certificate.
    const request = proxmox.apiFingerprint(entry.name, options)
    const fingerprint = entry.name === preferred ? await request : await bestEffort(request, 'it stays unknown')
    return fingerprint ? { ...member, fingerprint } : member
  })
  joinMembers.sort((a, b) => a.nodeid - b.nodeid)
  return { name: cluster.name, version: cluster.version, preferred, members: joinMembers }
}
