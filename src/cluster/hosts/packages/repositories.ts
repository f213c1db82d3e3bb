/**
 * Decides whether a node can get updates from its apt repositories. `node check`, `health`, and the plans of updates
 * and of a Ceph setup all ask here, so that they agree.
 *
 * Proxmox's enterprise repository needs a paid subscription. If it is enabled without one, `apt-get update` fails.
 * Disabling it without enabling the free `no-subscription` repository is the quieter mistake: updates then succeed, but
 * bring nothing for Proxmox itself.
 */
import { createErrorFactory } from '../../../core/errors.ts'
import { defineTexts, interpolate, type Language } from '../../../core/language.ts'
import { requestEach } from '../../../core/parallel.ts'
import type { CallOptions } from '../../../proxmox/http/call-options.ts'
import type { Proxmox } from '../../../proxmox/port.ts'

export interface AptSources {
  /** The files that Proxmox cannot parse. */
  errors: readonly { path: string; error: string }[]
  enabledUris: readonly string[]
}

/** `malformed` and `unsubscribed` make `apt-get update` fail. With `missing` it works, but brings nothing from Proxmox. */
export type RepositoryVerdict =
  | { state: 'working' }
  | { state: 'missing' }
  | { state: 'malformed'; errors: AptSources['errors'] }
  | { state: 'unsubscribed'; uris: string[] }

type Reader = Pick<Proxmox, 'aptSources' | 'subscription'>

const isEnterprise = (uri: string): boolean => uri.startsWith('https://enterprise.proxmox.com/')

/** Mirrors count too. Ceph has repositories of its own on the same servers. */
const isProxmoxVeRepository = (uri: string): boolean => /pve|proxmox/i.test(uri) && !/ceph|pbs/i.test(uri)

/** The release that a repository of Ceph is for, such as `squid`. */
export const findCephRelease = (uri: string): string | undefined => /\/ceph-([a-z]+)\/?$/.exec(uri)?.[1]

/** The address of one of Proxmox's own repositories, by its handle: `enterprise`, `ceph-squid-test`. */
export function findStandardUri(handle: string): string {
  const server = handle.endsWith('enterprise') ? 'https://enterprise.proxmox.com' : 'http://download.proxmox.com'
  return `${server}/debian/${/^ceph-[a-z]+/.exec(handle)?.[0] ?? 'pve'}`
}

/** @param subscription its status, as Proxmox reports it */
export function judgeRepositories({ errors, enabledUris }: AptSources, subscription: string): RepositoryVerdict {
  if (errors.length > 0) return { state: 'malformed', errors }

  const uris = enabledUris.filter(isEnterprise).sort()
  if (uris.length > 0 && subscription !== 'active') return { state: 'unsubscribed', uris }

  return enabledUris.some(isProxmoxVeRepository) ? { state: 'working' } : { state: 'missing' }
}

export async function readRepositoryVerdict(
  proxmox: Reader,
  node: string,
  options?: CallOptions,
): Promise<RepositoryVerdict> {
  const sources = await proxmox.aptSources(node, options)
  const needsSubscription = sources.enabledUris.some(isEnterprise)
  return judgeRepositories(sources, needsSubscription ? await proxmox.subscription(node, options) : 'unknown')
}

const texts = defineTexts({
  en: {
    unsubscribed: '{node} has no active subscription, so it cannot read {uris} and its updates fail.',
    malformed: '{node} cannot read the repository file {paths}. Correct the file on the node.',
    missing: '{node} has no Proxmox VE repository enabled, so Proxmox VE gets no updates there.',
  },
  es: {
    unsubscribed: '{node} no tiene una suscripción activa, así que no puede leer {uris} y sus actualizaciones fallan.',
    malformed: '{node} no puede leer el archivo de repositorios {paths}. Corrige el archivo en el nodo.',
    missing: '{node} no tiene activado ningún repositorio de Proxmox VE, así que ahí Proxmox VE no se actualiza.',
  },
})

/** For the texts of a command that calls `requireRepositories`. */
export const repositoryErrors = { 'update-repositories': { says: '{reason}', hint: '{next}' } } as const

const repositoryError = createErrorFactory(repositoryErrors)

type Problem = Exclude<RepositoryVerdict, { state: 'working' }>

/** What is wrong, and the command that helps. */
function describeProblem(node: string, problem: Problem, language: Language): { reason: string; next: string } {
  if (problem.state === 'malformed') {
    const paths = problem.errors.map(({ path }) => path).join(', ')
    return { reason: interpolate(texts[language].malformed, { node, paths }), next: 'health repositories' }
  }

  const uris = problem.state === 'unsubscribed' ? problem.uris.join(', ') : ''
  return {
    reason: interpolate(texts[language][problem.state], { node, uris }),
    next: `node set ${node} repository:no-subscription`,
  }
}

/**
 * For the plan of an update, which needs `apt-get update` to work on each node.
 * @returns the plan's warnings
 * @throws UserError `update-repositories`, for all such nodes at once
 */
export async function requireRepositories(
  proxmox: Reader,
  nodes: readonly string[],
  language: Language,
  options?: CallOptions,
): Promise<string[]> {
  const warnings: string[] = []
  const faults: { node: string; reason: string; next: string }[] = []

  for (const { node, verdict } of await readVerdicts(proxmox, nodes, options)) {
    if (verdict.state === 'working') continue
    const { reason, next } = describeProblem(node, verdict, language)
    if (verdict.state === 'missing') warnings.push(`${reason} \`${next}\``)
    else faults.push({ node, reason, next })
  }

  const [firstFault, ...otherFaults] = faults
  if (!firstFault) return warnings
  const reasons = [firstFault.reason, ...otherFaults.map(({ reason, next }) => `${reason} \`${next}\``)]
  throw repositoryError('update-repositories', { ...firstFault, reason: reasons.join('\n') })
}

/**
 * The warnings for a plan that runs `pveceph install`. That program replaces the repository of Ceph, and goes on when another one
 * cannot be read.
 */
export async function listCephRepositoryWarnings(
  proxmox: Reader,
  nodes: readonly string[],
  language: Language,
  options?: CallOptions,
): Promise<string[]> {
  const warnings: string[] = []

  for (const { node, verdict } of await readVerdicts(proxmox, nodes, options)) {
    const isOnlyCeph = verdict.state === 'unsubscribed' && verdict.uris.every((uri) => findCephRelease(uri))
    if (verdict.state === 'working' || isOnlyCeph) continue
    const { reason, next } = describeProblem(node, verdict, language)
    warnings.push(`${reason} \`${next}\``)
  }

  return warnings
}

function readVerdicts(
  proxmox: Reader,
  nodes: readonly string[],
  options: CallOptions | undefined,
): Promise<{ node: string; verdict: RepositoryVerdict }[]> {
  return requestEach(nodes, async (node) => ({ node, verdict: await readRepositoryVerdict(proxmox, node, options) }))
}
