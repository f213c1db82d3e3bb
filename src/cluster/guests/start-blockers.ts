/**
 * Finds out on which other nodes a guest could start, and what prevents it on the rest.
 *
 * Every node has every guest's configuration, but not necessarily what that refers to: a disk on a local storage, an
 * ISO image, a passed-through device or a network bridge. Proxmox's high availability (HA) does not check this before
 * it recovers a guest on another node, so the start fails there.
 *
 * For example, `scsi0` on `local-lvm` blocks all other nodes, while a ZFS disk that is replicated to pve2 blocks all
 * but pve2. What cannot be read gives `ha-start-unknown`, so that it does not pass for safe.
 */
import type { GuestConfig, GuestRef, ResourceMapping } from '../../proxmox/port.ts'
import { getStorageKey, hasLostStorage } from '../storage/lost-storages.ts'
import type { Device, MappedDevice } from './config/devices.ts'
import { type Disk, type Drive, sourceOf } from './config/drives.ts'
import { parseConfig } from './config/parse.ts'
import { type Replica, type StartFacts, type StartRead, supportsReplication } from './start-facts.ts'

/** Something that prevents the start of a guest on another node. With `ha-start-unknown`, it may or may not. */
export interface StartBlocker {
  code:
    | 'ha-template'
    | 'ha-local-disk'
    | 'ha-no-replica'
    | 'ha-cdrom'
    | 'ha-storage'
    | 'ha-host-file'
    | 'ha-snippet'
    | 'ha-passthrough'
    | 'ha-mapping'
    | 'ha-bridge'
    | 'ha-start-unknown'
  /** It is unknown because an answer did not come in time. */
  isLate?: true
  values: {
    key: string
    /** The storage, path, mapping or bridge that `key` names. */
    storage: string
    /** The nodes on which it cannot start, separated by commas. If it is empty, that is all other nodes. */
    nodes: string
  }
  /** A replication job would remove this `ha-local-disk`. */
  isReplicable?: true
  /** The configuration is right, but these nodes cannot use the storage now. */
  isOutage?: true
}

type BlockerCode = StartBlocker['code']

/** What prevents the start on this node. A certain reason comes before an unknown one. */
export function findBlocker(blockers: readonly StartBlocker[], node: string): StartBlocker | undefined {
  const nodeBlockers = blockers.filter(({ values: { nodes } }) => nodes === '' || nodes.split(', ').includes(node))
  return nodeBlockers.find(({ code }) => code !== 'ha-start-unknown') ?? nodeBlockers[0]
}

/**
 * Says where a guest can start without anything being copied first, as after the failure of its node: on each of `nodes` that
 * no blocker names. Its own node is not judged.
 */
export function findStartBlockers(
  guest: Pick<GuestRef, 'vmid' | 'node'>,
  config: GuestConfig,
  facts: StartFacts,
  nodes: readonly string[],
): StartBlocker[] {
  const { isTemplate, drives, disks, devices, nics, snippets } = parseConfig(config)
  const targets = nodes.filter((node) => node !== guest.node)
  const blockers: StartBlocker[] = []

  function findDecidingRead(key: string): StartRead {
    if (nics.some((nic) => nic.key === key)) return 'bridges'
    return devices.some((device) => device.key === key) ? 'mappings' : 'replicas'
  }

  /** Adds one blocker for each kind of problem that a drive, device or NIC has on the other nodes. */
  function addBlockers(
    key: string,
    storage: string,
    judge: (node: string) => BlockerCode | undefined,
    marks: Pick<StartBlocker, 'isOutage'> = {},
  ): void {
    const codes = new Set(targets.flatMap((node) => judge(node) ?? []))
    for (const code of codes) {
      const blockedNodes = targets.filter((node) => judge(node) === code)
      const blocker: StartBlocker = { code, values: { key, storage, nodes: blockedNodes.join(', ') }, ...marks }
      if (code === 'ha-local-disk' && disks.some((disk) => disk.key === key && canReplicate(disk, facts))) {
        blocker.isReplicable = true
      }
      if (code === 'ha-start-unknown' && facts.lateReads?.has(findDecidingRead(key))) blocker.isLate = true
      blockers.push(blocker)
    }
  }

  function addOutage(key: string, storage: string, code: BlockerCode, isConfigured: (node: string) => boolean): void {
    const { storageFaults } = facts
    if (!storageFaults?.size) return

    const judge = (node: string): BlockerCode | undefined => {
      const fault = storageFaults.get(getStorageKey({ node, storage }))
      if (fault === undefined || !isConfigured(node)) return undefined
      return fault === 'lost' ? code : 'ha-start-unknown'
    }
    addBlockers(key, storage, judge, { isOutage: true })
  }

  if (isTemplate) blockers.push({ code: 'ha-template', values: { key: '', storage: '', nodes: '' } })

  for (const drive of drives) {
    const storage = 'storage' in drive ? drive.storage : undefined
    addBlockers(drive.key, storage ?? sourceOf(drive), (node) => judgeDrive(drive, guest.vmid, node, facts))
    if (storage === undefined || drive.kind === 'unused') continue

    const isConfigured = (node: string) => judgeDrive(drive, guest.vmid, node, facts) === undefined
    addOutage(drive.key, storage, drive.kind === 'cdrom' ? 'ha-cdrom' : 'ha-storage', isConfigured)
  }

  // Quorum's tokens may not list snippets, so a copy on the local storage of another node cannot be seen.
  for (const { key, volid, storage } of snippets) {
    const isSharedWith = (node: string) => !isLocalStorage(storage, facts) && hasStorage(node, storage, facts)
    addBlockers(key, volid, (node) => (isSharedWith(node) ? undefined : 'ha-snippet'))
    addOutage(key, storage, 'ha-storage', isSharedWith)
  }

  for (const device of devices) {
    const mapping = device.kind === 'mapped' ? device.mapping : ''
    addBlockers(device.key, mapping, (node) => judgeDevice(device, node, facts))
  }

  for (const { key, bridge = '' } of nics) {
    addBlockers(key, bridge, (node) => judgeBridge(bridge, node, facts))
  }

  return blockers
}

