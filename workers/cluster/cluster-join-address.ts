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
import { type SharedErrorCode, UserError } from '../../src/core/errors.ts'
import type { Secret } from '../../src/core/secret.ts'
import { defineStep } from '../../src/core/steps.ts'
import { defineWorker, type RunContext } from '../../src/core/worker.ts'
import { CertificateMismatch } from '../../src/proxmox/errors/errors.ts'
import { isProxmoxVe } from '../../src/proxmox/http/login.ts'
import clusterJoin, { listJoinLeftovers } from './cluster-join.ts'
import { text } from './cluster-join-address.text.ts'

/** The step that stores the name of the host at the given address. */
const identifyStep = defineStep('identify').returning<string>()

const AddressPayload = NewHost.extend({
  // `link0`, `link1` and so on: the host's address on each of corosync's networks.
  ...forEachLink(() => z.string().optional()),
  /** Whether the requester has accepted losing the data that exists only on this host. */
  lose: z.boolean(),
})

type Context = RunContext<z.output<typeof AddressPayload>, typeof text.en>

export default defineWorker({
  payload: AddressPayload,
  // The job may prompt the user for a password.
  needsPerson: true,
  permissions: [{ path: '/', privileges: ['Sys.Audit'] }],
  locks: () => ['cluster'],
  // Cancelling a join halfway leaves a member without a vote, which can cost the cluster its quorum.
  onCancel: 'finish-task',
  text,
  steps: ['identify', 'cluster', 'host', 'password', 'join', 'vote', 'complete', 'repair', 'repaired'],
  async run(context) {
    const { payload, proxmox } = context

    try {
      const host = await identifyHost(context)
      // Replace `context.root`, which would use configured passwords, with logins that only use entered ones.
      const root = openNewHostAccess(payload, proxmox, host)
      return await clusterJoin.run({ ...context, root, payload: { ...payload, host: host.name } })
    } catch (error) {
      // If the name belongs to an existing member, the host may be a reinstalled node that needs different advice.
      if (error instanceof UserError && error.code === 'join-name-in-use') {
        const nameOrAddress = formatAddress(payload.endpoint)
        throw await explainRejoin(proxmox, error, { node: String(error.values.node), nameOrAddress })
      }
      throw rewordError(error, payload.endpoint)
    }
  },
  async leftovers(context) {
    const host = context.results.get(identifyStep)
    return host === undefined ? [] : listJoinLeftovers(context, host)
  },
})

/** Returns the host's node name, and its root password unless an earlier attempt has already stored the name. */
async function identifyHost(context: Context): Promise<{ name: string; password: Secret | undefined }> {
  // Keep the password so that we only ask once. Returning it from the step would store it in Redis.
  let password: Secret | undefined
  const name = await context.step.run(identifyStep, async () => {
    password = await askForHostPassword(context)
    return readHostName(context, password)
  })
  return { name, password }
}

/** Asks the user for the host's root password, if the address runs Proxmox and has the approved certificate. */
async function askForHostPassword({ payload, proxmox, strings, step }: Context): Promise<Secret> {
  const { endpoint, fingerprint } = payload
  const address = formatAddress(endpoint)

  const isProxmox = await isProxmoxVe({ endpoint, tls: { fingerprints: [fingerprint] } })
  if (!isProxmox) throw new UserError('join-not-proxmox', { address })

  const root = openNewHostAccess(payload, proxmox)
  return readRootPassword({ root, strings, step }, 'identify', { host: address })
}

async function readHostName({ payload, proxmox, job }: Context, password: Secret): Promise<string> {
  const root = openNewHostAccess(payload, proxmox)
  const login = { host: formatAddress(payload.endpoint) }
  const client = await logInAsRoot(root, login, password, { member: ipOf(proxmox.webUrl) })
  return readNewName(client, { name: job.cluster, proxmox }, payload).finally(() => client.close())
}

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
