/**
 * Plans the `guests` section of a blueprint (a YAML file that describes a cluster). Each VM is looked up by its VMID,
 * and gets a step that creates it if it's missing.
 *
 * The whole plan is made before any step runs, so a VM's node, storage and ISO are considered available if they either
 * exist or are added by the blueprint. Otherwise the step is marked as `impossible`, with a reason. This way the user
 * learns about a missing ISO right away, instead of after the cluster and its storages have been built.
 */
import { parseConfig } from '../../cluster/guests/config/parse.ts'
import { createLine, type Preset, wantsDrivers } from '../../cluster/guests/create/presets.ts'
import { chooseBridge } from '../../cluster/guests/network.ts'
import { pickDriversIso } from '../../cluster/storage/iso.ts'
import { isUp } from '../../core/evidence/node-liveness.ts'
import { formatSize, GiB, MiB, parseSize } from '../../core/values/args.ts'
import type { GuestConfig } from '../../proxmox/port.ts'
import type { ApplyFacts } from './cluster-facts.ts'
import { downloadVolid } from './downloads.ts'
import { listClusterNodes } from './node-names.ts'
import type { Blueprint } from './schema.ts'
import { type ApplyStep, compareSettings, impossible, type StepReason, type StepTitle, todo } from './step.ts'

type BlueprintVm = Blueprint['guests'][number]

/** The job payload for the `vm-create` worker. */
interface CreatePayload {
  name: string
  node: string
  cores: number
  vmid: number
  storage: string
  diskGiB: number
  memoryMiB: number
  iso?: string
  preset?: Exclude<Preset, 'linux'>
  /** The volume ID of the ISO with the VirtIO drivers for Windows. */
  drivers?: string
  /** Set if the VM needs the drivers ISO but we haven't found one, so that the worker searches for it. */
  findDrivers?: true
}

/** Plans one step for each VM. Existing VMs are only compared, never changed; users can do that with `vm set`. */
export function guestSteps(blueprint: Blueprint, current: ApplyFacts): ApplyStep[] {
  return blueprint.guests.map((vm) => planVm(vm, blueprint, current))
}

function planVm(vm: BlueprintVm, blueprint: Blueprint, current: ApplyFacts): ApplyStep {
  const { id, name, node } = vm
  const title: StepTitle = { kind: 'guest', values: { id, name, node } }

  const existing = current.ha.guests.find(({ vmid }) => vmid === id)
  if (existing) {
    // The configuration is missing if the guest's node didn't respond.
    const config = current.configs.get(id)
    if (!config) return impossible(title, 'no-node', { node: existing.node })
    if (existing.name !== name) return impossible(title, 'vmid-taken', { id, is: existing.name })
    return compareVm(title, vm, config)
  }

  const obstacle =
    checkNode(vm, blueprint, current) ?? checkDisk(vm, blueprint, current) ?? checkIso(vm, blueprint, current)
  if (obstacle) return { title, state: 'impossible', reason: obstacle }

  const payload = buildPayload(vm, blueprint, current)
  const shell = createLine(id, {
    ...payload,
    version: current.version,
    storageType: findStorageType(vm.disk.storage, blueprint, current),
    bridge: chooseBridge(current.bridges.get(node) ?? []),
  })
  return todo(title, { worker: 'vm-create', payload, command: formatChatCommand(vm), shell })
}

function compareVm(title: StepTitle, vm: BlueprintVm, config: GuestConfig): ApplyStep {
  const actual = parseConfig(config)
  return compareSettings(title, [
    ['cores', actual.cores, vm.cores],
    ['memory', actual.memoryMiB, parseMemoryMiB(vm)],
  ])
}

/** Returns an obstacle unless the VM's node is online or is added to the cluster by an earlier step. */
function checkNode({ node }: BlueprintVm, blueprint: Blueprint, current: ApplyFacts): StepReason | undefined {
  const existing = current.ha.nodes.find(({ name }) => name === node)
  const isUsable = existing ? isUp(existing) : listClusterNodes(blueprint).includes(node)
  return isUsable ? undefined : { code: 'no-node', values: { node } }
}

/**
 * Returns an obstacle unless the storage accepts disk images and has room for this disk, or is added by an earlier
 * step. If the storage's usage is unknown, we assume that the disk fits.
 */
