import { dataKeys, type StorageParams, type StorageSettings } from './storage-params.ts'

interface Data {
  type: string
  /** Keys as Proxmox names them. */
  options: StorageParams
}

/** Whether two storages have the same data: a file deleted on one is gone on both. */
export const hasSameData = (a: Data, b: Data): boolean =>
  a.type === b.type && (dataKeys(a.type) ?? Object.keys(a.options)).every((key) => a.options[key] === b.options[key])

/** The names of a storage and of all others with the same data. */
export function namesOfData(sections: readonly (Data & { storage: string })[], storage: string): string[] {
  const own = sections.find((one) => one.storage === storage)
  const others = sections.filter((one) => own && one !== own && hasSameData(one, own))
  return [storage, ...others.map((one) => one.storage)]
}

interface CurrentSettings {
  content: readonly string[]
  /** Absent: all nodes. */
  nodes?: readonly string[]
  shared: boolean
  disabled: boolean
}

/** Only the settings that differ from the current ones. */
export function changedSettings(
  current: CurrentSettings,
  { content, nodes, shared, disabled }: StorageSettings,
): { [K in keyof StorageSettings]: Exclude<StorageSettings[K], undefined> } {
  const sorted = (list: readonly string[] | null | undefined) => [...(list ?? [])].sort().join(',')
  return {
    ...(content === undefined || sorted(content) === sorted(current.content) ? {} : { content }),
    ...(nodes === undefined || sorted(nodes) === sorted(current.nodes) ? {} : { nodes }),
    ...(shared === undefined || shared === current.shared ? {} : { shared }),
    ...(disabled === undefined || disabled === current.disabled ? {} : { disabled }),
  }
}

/** The settings of an existing storage that differ from these parameters, as `storage update` takes them: `nodes:pve1`. */
export function differencesOf(current: CurrentSettings, { content, nodes, shared }: StorageParams): string[] {
  const wanted = {
    content: String(content).split(','),
    nodes: nodes === undefined ? null : String(nodes).split(','),
    shared: shared === undefined ? undefined : shared === true,
  }
  return Object.entries(changedSettings(current, wanted)).map(([name, value]) => `${name}:${value ?? 'all'}`)
}
