/**
 * Renews the certificate of a node's web interface and API by ACME, the protocol of Let's Encrypt.
 *
 * The proof of success is an expiry date that differs from the one in the plan. After a crash the job waits for the
 * same `acmerenew` task, so no second certificate is ordered.
 */
import { z } from 'zod'
import { UserError } from '../../src/core/errors.ts'
import { known } from '../../src/core/observed.ts'
import { formatDay } from '../../src/core/time.ts'
import { defineWorker } from '../../src/core/worker.ts'
import type { Proxmox } from '../../src/proxmox/port.ts'

const proxyCertificate = 'pveproxy-ssl.pem'

/** When the uploaded or ACME certificate of a node expires, in seconds, if it has one. */
export const readProxyCertificateEnd = async (proxmox: Proxmox, node: string): Promise<number | undefined> =>
  (await proxmox.certificateDates(node)).find(({ filename }) => filename === proxyCertificate)?.expiresAtSeconds

export default defineWorker({
  payload: z.object({ node: z.string(), oldEndSeconds: z.number() }),
  permissions: [{ path: '/nodes/{node}', privileges: ['Sys.Modify'] }],
  locks: ({ node }) => [`node:${node}`],
  text: {
    en: {
      steps: { renew: 'Renew the certificate', check: 'Check its date' },
      done: 'Certificate of {node} renewed',
      strings: { validUntil: 'Valid until' },
    },
    es: {
      steps: { renew: 'Renovar el certificado', check: 'Comprobar su fecha' },
      done: 'Certificado de {node} renovado',
      strings: { validUntil: 'Válido hasta' },
    },
  },
  async run({ payload: { node, oldEndSeconds }, proxmox, job, runStep, startTaskOnce, waitForTask, translate }) {
    const upid = await startTaskOnce('renew', {
      node,
      types: ['acmerenew'],
      send: () => proxmox.renewCertificate(node),
    })
    await waitForTask('renew', upid)

    return runStep('check', async () => {
      const endSeconds = await readProxyCertificateEnd(proxmox, node)
      if (endSeconds === undefined || endSeconds === oldEndSeconds)
        throw new UserError('not-there-after', { what: proxyCertificate })
      return {
        verified: known(endSeconds),
        values: { node },
        fields: [{ name: translate('validUntil'), value: formatDay(endSeconds * 1000, job) }],
      }
    })
  },
})
