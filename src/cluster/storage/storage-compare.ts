/**
 * Compares storages with each other, and with the settings that a user asked for.
 *
 * Proxmox allows two storages with different names to point to the same data, for example when an NFS export is added
 * twice. Any check of who uses a volume, or of what fails together, then has to cover both names.
 */
import { dataKeys, type StorageParams, type StorageSettings } from './storage-params.ts'

interface StorageLocation {
  type: string
  /** The storage's options, keyed by their names in the Proxmox API. */
  options: StorageParams
}

/** Returns whether two storages point to the same data, so that deleting a file on one deletes it on both. */
export function hasSameData(a: StorageLocation, b: StorageLocation): boolean {
  if (a.type !== b.type) return false

  const locatingKeys = dataKeys(a.type) ?? Object.keys(a.options)
  // Ignore `base` if either side omits it. A volume group is identified by its name, and a storage only has a `base` if
  // the group was created along with it.
  const isOmittedBase = (key: string) =>
    key === 'base' && (a.options.base === undefined || b.options.base === undefined)
  return locatingKeys.every((key) => isOmittedBase(key) || a.options[key] === b.options[key])
}

/** Returns `name`, followed by the names of all other storages that point to the same data. */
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
  /** If omitted, the storage is enabled on all nodes. */
  nodes?: readonly string[]
  shared: boolean
  disabled: boolean
}

/** Contains only the settings that change. */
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

/** Lists the parameters that differ from an existing storage, as `storage update` arguments such as `nodes:pve1`. */
export function listDifferences(current: CurrentSettings, { content, nodes, shared }: StorageParams): string[] {
  const wanted = {
    content: String(content).split(','),
    nodes: nodes === undefined ? null : String(nodes).split(','),
    shared: shared === undefined ? undefined : shared === true,
  }
  return Object.entries(changedSettings(current, wanted)).map(([name, value]) => `${name}:${value ?? 'all'}`)
}
