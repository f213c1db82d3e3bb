/**
 * Finds ambiguous entries in `quorum.yaml` for `doctor`, Quorum's self-test.
 *
 * Hosts, power devices and probes are configured by node name or guest ID, and the cluster is optional. If two clusters
 * both have a node called pve1, an entry for `pve1` could mean either machine. We report each such entry and suggest a
 * corrected line for every cluster that it could belong to.
 */
import { sidOf } from '../../cluster/guests/ha-state.ts'
import { type Ambiguity, equalsIgnoringCase, writeEntryLine } from '../../cluster/nodes/ownership.ts'
import { listEntries } from '../../config/entry-keys.ts'
import type { Config } from '../../config.ts'
import { mapObserved, type Observed, observe, unobserved } from '../../core/observed.ts'
import type { Proxmox } from '../../proxmox/port.ts'
import { type CheckResult, type DoctorTexts, result } from './say.ts'

export type ConfiguredEntries = Pick<Config, 'hosts' | 'power' | 'probes'>
type Entry = Pick<Ambiguity, 'section' | 'name'>

interface ClusterNames {
  cluster: string
  /** The cluster's node names and guest IDs (such as `vm:100`), or the reason why they couldn't be read. */
  names: Observed<string[]>
}

/**
 * Returns a result for each entry that is, or may be, ambiguous. Each cluster's `read` is its read-only API client, or
 * `undefined` if there is none.
 */
export async function entryChecks(
  configured: ConfiguredEntries | undefined,
  clusters: readonly { name: string; read: Proxmox | undefined }[],
  signal: AbortSignal,
  translate: DoctorTexts,
): Promise<CheckResult[]> {
  const entries = configured ? listEntriesWithoutCluster(configured) : []
  if (clusters.length < 2 || entries.length === 0) return []

  const namesByCluster = await Promise.all(
    clusters.map(async ({ name, read }) => ({ cluster: name, names: await readNames(read, signal) })),
  )
  return entries.flatMap((entry) => checkEntry(entry, namesByCluster, translate))
}

function listEntriesWithoutCluster({ hosts, power, probes }: ConfiguredEntries): Entry[] {
  const sections = { hosts, power: listEntries(power), probes: listEntries(probes) }
  return (['hosts', 'power', 'probes'] as const).flatMap((section) =>
    sections[section].filter(({ cluster }) => cluster === undefined).map(({ name }) => ({ section, name })),
  )
}

async function readNames(proxmox: Proxmox | undefined, signal: AbortSignal): Promise<Observed<string[]>> {
  if (!proxmox) return unobserved('no-answer')

  const resources = await observe(proxmox.resources({ signal }))
  return mapObserved(resources, ({ nodes, guests }) => [...nodes.map(({ name }) => name), ...guests.map(sidOf)])
}

/**
 * Reports a failure if several clusters have the entry's name, and `unknown` if that depends on a cluster that we
 * couldn't read. Returns no result if at most one cluster could match.
 */
function checkEntry(entry: Entry, namesByCluster: readonly ClusterNames[], translate: DoctorTexts): CheckResult[] {
  const hasName = ({ names }: ClusterNames) =>
    names.isKnown && names.value.some((name) => equalsIgnoringCase(name, entry.name))
  const matchingClusters = namesByCluster.filter(hasName).map(({ cluster }) => cluster)
  const unreadClusters = namesByCluster.filter(({ names }) => !names.isKnown).map(({ cluster }) => cluster)
  const candidates = [...matchingClusters, ...unreadClusters]
  if (candidates.length < 2) return []

  const checkName = `${entry.section}: ${entry.name}`
  const nextSteps = [translate('entryFix'), ...candidates.map((cluster) => `# ${writeEntryLine(entry, cluster)}`)]
  if (matchingClusters.length > 1)
    return [
      result('fail', checkName, translate('entryAmbiguous', { clusters: matchingClusters.join(', ') }), ...nextSteps),
    ]
  return [
    result('unknown', checkName, translate('entryUnknown', { clusters: unreadClusters.join(', ') }), ...nextSteps),
  ]
}
