import { z } from 'zod'
import { defineCommand, run } from '../../src/core/command.ts'
import { Refused } from '../../src/core/errors.ts'
import { findNode } from '../../src/core/guests/find.ts'
import { reads } from '../../src/core/needs.ts'
import { arg } from '../../src/core/values/args.ts'
import certificateRenew, { readProxyCertificateEnd } from '../../workers/nodes/certificate-renew.ts'

/** Renews the ACME certificate of a node. Proxmox has no API to renew the one that the cluster has signed. */
export default defineCommand({
  aliases: { es: ['renovar-certificado'] },
  role: 'admin',
  risk: 'endangers',
  needs: [reads.cluster, reads.nodes, reads.guests],
  args: z.object({ node: arg.node() }),
  positionals: ['node'],
  text: {
    en: {
      summary: "Renew the ACME (Let's Encrypt) certificate of a node",
      args: { node: 'The node' },
      words: {
        title: 'Renew the certificate of {node}',
        pinned: 'Its fingerprint changes. If quorum.yaml or another client pins it, enter the new one there.',
        click: 'Select node {node}, then System → Certificates, and click "Order Certificates Now"',
      },
      refusals: {
        'no-acme': {
          says: '{node} has no ACME certificate.',
          hint: "pvecm updatecerts --force   # on {node}, renews the cluster's own certificate",
        },
      },
    },
    es: {
      summary: "Renovar el certificado ACME (Let's Encrypt) de un nodo",
      args: { node: 'El nodo' },
      words: {
        title: 'Renovar el certificado de {node}',
        pinned: 'Su huella cambia. Si quorum.yaml u otro cliente la tiene fijada, pon allí la nueva.',
        click: 'Selecciona el nodo {node}, luego Sistema → Certificados, y haz clic en «Ordenar certificados ahora»',
      },
      refusals: {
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
    { say: 'node renew-certificate pve2', plans: 'certificate-renew' },
    { say: 'node renew-certificate pve1', refuses: 'no-acme' },
  ],
  async plan({ args, proxmox, cluster, say, signal }) {
    const { nodes } = await proxmox.resources({ signal })
    const node = findNode(nodes, args.node, cluster).name

    const oldEndSeconds = await readProxyCertificateEnd(proxmox, node)
    if (oldEndSeconds === undefined || !(await proxmox.usesAcme(node, { signal })))
      throw new Refused('no-acme', { node })

    return run(certificateRenew.job({ node, oldEndSeconds }), {
      title: say('title', { node }),
      node,
      shows: [],
      warnings: [say('pinned')],
      explain: { shell: [`pvenode acme cert renew --force   # ${node}`], clicks: [say('click', { node })] },
    })
  },
})
