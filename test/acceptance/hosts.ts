/**
 * Works out which standalone hosts the acceptance test will add to the cluster when it runs with `--join`.
 *
 * The addresses come from `--host`, from quorum.yaml or from a prompt, in that order. We will send root's password to
 * each host, so its certificate must first be confirmed by `--fingerprint`, by quorum.yaml or by the user.
 */
import { CliError } from '../../src/app/cli-error.ts'
import { readTlsTrust } from '../../src/app/clusters.ts'
import { toHexDigits } from '../../src/app/wizard/trust.ts'
import { inspectCertificate, readCertificate } from '../../src/proxmox/http/certificate.ts'
import { endpointOrigin } from '../../src/proxmox/http/endpoints.ts'
import type { Site } from './site.ts'
import type { Terminal } from './terminal.ts'

export interface BareHost {
  name: string
  endpoint: string
  fingerprint: string
  password: string
}

export interface Join {
  hosts: BareHost[]
  /** Root's password on the existing cluster members. */
  memberPassword: string
}

interface HostFlags {
  host?: string[] | undefined
  fingerprint?: string[] | undefined
}

const connectTimeoutMs = 10_000

/**
 * Collects the name, certificate fingerprint and root password of each host, skipping those that are already in
 * `members`. Prompts for anything that is missing.
 */
export async function prepareJoin(site: Site, members: string[], flags: HostFlags, terminal: Terminal): Promise<Join> {
  const { translate } = terminal
  const askPassword = (name: string) => terminal.askSecret(translate('password', { name }), 'PVE_ROOT_PASSWORD')
  const hosts: BareHost[] = []

  for (const endpoint of await listEndpoints(site, flags, terminal)) {
    const certificate = await readCertificate(endpoint, connectTimeoutMs)
    if ('why' in certificate) throw new CliError(translate('silentHost', { endpoint, why: certificate.why }))

    const { fingerprint, subject } = certificate
    const configuredHost = site.hosts.find((host) => endpointOrigin(host.endpoint) === endpoint)
    // Fall back to the first label of the certificate's common name, such as `pve2` in `CN=pve2.example.com`.
    const name = configuredHost?.name ?? /CN=([\w-]+)/.exec(subject)?.[1]
    if (!name) throw new CliError(translate('namelessHost', { endpoint }))
    if (members.includes(name)) continue

    const matchesFlag = flags.fingerprint?.some((given) => toHexDigits(given) === toHexDigits(fingerprint))
    const isTrusted = matchesFlag || (configuredHost && (await readTrustedFingerprint(configuredHost)) === fingerprint)
    if (!isTrusted) await terminal.confirm(translate('sameFingerprint', { endpoint, fingerprint }), '--fingerprint')

    hosts.push({
      name,
      endpoint,
      fingerprint,
      password: configuredHost?.password?.reveal() ?? site.commonPassword ?? (await askPassword(name)),
    })
  }

  if (hosts.length === 0) throw new CliError(translate('nothingToJoin'))
  return { hosts, memberPassword: site.rootPassword ?? (await askPassword(members.join(', '))) }
}

/** Returns the host's certificate fingerprint if its TLS settings in quorum.yaml trust that certificate. */
async function readTrustedFingerprint(host: Site['hosts'][number]): Promise<string | undefined> {
  const inspection = await inspectCertificate(host.endpoint, readTlsTrust(host), connectTimeoutMs)
  return inspection.kind === 'trusted' ? inspection.fingerprint : undefined
}

async function listEndpoints(site: Site, flags: HostFlags, { ask, translate }: Terminal): Promise<Set<string>> {
  let addresses = flags.host ?? site.hosts.map(({ endpoint }) => endpoint)
  if (addresses.length === 0) addresses = (await ask(translate('whichHosts'), '--host')).match(/[^\s,]+/g) ?? []

  try {
    return new Set(addresses.map((address) => endpointOrigin(address)))
  } catch {
    throw new CliError(translate('badHost'))
  }
}
