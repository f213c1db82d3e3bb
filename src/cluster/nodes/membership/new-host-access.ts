/**
 * Root access for the join of a host that is not in quorum.yaml, but was named by its address in the chat.
 *
 * Such a host could claim any name. So it never gets a stored password, only one that a person has entered for this
 * job, and the connection trusts only the certificate that was confirmed in the plan. The join itself replaces that
 * certificate, so the one that the cluster reports for the new member is trusted too.
 */
import type { Secret } from '../../../core/secret.ts'
import { createProxmoxRoot } from '../../../proxmox/client.ts'
import { inspectCertificate } from '../../../proxmox/http/certificate.ts'
import type { TlsTrust } from '../../../proxmox/http/tls.ts'
import type { ProxmoxWriter, RootAccess } from '../../../proxmox/port.ts'
import type { NewHost } from './join-address.ts'

const connectTimeoutMs = 3000

/**
 * Gives access as root@pam for the join of a host that was named in the chat.
 * A `place` to log in to is the new host if it has no `cluster`.
 * @param known the host's node name once it was checked, and its password if somebody has entered it since this process started
 */
export function openNewHostAccess(
  { endpoint, fingerprint }: NewHost,
  proxmox: ProxmoxWriter,
  known: { name?: string; password?: Secret | undefined } = {},
): RootAccess {
  /** The join replaces the confirmed certificate by one of the cluster. */
  async function readMemberFingerprints(name: string): Promise<string[]> {
    const info = await proxmox.joinInfo(undefined, { avoid: [name], wait: 'probe' })
    const namedMembers = info?.members.filter((member) => member.name === name) ?? []
    return namedMembers.flatMap((member) => member.fingerprint || [])
  }

  const { name } = known
  const tls: TlsTrust = { fingerprints: [fingerprint] }
  if (name !== undefined) tls.readMemberFingerprints = () => readMemberFingerprints(name)
  const password: RootAccess['password'] = ({ cluster }) => (cluster === undefined ? known.password : undefined)

  return {
    isPinned: () => proxmox.isPinned(endpoint),
    knows: (place) => password(place) !== undefined,
    password,
    open(place, enteredPassword) {
      if (!enteredPassword) throw new Error(`nobody has entered root's password of ${place.host}`)
      if (place.cluster !== undefined) return proxmox.openAsRoot(place.host, enteredPassword)

      return createProxmoxRoot({
        cluster: place.host,
        endpoints: [endpoint],
        tls,
        auth: { root: { password: enteredPassword } },
      })
    },
    async shows(_host, reportedFingerprint) {
      const certificate = await inspectCertificate(endpoint, { fingerprints: [reportedFingerprint] }, connectTimeoutMs)
      return certificate.kind === 'trusted'
    },
  }
}
