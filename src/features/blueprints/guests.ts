/**
 * Compares the VMs of a blueprint (a YAML file that describes a cluster) with the cluster, and plans the missing ones.
 *
 * A VM is identified by its VMID. The whole plan is made before any step runs, so a VM's node, storage or ISO counts as
 * available if it exists or if the blueprint adds it. Otherwise the step is `impossible`, with the reason. That way a
 * missing ISO is reported at once, and not after the cluster and its storages have been built.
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

/** What the worker `vm-create` is told. */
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
  /** The volume id of the ISO with the VirtIO drivers for Windows. */
  drivers?: string
  /** Makes the worker look for that ISO itself. */
  findDrivers?: true
}

/** Plans one step for each VM. An existing VM is compared and never changed; `vm set` can do that. */
export function guestSteps(blueprint: Blueprint, current: ApplyFacts): ApplyStep[] {
  return blueprint.guests.map((vm) => planVm(vm, blueprint, current))
}

function planVm(vm: BlueprintVm, blueprint: Blueprint, current: ApplyFacts): ApplyStep {
  const { id, name, node } = vm
  const title: StepTitle = { kind: 'guest', values: { id, name, node } }

  const existing = current.ha.guests.find(({ vmid }) => vmid === id)
  if (existing) {
    // A configuration can only be read while the guest's node answers.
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

/** The node must be online, or be added to the cluster by an earlier step. */
function checkNode({ node }: BlueprintVm, blueprint: Blueprint, current: ApplyFacts): StepReason | undefined {
  const existing = current.ha.nodes.find(({ name }) => name === node)
  const isUsable = existing ? isUp(existing) : listClusterNodes(blueprint).includes(node)
  return isUsable ? undefined : { code: 'no-node', values: { node } }
}

/** The storage must take disk images and have room for this one, or be added by an earlier step. */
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

/** The ISO and its storage must exist, or be added by earlier steps. */
function checkIso({ node, iso }: BlueprintVm, blueprint: Blueprint, current: ApplyFacts): StepReason | undefined {
  if (iso === undefined) return undefined
  const isoStorage = iso.split(':')[0]!

  // If the files of the storage cannot be listed, the ISO is assumed to be there.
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

/** Looks among the files that the node has on the blueprint's storages, and among those that the blueprint downloads. */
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

  // In a blueprint `ceph` stands for setting up Ceph, whose pool Proxmox then lists as a storage of type `rbd`.
  return type === 'ceph' ? 'rbd' : type
}

function parseMemoryMiB({ memory }: BlueprintVm): number {
  return Math.floor(parseSize(memory, 'M')! / MiB)
}

/** The command that a person would type to create the same VM. */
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
