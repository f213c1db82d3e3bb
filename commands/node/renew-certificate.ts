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
import { examples, phrases, text } from './renew-certificate.text.ts'

export default defineCommand({
  role: 'admin',
  risk: 'endangers',
  subjects: { changes: ['node:{node}'] },
  permissions: [readPermissions.cluster, readPermissions.nodes, readPermissions.guests],
  workers: [certificateRenew],
  args: z.object({ node: arg.node() }),
  positionals: ['node'],
  text,
  phrases,
  examples,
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
