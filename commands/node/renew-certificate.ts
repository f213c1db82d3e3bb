/**
 * The `node renew-certificate` command, which renews a node's ACME (such as Let's Encrypt) certificate. Proxmox has no
 * API to renew the certificate that the cluster signs itself.
 *
 * The job receives the old expiry date, so that workers/nodes/certificate-renew.ts can detect whether the certificate
 * was replaced.
 */
import { z } from 'zod'
import { defineCommand, planJob } from '../../src/core/command.ts'
import { findNode } from '../../src/core/guests/find.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { arg } from '../../src/core/values/args.ts'
import certificateRenew, { readProxyCertificateEnd } from '../../workers/nodes/certificate-renew.ts'

export default defineCommand({
  aliases: { es: ['renovar-certificado'] },
  role: 'admin',
  risk: 'endangers',
  subjects: { changes: ['node:{node}'] },
  permissions: [readPermissions.cluster, readPermissions.nodes, readPermissions.guests],
  args: z.object({ node: arg.node() }),
  positionals: ['node'],
  text: {
    en: {
      summary: "Renew the ACME (Let's Encrypt) certificate of a node",
      act: 'Renew a certificate',
      args: { node: 'The node' },
      strings: {
        title: 'Renew the certificate of {node}',
        pinned: 'Its fingerprint changes. If quorum.yaml or another client pins it, enter the new one there.',
        click: 'Select node {node}, then System → Certificates, and click "Order Certificates Now"',
      },
      errors: {
        'no-acme': {
          says: '{node} has no ACME certificate.',
          hint: "pvecm updatecerts --force   # on {node}, renews the cluster's own certificate",
        },
      },
    },
    es: {
      summary: "Renovar el certificado ACME (Let's Encrypt) de un nodo",
      act: 'Renovar un certificado',
      args: { node: 'El nodo' },
      strings: {
        title: 'Renovar el certificado de {node}',
        pinned: 'Su huella cambia. Si quorum.yaml u otro cliente la tiene fijada, pon allí la nueva.',
        click: 'Selecciona el nodo {node}, luego Sistema → Certificados, y haz clic en «Ordenar certificados ahora»',
      },
      errors: {
        'no-acme': {
          says: '{node} no tiene un certificado ACME.',
          hint: 'pvecm updatecerts --force   # en {node}, renueva el certificado propio del clúster',
        },
      },
    },
  },
  phrases: {
    en: ['renew the certificate (|of {node})'],
    es: ['renovar el certificado de {node}'],
  },
  examples: [
    { input: 'node renew-certificate pve2', plans: 'certificate-renew' },
    { input: 'node renew-certificate pve1', refuses: 'no-acme' },
  ],
  async plan({ args, proxmox, cluster, translate, signal, userError }) {
    const { nodes } = await proxmox.resources({ signal })
    const node = findNode(nodes, args.node, cluster).name

    const oldEndSeconds = await readProxyCertificateEnd(proxmox, node)
    if (oldEndSeconds === undefined || !(await proxmox.usesAcme(node, { signal }))) throw userError('no-acme', { node })

    return planJob(certificateRenew.job({ node, oldEndSeconds }), {
      title: translate('title', { node }),
      node,
      fields: [],
      warnings: [translate('pinned')],
      explain: { shell: [`pvenode acme cert renew --force   # ${node}`], clicks: [translate('click', { node })] },
    })
  },
})
