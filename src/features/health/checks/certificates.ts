/**
 * Health check: finds TLS certificates of the nodes that have expired or will soon.
 *
 * Each has its own remedy. `pve-root-ca.pem` is the cluster's own authority, and `pve-ssl.pem` the node certificate
 * that it signs. Any other was ordered through ACME (such as Let's Encrypt) or uploaded by an admin. Proxmox renews
 * node and ACME certificates by itself, so the warnings begin only after that should have happened.
 */
import { type Check, daySeconds, defineFindingKind, type Finding, finding, findingWithFix } from '../check.ts'

/** Proxmox renews an ACME certificate 30 days before its end, so by now that has failed for more than a week. */
const warnBeforeSeconds = 21 * daySeconds
/** Proxmox's daily update job renews pve-ssl.pem 14 days before its end, so by now that has failed several times. */
const warnBeforeSecondsForNodeCertificate = 10 * daySeconds

function isEndingSoon(filename: string, secondsLeft: number): boolean {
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
const authority = defineFindingKind({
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
  kinds: [expired, authority, expiring],
  async checkNode({ proxmox, nowSeconds }, node) {
    const buildFinding = async (filename: string, atSeconds: number): Promise<Finding> => {
      if (filename === 'pve-root-ca.pem') return finding(authority, filename, { atSeconds })

      const kind = atSeconds <= nowSeconds ? expired : expiring
      const subject = `${node}/${filename}`
      const values = { node, filename, atSeconds }
      if (filename === 'pve-ssl.pem')
        return finding(kind, subject, { ...values, tool: 'pvecm updatecerts --force && systemctl restart pveproxy' })
      if (await proxmox.usesAcme(node)) return findingWithFix(kind, subject, values, `node renew-certificate ${node}`)
      return finding(kind, subject, { ...values, tool: 'pvenode cert set' })
    }

    const dates = await proxmox.certificateDates(node)
    const endingSoon = dates.filter(({ filename, expiresAtSeconds }) =>
      isEndingSoon(filename, expiresAtSeconds - nowSeconds),
    )
    return Promise.all(endingSoon.map(({ filename, expiresAtSeconds }) => buildFinding(filename, expiresAtSeconds)))
  },
}
