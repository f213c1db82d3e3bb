/**
 * Compares storages with each other and with wanted settings.
 *
 * Proxmox allows two storages with different names on the same data, such as one NFS export that was added twice. A
 * check of who uses a volume, or of what fails together, must then cover both names.
 */
import { dataKeys, type StorageParams, type StorageSettings } from './storage-params.ts'

interface StorageLocation {
  type: string
  /** The keys are those of the Proxmox API. */
  options: StorageParams
}

/** Whether two storages have the same data: deleting a file on one deletes it on both. */
export function hasSameData(a: StorageLocation, b: StorageLocation): boolean {
  if (a.type !== b.type) return false

  const locatingKeys = dataKeys(a.type) ?? Object.keys(a.options)
  // The name locates a volume group. A storage has a `base` only if the group was created together with it.
  const isOmittedBase = (key: string) =>
    key === 'base' && (a.options.base === undefined || b.options.base === undefined)
  return locatingKeys.every((key) => isOmittedBase(key) || a.options[key] === b.options[key])
}

/** The name of a storage, followed by the names of all others with the same data. */
export function listNamesWithSameData(
  sections: readonly (StorageLocation & { storage: string })[],
  name: string,
): string[] {
  const section = sections.find(({ storage }) => storage === name)
  if (!section) return [name]

  const others = sections.filter((other) => other !== section && hasSameData(other, section))
  return [name, ...others.map(({ storage }) => storage)]
}

interface CurrentSettings {
  content: readonly string[]
  /** A storage without this list is on all nodes. */
  nodes?: readonly string[]
  shared: boolean
  disabled: boolean
}

/** Has a key only for each setting that changes. */
export type ChangedSettings = { [Name in keyof StorageSettings]: Exclude<StorageSettings[Name], undefined> }

export function changedSettings(current: CurrentSettings, wanted: StorageSettings): ChangedSettings {
  const { content, nodes, shared, disabled } = wanted

  const changed: ChangedSettings = {}
  if (content !== undefined && !hasSameItems(content, current.content)) changed.content = content
  if (nodes !== undefined && !hasSameItems(nodes ?? [], current.nodes ?? [])) changed.nodes = nodes
  if (shared !== undefined && shared !== current.shared) changed.shared = shared
  if (disabled !== undefined && disabled !== current.disabled) changed.disabled = disabled
  return changed
}

const hasSameItems = (a: readonly string[], b: readonly string[]): boolean =>
  a.toSorted().join(',') === b.toSorted().join(',')

/** The settings of an existing storage that differ from these parameters, as `storage update` takes them: `nodes:pve1`. */
export function listDifferences(current: CurrentSettings, { content, nodes, shared }: StorageParams): string[] {
  const wanted = {
    content: String(content).split(','),
    nodes: nodes === undefined ? null : String(nodes).split(','),
    shared: shared === undefined ? undefined : shared === true,
  }
  return Object.entries(changedSettings(current, wanted)).map(([name, value]) => `${name}:${value ?? 'all'}`)
}