function checkDisk({ node, disk }: BlueprintVm, blueprint: Blueprint, current: ApplyFacts): StepReason | undefined {
  const { storage } = disk
  const existing = current.ha.storages.find((entry) => entry.storage === storage && entry.node === node)
  if (!existing) {
    return addsStorage(blueprint, storage) ? undefined : { code: 'no-storage', values: { storage, node } }
  }
  if (!existing.content.includes('images')) return { code: 'no-images', values: { storage } }
  if (existing.total === undefined || existing.used === undefined) return undefined

  const freeBytes = existing.total - existing.used
  const neededBytes = parseSize(disk.size, 'G')!
  if (freeBytes >= neededBytes) return undefined
  return { code: 'no-space', values: { storage, free: formatSize(freeBytes), need: formatSize(neededBytes) } }
}

/** Returns an obstacle unless the VM's ISO and its storage exist or are added by earlier steps. */
function checkIso({ node, iso }: BlueprintVm, blueprint: Blueprint, current: ApplyFacts): StepReason | undefined {
  if (iso === undefined) return undefined
  const isoStorage = iso.split(':')[0]!

  // If the storage's files couldn't be listed, assume that the ISO is there.
  const files = current.files.get(isoStorage)
  const isMissing = files !== undefined && !files.includes(iso)
  const willBeDownloaded = blueprint.downloads.some((download) => downloadVolid(download) === iso)
  if (isMissing && !willBeDownloaded) return { code: 'no-iso', values: { iso } }

  const hasStorage = current.storages.some(({ storage }) => storage === isoStorage)
  if (hasStorage || addsStorage(blueprint, isoStorage)) return undefined
  return { code: 'no-storage', values: { storage: isoStorage, node } }
}

function addsStorage(blueprint: Blueprint, name: string): boolean {
  return blueprint.storage.some(({ id }) => id === name)
}

function buildPayload(vm: BlueprintVm, blueprint: Blueprint, current: ApplyFacts): CreatePayload {
  const { id, name, node, cores, disk, iso, preset } = vm
  const payload: CreatePayload = {
    name,
    node,
    cores,
    vmid: id,
    storage: disk.storage,
    diskGiB: Math.max(1, Math.ceil(parseSize(disk.size, 'G')! / GiB)),
    memoryMiB: parseMemoryMiB(vm),
  }
  if (iso !== undefined) payload.iso = iso
  if (preset !== undefined && preset !== 'linux') payload.preset = preset

  if (wantsDrivers(preset)) {
    const drivers = findDriversIso(node, blueprint, current)
    if (drivers === undefined) payload.findDrivers = true
    else payload.drivers = drivers
  }
  return payload
}

/**
 * Returns the volume ID of the VirtIO drivers ISO, if there is one among the blueprint's downloads or on the storages
 * that the blueprint uses for files on this node.
 */
function findDriversIso(node: string, blueprint: Blueprint, current: ApplyFacts): string | undefined {
  const volids: string[] = []
  for (const [storage, files] of current.files) {
    const isOnNode = current.ha.storages.some((entry) => entry.storage === storage && entry.node === node)
    if (isOnNode) volids.push(...files)
  }
  return pickDriversIso([...volids, ...blueprint.downloads.map(downloadVolid)])
}

function findStorageType(name: string, blueprint: Blueprint, current: ApplyFacts): string {
  const existing = current.storages.find(({ storage }) => storage === name)
  const planned = blueprint.storage.find(({ id }) => id === name)
  const type = existing?.type ?? planned?.type ?? 'unknown'

  // In a blueprint, type `ceph` means "set up Ceph". Proxmox then lists the pool as a storage of type `rbd`.
  return type === 'ceph' ? 'rbd' : type
}

function parseMemoryMiB({ memory }: BlueprintVm): number {
  return Math.floor(parseSize(memory, 'M')! / MiB)
}

/** Returns the chat command that a user would type to create the same VM. */
function formatChatCommand({ id, name, node, cores, memory, disk, iso, preset }: BlueprintVm): string {
  const options = [
    `vmid:${id}`,
    `node:${node}`,
    `cores:${cores}`,
    `memory:${memory}`,
    `disk:${disk.storage}:${disk.size}`,
  ]
  if (iso !== undefined) options.push(`iso:${iso}`)
  if (preset !== undefined) options.push(`preset:${preset}`)
  return `vm create ${name} ${options.join(' ')}`
}
