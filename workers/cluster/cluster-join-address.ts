/**
 * The worker of `cluster join ADDRESS`, for a host that quorum.yaml does not list. It logs in on the host to learn its
 * name, runs the worker cluster-join under that name, and rewords the errors whose advice fits only a listed host.
 *
 * A typed address must never receive a password from quorum.yaml. So `permissions` has no `rootOnly`, which keeps those
 * passwords out of reach, and the requester enters root's password of the host and of the cluster.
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
import { explainRejoin } from '../../src/cluster/nodes/membership/reinstalled-node.ts'
import { clusterErrorsEn, clusterErrorsEs } from '../../src/cluster/nodes/membership/texts.ts'
import { type SharedErrorCode, UserError } from '../../src/core/errors.ts'
import type { Secret } from '../../src/core/secret.ts'
import { defineStep } from '../../src/core/steps.ts'
import { defineWorker } from '../../src/core/worker.ts'
import { CertificateMismatch } from '../../src/proxmox/errors/errors.ts'
import { isProxmoxVe } from '../../src/proxmox/http/login.ts'
import clusterJoin from './cluster-join.ts'

/** Returns the name of the host at the address. */
const identifyHost = defineStep('identify').returning<string>()

const { en, es } = clusterJoin.text
const wrongPasswordEn = { says: clusterErrorsEn['root-password'].says, hint: 'cluster join {address}' } as const
const wrongPasswordEs = { ...wrongPasswordEn, says: clusterErrorsEs['root-password'].says }

export default defineWorker({
  payload: NewHost.extend({
    ...forEachLink(() => z.string().optional()),
    /** The requester agreed that data which only this host has is lost. */
    lose: z.boolean(),
  }),
  permissions: [{ path: '/', privileges: ['Sys.Audit'] }],
  locks: () => ['cluster'],
  // A join that is cancelled halfway leaves a member without a vote, which can cost the cluster its quorum.
  unstoppable: true,
  text: {
    en: {
      ...en,
      steps: { identify: 'Log in on the new host', ...en.steps },
      errors: { 'root-password': wrongPasswordEn, 'entered-root-password': wrongPasswordEn },
    },
    es: {
      ...es,
      steps: { identify: 'Iniciar sesión en el equipo nuevo', ...es.steps },
      errors: { 'root-password': wrongPasswordEs, 'entered-root-password': wrongPasswordEs },
    },
  },
  async run(context) {
    const { payload, proxmox, job, runStep } = context
    const { endpoint, fingerprint } = payload
    const address = formatAddress(endpoint)
    // `identify` keeps the password here, so that it is asked for once. As a step's result it would be stored in Redis.
    let password: Secret | undefined

    try {
      const name = await runStep(identifyHost, identify)
      const root = openNewHostAccess(payload, proxmox, { name, password })
      return await clusterJoin.run({ ...context, root, payload: { ...payload, host: name } })
    } catch (error) {
      if (error instanceof UserError && error.code === 'join-name-in-use') {
        throw await explainRejoin(proxmox, error, { node: String(error.values.node), nameOrAddress: address })
      }
      throw rewordError(error, endpoint)
    }

    async function identify(): Promise<string> {
      // Nobody is asked for a password unless Proxmox answers there, with the certificate that was approved.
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

/**
 * These errors suggest `cluster join {host}`, and only the address can be typed for a host that is not listed.
 * `join-name-taken` is left out because it also suggests `cluster remove {host}`, which needs the name.
 */
export const codesSuggestingJoin: ReadonlySet<string> = new Set<SharedErrorCode>([
  'join-link-found',
  'join-range',
  'join-no-such-link',
  'join-address-taken',
  'join-would-lose',
  'join-fingerprint',
  'join-busy',
  'join-without-certificate',
  'join-no-vote',
])

function rewordError(error: unknown, endpoint: string): unknown {
  const address = formatAddress(endpoint)
  const cause = error instanceof UserError ? error.cause : error
  // A member's certificate can mismatch too. That one is set in quorum.yaml, so its advice stays.
  const hasHostChangedCertificate =
    cause instanceof CertificateMismatch && new URL(cause.endpoint).origin === new URL(endpoint).origin
  if (hasHostChangedCertificate) return new UserError('join-certificate-changed', { address })
  if (!(error instanceof UserError)) return error

  const { code, values, raw } = error
  if (code === 'root-password') return UserError.unchecked(code, { ...values, address }, { raw })
  if (codesSuggestingJoin.has(code)) return UserError.unchecked(code, { ...values, host: address }, { raw })
  return error
}
