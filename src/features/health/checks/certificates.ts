/**
 * Health check that finds TLS certificates on the nodes that have expired or will expire soon. The advice depends on
 * the certificate:
 *
 * - `pve-root-ca.pem` is the cluster's certificate authority, and has to be recreated.
 * - `pve-ssl.pem` is the node certificate that this authority signs. `pvecm updatecerts` renews it.
 * - Any other was either ordered through ACME (such as Let's Encrypt), in which case we offer to renew it, or uploaded
 *   by an admin.
 *
 * Proxmox renews node and ACME certificates automatically, so we only warn after that should have happened.
 */
import { type Check, daySeconds, defineFindingKind, type Finding, finding, findingWithFix } from '../check.ts'

/** Proxmox renews ACME certificates 30 days before they expire, so by 21 days that has failed for over a week. */
const warnBeforeSeconds = 21 * daySeconds
/** Proxmox's daily job renews pve-ssl.pem 14 days before it expires, so at 10 days that has failed several times. */
const warnBeforeSecondsForNodeCertificate = 10 * daySeconds

function isExpiringSoon(filename: string, secondsLeft: number): boolean {
  return secondsLeft < (filename === 'pve-ssl.pem' ? warnBeforeSecondsForNodeCertificate : warnBeforeSeconds)
}

const en = { button: 'Renew', advice: 'Replace it on the node with `{tool}`.' } as const
const es = { button: 'Renovar', advice: 'Reemplázalo en el nodo con `{tool}`.' } as const
const expired = defineFindingKind({
  id: 'certificate-expired',
  severity: 'critical',
  en: { ...en, says: 'Certificate {filename} of {node} expired on {day}.' },
  es: { ...es, says: 'El certificado {filename} de {node} venció el {day}.' },
})
const expiring = defineFindingKind({
  id: 'certificate-expiring',
  severity: 'warning',
  en: { ...en, says: 'Certificate {filename} of {node} expires on {day}.' },
  es: { ...es, says: 'El certificado {filename} de {node} vence el {day}.' },
})
const authorityExpiring = defineFindingKind({
  id: 'authority-expiring',
  severity: 'critical',
  en: {
    says: "The cluster's certificate authority is valid only until {day}.",
    advice: 'It has to be created again, and with it the certificate of each node.',
  },
  es: {
    says: 'La autoridad certificadora del clúster solo es válida hasta el {day}.',
    advice: 'Hay que crearla de nuevo, y con ella el certificado de cada nodo.',
  },
})

export const certificates: Check = {
  id: 'certificates',
  title: { en: 'Certificates', es: 'Certificados' },
  kinds: [expired, authorityExpiring, expiring],
  async checkNode({ proxmox, nowSeconds }, node) {
    const buildFinding = async (filename: string, atSeconds: number): Promise<Finding> => {
      // The authority is shared by all nodes. Its subject has no node, so the report merges their findings into one.
      if (filename === 'pve-root-ca.pem') return finding(authorityExpiring, filename, { atSeconds })

      const kind = atSeconds <= nowSeconds ? expired : expiring
      const subject = `${node}/${filename}`
      const values = { node, filename, atSeconds }
      if (filename === 'pve-ssl.pem')
        return finding(kind, subject, { ...values, tool: 'pvecm updatecerts --force && systemctl restart pveproxy' })
      if (await proxmox.usesAcme(node)) return findingWithFix(kind, subject, values, `node renew-certificate ${node}`)
      return finding(kind, subject, { ...values, tool: 'pvenode cert set' })
    }

    const dates = await proxmox.certificateDates(node)
    const expiringSoon = dates.filter(({ filename, expiresAtSeconds }) =>
      isExpiringSoon(filename, expiresAtSeconds - nowSeconds),
    )
    return Promise.all(expiringSoon.map(({ filename, expiresAtSeconds }) => buildFinding(filename, expiresAtSeconds)))
  },
}
