/**
 * The worker for `node renew-certificate`. It renews the certificate of a node's web interface and API through ACME,
 * the protocol used by Let's Encrypt.
 *
 * The renewal is verified by checking that the expiry date has changed since the job was planned. After a crash, the
 * job waits for the same `acmerenew` task, so it doesn't order a second certificate.
 */
import { z } from 'zod'
import { UserError } from '../../src/core/errors.ts'
import { formatDay } from '../../src/core/time.ts'
import { defineWorker } from '../../src/core/worker.ts'
import type { Proxmox } from '../../src/proxmox/port.ts'
import { text } from './certificate-renew.text.ts'

const proxyCertificate = 'pveproxy-ssl.pem'

/** Returns when the node's uploaded or ACME certificate expires, in Unix seconds, or `undefined` if it has none. */
export const readProxyCertificateEnd = async (proxmox: Proxmox, node: string): Promise<number | undefined> =>
  (await proxmox.certificateDates(node)).find(({ filename }) => filename === proxyCertificate)?.expiresAtSeconds

export default defineWorker({
  /** `oldEndSeconds` is when the certificate was due to expire at planning time, in Unix seconds. */
  payload: z.object({ node: z.string(), oldEndSeconds: z.number() }),
  permissions: [{ path: '/nodes/{node}', privileges: ['Sys.Modify'] }],
  locks: ({ node }) => [`node:${node}`],
  text,
  steps: ['renew', 'check'],
  async run({ payload: { node, oldEndSeconds }, proxmox, job, step, translate }) {
    await step.task('renew', { node, types: ['acmerenew'], send: () => proxmox.renewCertificate(node) })

    return step.verify('check', async () => {
      const endSeconds = await readProxyCertificateEnd(proxmox, node)
      if (endSeconds === undefined || endSeconds === oldEndSeconds)
        throw new UserError('not-there-after', { what: proxyCertificate })
      return {
        values: { node },
        fields: [{ name: translate('validUntil'), value: formatDay(endSeconds * 1000, job) }],
      }
    })
  },
})
