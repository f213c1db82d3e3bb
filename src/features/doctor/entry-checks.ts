/**
 * The check of `doctor` for ambiguous entries in quorum.yaml.
 *
 * Hosts, power devices and probes are configured by the name of a node or guest, and may leave out the cluster. If two
 * clusters both have a node pve1, such an entry does not say which machine it means. The check names these entries and
 * prints the corrected line for each candidate.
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
  /** Its nodes and guests. */
  names: Observed<string[]>
}

export async function entryChecks(
  configured: ConfiguredEntries | undefined,
  clusters: readonly { name: string; read: Proxmox | undefined }[],
  signal: AbortSignal,
  translate: DoctorTexts,
): Promise<CheckResult[]> {
  const entries = configured ? listEntriesWithoutCluster(configured) : []
  if (clusters.length < 2 || entries.length === 0) return []

  const readings = await Promise.all(
    clusters.map(async ({ name, read }) => ({ cluster: name, names: await readNames(read, signal) })),
  )
  return entries.flatMap((entry) => checkEntry(entry, readings, translate))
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

function checkEntry(entry: Entry, readings: readonly ClusterNames[], translate: DoctorTexts): CheckResult[] {
  const hasName = ({ names }: ClusterNames) =>
    names.isKnown && names.value.some((name) => equalsIgnoringCase(name, entry.name))
  const matchingClusters = readings.filter(hasName).map(({ cluster }) => cluster)
  const unreadClusters = readings.filter(({ names }) => !names.isKnown).map(({ cluster }) => cluster)
  const candidates = [...matchingClusters, ...unreadClusters]
  if (candidates.length < 2) return []

  const what = `${entry.section}: ${entry.name}`
  const next = [translate('entryFix'), ...candidates.map((cluster) => `# ${writeEntryLine(entry, cluster)}`)]
  if (matchingClusters.length > 1)
    return [result('fail', what, translate('entryAmbiguous', { clusters: matchingClusters.join(', ') }), ...next)]
  return [result('unknown', what, translate('entryUnknown', { clusters: unreadClusters.join(', ') }), ...next)]
}
