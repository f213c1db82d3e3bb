/**
 * Determines which cluster an entry under `hosts`, `power` or `probes` in quorum.yaml belongs to.
 *
 * Node names and VMIDs are only unique within a cluster, and most clusters have a pve1 and a VM 100. An entry can
 * therefore specify its cluster, as in `power: { test/pve2: … }`. An entry without a cluster is only used if no other
 * cluster can have that name. Otherwise we reject it as ambiguous, because it could point to another cluster's machine.
 */

import { UserError } from '../../core/errors.ts'
import { defineTranslation } from '../../core/language.ts'

export interface EntryName {
  /** A node name, or a guest ID such as `vm:100`. */
  name: string
  cluster?: string | undefined
}

export interface Ambiguity {
  section: 'hosts' | 'power' | 'probes'
  name: string
  /** The cluster that wants to use the entry. */
  cluster: string
  /** The other clusters that the entry might belong to. */
  rivals: readonly string[]
}

/** The cluster for which entries are looked up, and a way to detect name clashes with the other clusters. */
export interface ClusterScope {
  cluster: string
  /** Returns the other clusters that have a node or guest with this name, or whose names we don't know. */
  listRivals(name: string): string[]
}

/** The result of `findEntry`. `own` means that the entry belongs to the cluster in scope. */
export type Lookup<Entry> =
  { kind: 'own'; entry: Entry } | { kind: 'ambiguous'; entry: Entry; ambiguity: Ambiguity } | { kind: 'none' }

export const equalsIgnoringCase = (a: string, b: string): boolean => a.toLowerCase() === b.toLowerCase()

/** Creates the scope of `cluster`. `namesIn` returns the node and guest names of another of the `clusters`. */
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

/** The scope for an installation with a single cluster, where no name can be ambiguous. */
export const onlyCluster: ClusterScope = { cluster: '', listRivals: () => [] }

/** Finds the cluster's entry for `name`, preferring one that specifies the cluster over one that specifies none. */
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

/** Returns the `hosts` entries that unambiguously belong to the cluster in scope. */
export function listOwnHosts<Host extends EntryName>(hosts: readonly Host[], scope: ClusterScope): Host[] {
  return hosts.filter((host) => {
    const lookup = findEntry('hosts', hosts, host.name, scope)
    return lookup.kind === 'own' && lookup.entry === host
  })
}

/** Returns an example line for quorum.yaml that assigns the entry to `cluster`. */
export function writeEntryLine({ section, name }: Pick<Ambiguity, 'section' | 'name'>, cluster: string): string {
  if (section === 'hosts') return `hosts: [{ name: ${name}, cluster: ${cluster}, … }]`
  return `${section}: { "${cluster}/${name}": … }`
}

/**
 * Builds the error for an ambiguous entry. It suggests one configuration line for this cluster and one for the first
 * rival, because only the user knows which cluster the machine is in.
 */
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
