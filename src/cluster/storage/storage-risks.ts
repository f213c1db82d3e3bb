import { fill, type Values } from '../../core/language.ts'
import type { Words } from '../../core/ports.ts'
import type { Node, Proxmox, StorageConfig, StorageOnNode } from '../../proxmox/port.ts'
import { storagesInUse } from '../guests/config/parse.ts'
import { type HaSite, sidOf } from '../guests/ha-state.ts'
import { allowedNodesIn } from '../ha/affinity.ts'
import { findStartBlockers, isLocalStorage } from '../ha/prediction/start-blockers.ts'
import { readStartFacts } from '../ha/prediction/start-facts.ts'
import { readConfigs, withoutOfflineNodes } from './storage-users.ts'

/** A problem that HA or a disk failure would cause. */
export interface StorageRisk {
  code: keyof Words['storage']['risks']
  storage: string
  values: Values
}

export const describeRisk = ({ code, values }: StorageRisk, { storage: { risks } }: Words): string =>
  fill(risks[code], values)

type Nodes = readonly Pick<Node, 'name' | 'status'>[]

/** The risks of one storage. */
export const risksOf = async (proxmox: Proxmox, site: HaSite, section: StorageConfig, signal: AbortSignal) =>
  (await storageRisks(proxmox, site, [section], signal)).filter(({ storage }) => storage === section.storage)

/** The risks of these storages, for the HA guests of the cluster and for the data itself. */
export async function storageRisks(
  proxmox: Proxmox,
  site: HaSite,
  sections: readonly StorageConfig[],
  signal: AbortSignal,
): Promise<StorageRisk[]> {
  const risks = [haRisks(proxmox, site, sections, signal), redundancyRisks(proxmox, sections, site.nodes, signal)]
  return (await Promise.all(risks)).flat()
}

/** A disk of an HA guest that is not available on some nodes where HA may start the guest. */
interface MissingDisk extends Pick<StorageRisk, 'code' | 'storage'> {
  /** Those nodes, as text. */
  nodes: string
  guest: string
  /** The node on which the guest is now. */
  node: string
}

async function haRisks(proxmox: Proxmox, site: HaSite, sections: readonly StorageConfig[], signal: AbortSignal) {
  const managed = site.guests.filter((guest) => site.managed.some(({ sid }) => sid === sidOf(guest)))
  if (managed.length === 0) return []
  const configs = await readConfigs(proxmox, withoutOfflineNodes(managed, site.nodes), signal)
  const current = await readStartFacts(
    proxmox,
    configs.map(({ config }) => config),
    signal,
  )
  // The sections may have a change that is only planned.
  const facts = { ...current, storages: [...sections] }
  const allowedNodes = allowedNodesIn(site)
  const missing = configs.flatMap(({ guest, config }): MissingDisk[] => {
    const targets = allowedNodes(sidOf(guest)).filter((node) => node !== guest.node)
    const about = { guest: `${guest.name} (${guest.vmid})`, node: guest.node }
    const inUse = storagesInUse(config)
    const byConfig = findStartBlockers(guest, config, facts, targets).filter(({ values }) =>
      inUse.some(({ key }) => key === values.key),
    )
    const storages = new Set(inUse.map(({ storage }) => storage))
    for (const { values } of byConfig) storages.delete(values.storage)
    return [
      ...byConfig.map(({ code, values: { storage, nodes } }): MissingDisk => {
        if (code === 'ha-no-replica' || code === 'ha-start-unknown')
          return { code: 'unreplicated', storage, nodes, ...about }
        if (code !== 'ha-storage' && isLocalStorage(storage, facts))
          return { code: 'local', storage, nodes: '', ...about }
        return { code: 'limited', storage, nodes, ...about }
      }),
      ...[...storages].flatMap((storage): MissingDisk[] => {
        const nodes = unreachedOn(storage, targets, site)
        return nodes.length > 0 ? [{ code: 'unreached', storage, nodes: nodes.join(', '), ...about }] : []
      }),
    ]
  })
  return mergeGuests(missing)
}

/** Those of the nodes that are online and cannot use the storage now. */
export function unreachedOn(
  storage: string,
  nodes: readonly string[],
  site: { nodes: Nodes; storages: readonly StorageOnNode[] },
): string[] {
  const online = site.nodes.filter(({ name, status }) => status === 'online' && nodes.includes(name))
  return site.storages
    .filter((one) => one.storage === storage && one.status !== 'available')
    .map(({ node }) => node)
    .filter((node) => online.some(({ name }) => name === node))
}

/** One risk for all guests with the same problem on the same storage. */
function mergeGuests(missing: readonly MissingDisk[]): StorageRisk[] {
  const groups = new Map<string, MissingDisk[]>()
  for (const one of missing) {
    const key = `${one.code} ${one.storage} ${one.nodes}`
    groups.set(key, [...(groups.get(key) ?? []), one])
  }
  const listed = (names: string[]) => [...new Set(names)].sort().join(', ')
  return [...groups.values()].map((all) => {
    const { code, storage, nodes } = all[0]!
    const guests = listed(all.map(({ guest }) => guest))
    return { code, storage, values: { storage, nodes, guests, node: listed(all.map(({ node }) => node)) } }
  })
}

/** Disks without redundancy. Proxmox reports this for ZFS pools and for volume groups with several disks. */
export async function redundancyRisks(
  proxmox: Proxmox,
  sections: readonly StorageConfig[],
  nodes: Nodes,
  signal: AbortSignal,
): Promise<StorageRisk[]> {
  const risks = sections
    .filter(({ disabled, shared }) => !disabled && !shared)
    .flatMap((section) =>
      nodes
        .filter(({ name, status }) => status === 'online' && (section.nodes?.includes(name) ?? true))
        .map(({ name }) => readDiskRisks(proxmox, section, name, signal)),
    )
  return (await Promise.all(risks)).flat()
}

async function readDiskRisks(
  proxmox: Proxmox,
  { storage, type, options }: StorageConfig,
  node: string,
  signal: AbortSignal,
): Promise<StorageRisk[]> {
  const risk = (code: StorageRisk['code'], values: Values): StorageRisk => {
    return { code, storage, values: { storage, node, ...values } }
  }
  try {
    if (type === 'zfspool' && options.pool !== undefined) {
      const [pool = ''] = options.pool.split('/')
      const { state, vdevs } = await proxmox.zfsPool(node, pool, { signal })
      const hasSingleDisk = vdevs.some(({ isDisk }) => isDisk)
      return [
        ...(hasSingleDisk ? [risk(vdevs.length === 1 ? 'single' : 'striped', { pool, count: vdevs.length })] : []),
        ...(state === 'ONLINE' ? [] : [risk('degraded', { pool, state })]),
      ]
    }
    if (type === 'lvm' || type === 'lvmthin') {
      const vg = options.vgname ?? ''
      const disks = (await proxmox.volumeGroups(node, { signal })).find(({ name }) => name === vg)?.disks ?? []
      const devices = disks.map(({ device }) => device).join(', ')
      return disks.length > 1 ? [risk('spanned', { vg, count: disks.length, disks: devices })] : []
    }
    return []
  } catch {
    return [risk('unlooked', { nodes: node })]
  }
}
