/**
 * Decides which cluster an entry under `hosts`, `power` or `probes` in quorum.yaml belongs to.
 *
 * Node names and VMIDs are unique only within a cluster, and most clusters have a pve1 and a VM 100. So an entry can
 * name its cluster: `power: { test/pve2: … }`. One that does not is used only while no other cluster may have that
 * name. Otherwise it is ambiguous, and never used: it could lead to a machine of the other cluster.
 */

import { UserError } from '../../core/errors.ts'
import { defineTranslation } from '../../core/language.ts'

export interface EntryName {
  /** The name of a node, or a guest as `vm:100`. */
  name: string
  cluster?: string | undefined
}

export interface Ambiguity {
  section: 'hosts' | 'power' | 'probes'
  name: string
  /** The cluster that wants to use the entry. */
  cluster: string
  rivals: readonly string[]
}

/** The configured clusters as one of them sees them. */
export interface ClusterScope {
  cluster: string
  /** The other clusters that have this name, or whose names are unknown. */
  listRivals(name: string): string[]
}

export type Lookup<Entry> =
  | { kind: 'own'; entry: Entry }
  | { kind: 'ambiguous'; entry: Entry; ambiguity: Ambiguity }
  | { kind: 'none' }

export const equalsIgnoringCase = (a: string, b: string): boolean => a.toLowerCase() === b.toLowerCase()

export function createScope(
  cluster: string,
  clusters: readonly string[],
  namesIn: (cluster: string) => readonly string[] | 'unknown',
): ClusterScope {
  const mayHave = (other: string, name: string): boolean => {
    const names = namesIn(other)
    return names === 'unknown' || names.some((known) => equalsIgnoringCase(known, name))
  }
  return { cluster, listRivals: (name) => clusters.filter((other) => other !== cluster && mayHave(other, name)) }
}

/** The scope of an installation that has no second cluster to confuse a name with. */
export const onlyCluster: ClusterScope = { cluster: '', listRivals: () => [] }

/** An entry that names the cluster comes before one that names none. */
export function findEntry<Entry extends EntryName>(
  section: Ambiguity['section'],
  entries: readonly Entry[],
  name: string,
  { cluster, listRivals }: ClusterScope,
): Lookup<Entry> {
  const candidates = entries.filter((entry) => equalsIgnoringCase(entry.name, name))
  const assigned = candidates.find((entry) => entry.cluster === cluster)
  if (assigned) return { kind: 'own', entry: assigned }

  const entry = candidates.find((candidate) => candidate.cluster === undefined)
  if (!entry) return { kind: 'none' }

  const rivals = listRivals(name)
  if (rivals.length === 0) return { kind: 'own', entry }
  return { kind: 'ambiguous', entry, ambiguity: { section, name: entry.name, cluster, rivals } }
}

export function listOwnHosts<Host extends EntryName>(hosts: readonly Host[], scope: ClusterScope): Host[] {
  return hosts.filter((host) => {
    const lookup = findEntry('hosts', hosts, host.name, scope)
    return lookup.kind === 'own' && lookup.entry === host
  })
}

/** The line of quorum.yaml that gives an entry to a cluster. */
export function writeEntryLine({ section, name }: Pick<Ambiguity, 'section' | 'name'>, cluster: string): string {
  if (section === 'hosts') return `hosts: [{ name: ${name}, cluster: ${cluster}, … }]`
  return `${section}: { "${cluster}/${name}": … }`
}

/** It offers a line for each cluster, since only a person knows whose machine the entry leads to. */
export function toAmbiguityError(ambiguity: Ambiguity): UserError {
  const { section, name, cluster, rivals } = ambiguity
  return new UserError('ambiguous-entry', {
    section,
    name,
    cluster,
    others: rivals.join(', '),
    line: writeEntryLine(ambiguity, cluster),
    otherLine: writeEntryLine(ambiguity, rivals[0]!),
  })
}

export const ownershipErrorsEn = {
  'ambiguous-entry': {
    says: 'The entry {name} under `{section}:` in quorum.yaml names no cluster. It may belong to {others}, so it is not used for {cluster}.',
    hint: 'Add its cluster, `{otherLine}` or `{line}`, and restart Quorum.',
  },
  'root-unproven': {
    says: 'The root login could not prove that it has reached {service}, so it was not used.',
    hint: 'Try again in half a minute. If it fails again, check `endpoint:` under `hosts:` in quorum.yaml.',
  },
} as const

export const ownershipErrorsEs = defineTranslation(ownershipErrorsEn, {
  'ambiguous-entry': {
    says: 'La entrada {name} bajo `{section}:` en quorum.yaml no indica su clúster. Puede ser de {others}, así que no se usa para {cluster}.',
    hint: 'Agrega su clúster, `{otherLine}` o `{line}`, y reinicia Quorum.',
  },
  'root-unproven': {
    says: 'La sesión de root no pudo comprobar que llegó a {service}, así que no se usó.',
    hint: 'Inténtalo de nuevo en medio minuto. Si vuelve a fallar, revisa `endpoint:` bajo `hosts:` en quorum.yaml.',
  },
})
