/**
 * Finds the bare hosts for `--join`: those of `--host`, or else of quorum.yaml, or else those that the person types. Each will
 * receive root's password, so its certificate must be vouched for by `--fingerprint`, by quorum.yaml or by the person.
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
  memberPassword: string
}

interface HostFlags {
  host?: string[] | undefined
  fingerprint?: string[] | undefined
}

const connectTimeoutMs = 10_000

export async function prepareJoin(site: Site, members: string[], flags: HostFlags, terminal: Terminal): Promise<Join> {
  const { translate } = terminal
  const askPassword = (name: string) => terminal.askSecret(translate('password', { name }), 'PVE_ROOT_PASSWORD')
  const hosts: BareHost[] = []

  for (const endpoint of await listEndpoints(site, flags, terminal)) {
    const certificate = await readCertificate(endpoint, connectTimeoutMs)
    if ('why' in certificate) throw new CliError(translate('silentHost', { endpoint, why: certificate.why }))

    const { fingerprint, subject } = certificate
    const listed = site.hosts.find((host) => endpointOrigin(host.endpoint) === endpoint)
    const name = listed?.name ?? /CN=([\w-]+)/.exec(subject)?.[1]
    if (!name) throw new CliError(translate('namelessHost', { endpoint }))
    if (members.includes(name)) continue

    const isGiven = flags.fingerprint?.some((given) => toHexDigits(given) === toHexDigits(fingerprint))
    const isVouchedFor = isGiven || (listed && (await readTrustedFingerprint(listed)) === fingerprint)
    if (!isVouchedFor) await terminal.confirm(translate('sameFingerprint', { endpoint, fingerprint }), '--fingerprint')

    hosts.push({
      name,
      endpoint,
      fingerprint,
      password: listed?.password?.reveal() ?? site.commonPassword ?? (await askPassword(name)),
    })
  }

  if (hosts.length === 0) throw new CliError(translate('nothingToJoin'))
  return { hosts, memberPassword: site.rootPassword ?? (await askPassword(members.join(', '))) }
}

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
