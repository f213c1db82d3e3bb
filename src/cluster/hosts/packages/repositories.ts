/**
 * Checks whether a node can get updates from its apt repositories. The `node check` and `health` commands, node updates
 * and the Ceph setup all use this, so that they agree.
 *
 * Proxmox's enterprise repository needs a paid subscription. If it's enabled without one, `apt-get update` fails. A
 * less obvious mistake is to disable it without enabling the free `no-subscription` repository: updates then succeed,
 * but never include Proxmox itself.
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

/**
 * With `malformed` or `unsubscribed`, `apt-get update` fails. With `missing`, it works but finds no Proxmox updates.
 */
export type RepositoryVerdict =
  | { state: 'working' }
  | { state: 'missing' }
  | { state: 'malformed'; errors: AptSources['errors'] }
  | { state: 'unsubscribed'; uris: string[] }

type Reader = Pick<Proxmox, 'aptSources' | 'subscription'>

const isEnterprise = (uri: string): boolean => uri.startsWith('https://enterprise.proxmox.com/')

/**
 * Returns whether the URI looks like a Proxmox VE repository or mirror. Ceph and PBS have their own on the same
 * servers.
 */
const isProxmoxVeRepository = (uri: string): boolean => /pve|proxmox/i.test(uri) && !/ceph|pbs/i.test(uri)

/**
 * Returns the release of a Ceph repository, such as `squid` for `…/debian/ceph-squid`, or `undefined` for other URIs.
 */
export const findCephRelease = (uri: string): string | undefined => /\/ceph-([a-z]+)\/?$/.exec(uri)?.[1]

/**
 * Classifies a node's repository setup.
 * @param subscription the status of the node's subscription as Proxmox reports it, such as `active`
 */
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

/** The error text that a command must include in its own texts if it calls `requireRepositories`. */
export const repositoryErrors = { 'update-repositories': { says: '{reason}', hint: '{next}' } } as const

const repositoryError = createErrorFactory(repositoryErrors)

type Problem = Exclude<RepositoryVerdict, { state: 'working' }>

/** Returns a sentence about what is wrong (`reason`), and the command to run next (`next`). */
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
 * Checks that `apt-get update` can work on each node, before an update is planned.
 * @returns a warning for each node that has no Proxmox VE repository
 * @throws UserError `update-repositories`, which lists all the nodes on which it would fail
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
  // The error's hint shows the command for the first node, so only the other nodes need theirs in the text.
  const reasons = [firstFault.reason, ...otherFaults.map(({ reason, next }) => `${reason} \`${next}\``)]
  throw repositoryError('update-repositories', { ...firstFault, reason: reasons.join('\n') })
}

/**
 * Returns the repository warnings to show before running `pveceph install`. These are never errors, because that
 * program replaces the Ceph repository and continues if another one can't be read.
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