/** What is left of the blockers when HA migrates the guest: it copies a local disk to any node that has its storage. */
export function blockersAfterCopy(blockers: readonly StartBlocker[], facts: StartFacts): StartBlocker[] {
  return blockers.flatMap((blocker): StartBlocker[] => {
    const { code, values } = blocker
    if (code !== 'ha-local-disk' && code !== 'ha-no-replica') return [blocker]

    const nodesWithoutStorage = values.nodes
      .split(', ')
      .filter(
        (node) => !hasStorage(node, values.storage, facts) || hasLostStorage(facts.storageFaults, node, values.storage),
      )
    return nodesWithoutStorage.length === 0
      ? []
      : [{ code: 'ha-storage', values: { ...values, nodes: nodesWithoutStorage.join(', ') } }]
  })
}

function judgeDrive(drive: Drive, vmid: number, node: string, facts: StartFacts): BlockerCode | undefined {
  switch (drive.kind) {
    case 'unused':
      return undefined
    case 'bind-mount':
    case 'physical-disk':
      return drive.isMarkedShared ? undefined : 'ha-host-file'
    case 'cloud-init':
      // Each start writes this drive again, and creates its volume if the node has none.
      return hasStorage(node, drive.storage, facts) ? undefined : 'ha-storage'
    case 'cdrom':
      if (drive.disc === 'none') return undefined
      if (drive.storage === undefined || isLocalStorage(drive.storage, facts)) return 'ha-cdrom'
      return hasStorage(node, drive.storage, facts) ? undefined : 'ha-cdrom'
    default:
      return judgeDisk(drive, vmid, node, facts)
  }
}

function judgeDisk(disk: Disk, vmid: number, node: string, facts: StartFacts): BlockerCode | undefined {
  if (isLocalDisk(disk, facts)) {
    if (!canReplicate(disk, facts)) return 'ha-local-disk'
    if (facts.replicas === 'unknown') return 'ha-start-unknown'

    const replicas = facts.replicas.filter((replica) => replica.vmid === vmid)
    if (replicas.length === 0) return 'ha-local-disk'
    if (!replicas.some((replica) => replica.node === node)) return 'ha-no-replica'
  }

  return hasStorage(node, disk.storage, facts) ? undefined : 'ha-storage'
}

function judgeDevice(device: Device, node: string, facts: StartFacts): BlockerCode | undefined {
  if (device.kind !== 'mapped') return device.kind === 'host' ? 'ha-passthrough' : undefined

  const mapping = findMapping(device, facts)
  if (!mapping) return 'ha-start-unknown'
  return mapping.nodes.includes(node) ? undefined : 'ha-mapping'
}

/** A bridge that no node lists may only be hidden from the token. */
function judgeBridge(bridge: string, node: string, { bridges }: StartFacts): BlockerCode | undefined {
  if (bridges.get(node) === 'unknown') return 'ha-start-unknown'

  const isVisible = [...bridges.values()].some((names) => names !== 'unknown' && names.includes(bridge))
  return isVisible && bridges.get(node)?.includes(bridge) === false ? 'ha-bridge' : undefined
}

const findMapping = (device: MappedDevice, { mappings }: StartFacts): ResourceMapping | undefined =>
  mappings.find(({ type, id }) => type === device.mappingType && id === device.mapping)

const hasStorage = (node: string, name: string, { storages }: StartFacts): boolean =>
  storages.some(({ storage, disabled, nodes }) => storage === name && !disabled && (nodes?.includes(node) ?? true))

export const isLocalStorage = (name: string, { storages }: StartFacts): boolean =>
  storages.some(({ storage, shared }) => storage === name && !shared)

export const isLocalDisk = (disk: Disk, facts: StartFacts): boolean =>
  !disk.isMarkedShared && isLocalStorage(disk.storage, facts)

const canReplicate = (disk: Disk, { storages }: StartFacts): boolean =>
  disk.allowsReplication && storages.some((section) => section.storage === disk.storage && supportsReplication(section))

/** The replicas from which the guest would start on other nodes. A guest whose disks are all shared uses none. */
export function replicasOf(vmid: number, config: GuestConfig, facts: StartFacts): Replica[] {
  if (facts.replicas === 'unknown' || !parseConfig(config).disks.some((disk) => isLocalDisk(disk, facts))) return []
  return facts.replicas.filter((replica) => replica.vmid === vmid)
}

/** The keys of the mapped devices with which a VM can change its node only while it is stopped. */
export const findOfflineOnlyDevices = (config: GuestConfig, facts: StartFacts): string[] =>
  parseConfig(config)
    .devices.filter((device) => device.kind === 'mapped' && !findMapping(device, facts)?.allowsLiveMigration)
    .map(({ key }) => key)
