/**
 * The worker for `cluster join ADDRESS`, which adds a host that isn't listed in quorum.yaml. It logs in to the host to
 * find out its name, runs the regular `cluster-join` worker with that name, and rewrites the errors whose advice only
 * makes sense for a listed host.
 *
 * A password from quorum.yaml must never be sent to an address that a user typed. So `permissions` has no `rootOnly`
 * entry, which denies the job access to those passwords, and the requester enters the root passwords of both the host
 * and the cluster.
 *
 * After a crash, the job uses the host name stored by the `identify` step. Passwords are only kept in memory, so it
 * asks again for any that it still needs.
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

/** The step that stores the name of the host at the given address. */
const identifyHost = defineStep('identify').returning<string>()

const { en, es } = clusterJoin.text
const wrongPasswordEn = { says: clusterErrorsEn['root-password'].says, hint: 'cluster join {address}' } as const
const wrongPasswordEs = { ...wrongPasswordEn, says: clusterErrorsEs['root-password'].says }

export default defineWorker({
  payload: NewHost.extend({
    // `link0`, `link1` and so on: the host's address on each of corosync's networks.
    ...forEachLink(() => z.string().optional()),
    /** Whether the requester has accepted losing the data that exists only on this host. */
    lose: z.boolean(),
  }),
  // The job may prompt the user for a password.
  needsPerson: true,
  permissions: [{ path: '/', privileges: ['Sys.Audit'] }],
  locks: () => ['cluster'],
  // Cancelling a join halfway leaves a member without a vote, which can cost the cluster its quorum.
  onCancel: 'finish-task',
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
  steps: ['identify', 'cluster', 'host', 'password', 'join', 'vote', 'complete', 'repair', 'repaired'],
  async run(context) {
    const { payload, proxmox, job, step } = context
    const { endpoint, fingerprint } = payload
    const address = formatAddress(endpoint)
    // `identify` saves the password here so that we only ask once. Returning it from the step would store it in Redis.
    let password: Secret | undefined

    try {
      const name = await step.run(identifyHost, identify)
      // Replace `context.root`, which would use configured passwords, with logins that only use entered ones.
      const root = openNewHostAccess(payload, proxmox, { name, password })
      return await clusterJoin.run({ ...context, root, payload: { ...payload, host: name } })
    } catch (error) {
      // If the name belongs to an existing member, the host may be a reinstalled node that needs different advice.
      if (error instanceof UserError && error.code === 'join-name-in-use') {
        throw await explainRejoin(proxmox, error, { node: String(error.values.node), nameOrAddress: address })
      }
      throw rewordError(error, endpoint)
    }

    /** Asks the user for the host's root password, logs in, and returns the host's node name. */
    async function identify(): Promise<string> {
      // Before asking for a password, check that the address runs Proxmox and has the approved certificate.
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
 * The errors that suggest running `cluster join {host}`. An unlisted host can only be joined by its address, so we
 * substitute the address for `{host}`. `join-name-taken` is excluded because it also suggests `cluster remove {host}`,
 * which needs the name.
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

/** Adapts an error from `cluster-join` to a host that is only known by its address. Other errors are unchanged. */
function rewordError(error: unknown, endpoint: string): unknown {
  const address = formatAddress(endpoint)
  const cause = error instanceof UserError ? error.cause : error
  // Check which endpoint had the wrong certificate. For a cluster member, which is configured in quorum.yaml, the
  // original advice still applies.
  const hasHostChangedCertificate =
    cause instanceof CertificateMismatch && new URL(cause.endpoint).origin === new URL(endpoint).origin
  if (hasHostChangedCertificate) return new UserError('join-certificate-changed', { address })
  if (!(error instanceof UserError)) return error

  const { code, values, raw } = error
  if (code === 'root-password' || code === 'entered-root-password')
    return UserError.unchecked(code, { ...values, address }, { raw })
  if (codesSuggestingJoin.has(code)) return UserError.unchecked(code, { ...values, host: address }, { raw })
  return error
}
