/**
 * Provides root access for `cluster join 10.0.0.4`, where the host isn't in quorum.yaml and we only have its address.
 *
 * Such a host could claim to have any name, so we never send it a stored password, only one that a user entered for
 * this job. The connection trusts just the certificate that the user confirmed. Since the join replaces that
 * certificate, we also trust the one that the cluster reports for the new member.
 */

import type { Secret } from '../../../core/secret.ts'
import { createProxmoxRoot } from '../../../proxmox/client.ts'
import { inspectCertificate } from '../../../proxmox/http/certificate.ts'
import type { TlsTrust } from '../../../proxmox/http/tls.ts'
import type { ProxmoxWriter, RootAccess } from '../../../proxmox/port.ts'
import type { NewHost } from './join-address.ts'
import { readJoinInfo } from './join-info.ts'

const connectTimeoutMs = 3000

/**
 * Returns `root@pam` access for the join. In its methods, a `place` without a `cluster` refers to the new host, and one
 * with a `cluster` to an existing member.
 * @param known The host's node name, once we have validated it, and its password, if a user has entered it since this
 *   process started.
 */
export function openNewHostAccess(
  { endpoint, fingerprint }: NewHost,
  proxmox: ProxmoxWriter,
  known: { name?: string; password?: Secret | undefined } = {},
): RootAccess {
  /**
   * Returns the fingerprint that the cluster has for the new member, which replaces the confirmed one during the join.
   */
  async function readMemberFingerprints(name: string): Promise<string[]> {
    const info = await readJoinInfo(proxmox, undefined, { avoid: [name], wait: 'probe' })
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
    // Returns whether the host presents the certificate with this fingerprint.
    async shows(_host, reportedFingerprint) {
      const certificate = await inspectCertificate(endpoint, { fingerprints: [reportedFingerprint] }, connectTimeoutMs)
      return certificate.kind === 'trusted'
    },
  }
}
