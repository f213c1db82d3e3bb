/**
 * Joins a host that quorum.yaml does not list, given its address: asks the host for its name, then continues as
 * `cluster-join`.
 *
 * The requester enters root's password of the host and of the cluster. This worker declares no need for root, so any
 * process can run it, and it cannot reach the configured passwords. An address that somebody types therefore never
 * receives one of those.
 *
 * After a crash the host's name comes from the stored step `identify`. Passwords are kept in memory only, so those that
 * are still needed are asked for again.
 */

import { z } from 'zod'
import { logInAsRoot, readRootPassword } from '../../src/cluster/hosts/root-login.ts'
import { formatAddress, ipOf, NewHost } from '../../src/cluster/nodes/membership/join-address.ts'
import { readNewName } from '../../src/cluster/nodes/membership/join-facts.ts'
import { forEachLink } from '../../src/cluster/nodes/membership/links.ts'
import { openNewHostAccess } from '../../src/cluster/nodes/membership/new-host-access.ts'
import { clusterErrorsEn, clusterErrorsEs } from '../../src/cluster/nodes/membership/texts.ts'
import type { ErrorText } from '../../src/core/errors.ts'
import { UserError } from '../../src/core/errors.ts'
import type { Secret } from '../../src/core/secret.ts'
import { defineStep } from '../../src/core/steps.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { CertificateMismatch } from '../../src/proxmox/errors/errors.ts'
import { isProxmoxVe } from '../../src/proxmox/http/login.ts'
import clusterJoin from './cluster-join.ts'

/** Returns the name of the host at the address. */
const identifyHost = defineStep('identify').returning<string>()

const { en, es } = clusterJoin.text

export default defineWorker({
  payload: NewHost.extend({
    ...forEachLink(() => z.string().optional()),
    /** The requester agreed that data which only this host has is lost. */
    lose: z.boolean(),
  }),
  permissions: [{ path: '/', privileges: ['Sys.Audit'] }],
  locks: () => ['cluster'],
  unstoppable: true,
  text: {
    en: {
      ...en,
      steps: { identify: 'Log in on the new host', ...en.steps },
      errors: {
        'root-password': { says: clusterErrorsEn['root-password'].says, hint: 'cluster join {address}' },
        'entered-root-password': { says: clusterErrorsEn['root-password'].says, hint: 'cluster join {address}' },
      },
    },
    es: {
      ...es,
      steps: { identify: 'Iniciar sesión en el equipo nuevo', ...es.steps },
      errors: {
        'root-password': { says: clusterErrorsEs['root-password'].says, hint: 'cluster join {address}' },
        'entered-root-password': { says: clusterErrorsEs['root-password'].says, hint: 'cluster join {address}' },
      },
    },
  },
  async run(context) {
    const { payload, proxmox, job, runStep } = context
    const { endpoint, fingerprint } = payload
    const address = formatAddress(endpoint)
    let password: Secret | undefined

    try {
      const name = await runStep(identifyHost, identify)
      const root = openNewHostAccess(payload, proxmox, { name, password })
      return await clusterJoin.run({ ...context, root, payload: { ...payload, host: name } })
    } catch (error) {
      throw rewordError(error, endpoint)
    }

    async function identify(): Promise<string> {
      const isProxmox = await isProxmoxVe({ endpoint, tls: { fingerprints: [fingerprint] } })
      if (!isProxmox) throw new UserError('join-not-proxmox', { address })

      const root = openNewHostAccess(payload, proxmox)
      const login = { host: address }
      password = await readRootPassword({ ...context, root }, 'identify', login)
      const member = ipOf(proxmox.webUrl)
      const client = await logInAsRoot(root, login, password, { member })
      return readNewName(client, { name: job.cluster, proxmox }, payload).finally(() => client.close())
    }
  },
  async leftovers(context) {
    const host = context.results.get(identifyHost)
    if (host === undefined) return []
    return clusterJoin.leftovers!({ ...context, payload: { ...context.payload, host } })
  },
})

/** The errors of `cluster-join` point to quorum.yaml, and suggest another try by a name that only that file could resolve. */
function rewordError(error: unknown, endpoint: string): unknown {
  const address = formatAddress(endpoint)
  const cause = error instanceof UserError ? error.cause : error
  const hasOtherCertificate =
    cause instanceof CertificateMismatch && new URL(cause.endpoint).origin === new URL(endpoint).origin
  if (hasOtherCertificate) return new UserError('join-certificate-changed', { address })
  if (!(error instanceof UserError)) return error

  const { code, values, raw } = error
  if (code === 'root-password') return UserError.unchecked('root-password', { ...values, address }, { raw })

  const hint = (clusterErrorsEn as Record<string, ErrorText>)[code]?.hint ?? ''
  const suggestsRemoval = hint.includes('cluster remove {host}')
  if (suggestsRemoval || !hint.includes('cluster join {host}')) return error
  return UserError.unchecked(code, { ...values, host: address }, { raw })
}
