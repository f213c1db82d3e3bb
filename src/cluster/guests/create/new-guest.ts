/**
 * The planning logic that `vm create` and `ct create` share. It chooses whatever the user didn't specify (first the
 * node, then a storage and a network bridge on that node) and describes the result. It only reads the cluster.
 *
 * Requests that can't work are rejected, such as a VMID that is already taken. Questionable ones only get a warning: a
 * name that another guest already has, local storage from which no other node could recover the guest, or a node with
 * little free memory.
 */
import type { z } from 'zod'
import type { JobPlan } from '../../../core/command.ts'
import { UserError } from '../../../core/errors.ts'
import { readResources } from '../../../core/guests/find.ts'
import { interpolate } from '../../../core/language.ts'
import { type Field, optionalField } from '../../../core/message.ts'
import type { GuestPlacement } from '../../../core/order.ts'
import type { Strings } from '../../../core/ports.ts'
import { arg, type DiskArgument, formatSize, GiB, MiB } from '../../../core/values/args.ts'
import type { GuestNetwork, GuestRef, Resources, StorageOnNode } from '../../../proxmox/port.ts'
import type { Iso } from '../../storage/iso.ts'
import { checkAddresses } from '../address-check.ts'
import { printOptions } from '../config/grammar.ts'
import { parseFixedAddresses } from '../config/nics.ts'
import { lifetimeField } from '../expiry/expiry.ts'
import type { WithStrings } from '../guest-command.ts'
import { chooseConnection, describeNic, nicArgs, refuseUnfitBridge } from '../network.ts'
import { warnOfLocalStorage } from '../site-advice.ts'
import { formatTags } from '../tags.ts'
import { chooseNode, type Requirements, warnOfLowMemory } from './choose-node.ts'
import { pickStorage } from './choose-storage.ts'
import { readClosedNodes, warnOfClosedNode } from './closed-nodes.ts'
import { parseSshKeys } from './cloud-init.ts'
import { checkRoom, refuseInactiveStorages, refuseUnacceptedGuest, withRoomWarnings } from './creation-checks.ts'
import { warnOfNamesakes } from './namesakes.ts'
import { createNetworkTest } from './node-networks.ts'
import { type CurrentWork, readCurrentWork, toStorageLock } from './placement.ts'
import { roundDiskSize } from './rounded-size.ts'

/** The arguments that have the same meaning and default in `vm create` and `ct create`. */
export const newGuestArgs = {
  key: arg.text().optional(),
  vmid: arg.vmid().optional(),
  pool: arg.pool().optional(),
  tags: arg.tags().optional(),
  for: arg.lifetime().optional(),
  ...nicArgs,
  dns: arg.ip().optional(),
  start: arg.boolean().optional(),
}

export interface NewGuestArgs extends z.output<z.ZodObject<typeof newGuestArgs>> {
  name: string
  node?: string | undefined
  storage?: string | undefined
}

/** The smallest amount of memory that Proxmox accepts for a guest. */
const minMemoryMiB = 16

export interface Hardware {
  cores: number
  /** The amount of memory, in bytes. */
  memory: number
  disk: DiskArgument
  iso?: string | undefined
  /** The nodes that can read the guest's disk image. If omitted, any node may be chosen. */
  nodes?: readonly string[] | undefined
}

/** The chosen location and settings of a new guest. */
interface GuestLayout {
  kind: GuestRef['kind']
  node: string
  storage: string
  storageType: string
  iso: Iso | undefined
  cores: number
  memoryMiB: number
  diskGiB: number
  tags: string | undefined
  bridge: string
  vlan: number | undefined
  sshKeys: string | undefined
}

export interface PlannedGuest extends GuestLayout {
  /** All storages in the cluster, so that callers can search them for other files, such as the Windows drivers. */
  storages: StorageOnNode[]
  plan: SharedPlan
}

/** The members of the plan that are the same for all kinds of new guest. */
type SharedPlan = Pick<
  JobPlan,
  'defaults' | 'placement' | 'title' | 'running' | 'node' | 'fields' | 'warnings' | 'risk'
>

/** The node and storage that get the guest. */
interface Location {
  node: string
  storage: StorageOnNode
  /** The requested ISO image, as found on that node. */
  iso: Iso | undefined
  /** The memory and storage that the guest will use. Later plans count them even before the guest exists. */
  placement: GuestPlacement
  /** Warnings about the node and storage that the guest would be created on. */
  warnings: string[]
}

interface Network {
  bridge: string
  vlan: number | undefined
  warnings: string[]
}

type Context = WithStrings<'title' | 'running', 'name' | 'node', NewGuestArgs>

/**
 * Chooses the node, storage and network for a new guest, and builds the common part of its plan.
 * @throws UserError if no node can host the guest, or if its VMID, bridge or SSH key can't be used
 */
export async function planNewGuest(context: Context, kind: GuestRef['kind'], wanted: Hardware): Promise<PlannedGuest> {
  const { args, proxmox, signal } = context

  const sshKeys = args.key ? parseSshKeys(args.key) : undefined
  const memoryMiB = Math.floor(wanted.memory / MiB)
  if (memoryMiB < minMemoryMiB) throw new UserError('too-little-memory')

  // Prefetch data that we'll need later. This only saves round trips and doesn't affect the result. The `memo` cache
  // only exists on the clients that are used for planning.
  proxmox.memo?.readAhead(proxmox.managerStatus({ signal }), proxmox.capabilities())
  const [resources, work] = await Promise.all([readResources(proxmox, signal), readCurrentWork(context)])

  const hardware = { ...wanted, memory: memoryMiB * MiB }
  const location = await chooseLocation(context, kind, hardware, { resources, work })
  await refuseInactiveStorages(context, [location.storage])
  const roomWarnings = await checkRoom(context, location.storage, { bytes: wanted.disk.bytes, kind })

  const [nodeNetworks] = await Promise.all([
    proxmox.guestNetworks(location.node, { signal }),
    refuseUnacceptedGuest(context, resources.nodes, args),
  ])
  const network = chooseNetwork(context, location.node, nodeNetworks)
  const rounded = roundDiskSize(wanted.disk.bytes, context.strings)

  const layout: GuestLayout = {
    kind,
    node: location.node,
    storage: location.storage.storage,
    storageType: location.storage.type,
    iso: location.iso,
    cores: wanted.cores,
    memoryMiB,
    diskGiB: rounded.sizeGiB,
    tags: await formatTags(proxmox, args.tags, signal),
    bridge: network.bridge,
    vlan: network.vlan,
    sshKeys,
  }

  const warnings = [...rounded.warnings, ...location.warnings, ...network.warnings]
  const basePlan = buildPlan(context, layout, location.placement, warnings)
  const plan = await addWarningsToConfirm(context, basePlan, { layout, roomWarnings, guests: resources.guests })
  return { ...layout, storages: resources.storages, plan }
}

/** Chooses the guest's node, and a storage on that node. */
async function chooseLocation(
  context: Context,
  kind: GuestRef['kind'],
  hardware: Hardware,
  { resources, work }: { resources: Resources; work: CurrentWork },
): Promise<Location> {
  const { args, proxmox, cluster, strings } = context

  // Find the nodes that shouldn't get new guests, because they're in maintenance, drained or not ready.
  const closed = await readClosedNodes(context, resources.nodes)
  const eligible = resources.nodes.filter(({ name }) => hardware.nodes === undefined || hardware.nodes.includes(name))
  const required = listRequirements(context, kind, hardware)
  const chosen = await chooseNode(proxmox, resources, required, { given: args.node, eligible, cluster, closed, work })

  const node = chosen.node.name
  const storage = pickStorage(resources.storages, node, { kind, storage: args.storage, disk: hardware.disk })
  return {
    node,
    storage,
    iso: chosen.iso,
    placement: { ...chosen.placement, name: args.name, storages: [toStorageLock(storage)] },
    warnings: [
      ...warnOfClosedNode(node, closed, strings),
      ...warnOfLocalStorage(storage, resources, strings),
      ...warnOfLowMemory(chosen.node, hardware.memory, strings),
    ],
  }
}

/** Returns what a node must have to host the guest. */
function listRequirements(context: Context, kind: GuestRef['kind'], hardware: Hardware): Requirements {
  const { args } = context
  const required: Requirements = {
    // A container's `cores` is only a limit, so it also starts on a node that has fewer.
    cores: kind === 'lxc' ? 1 : hardware.cores,
    memoryBytes: hardware.memory,
    storage: hardware.disk.storage ?? args.storage,
    iso: hardware.iso,
  }

  // A bridge or VLAN that the user specified may only exist on some nodes, which narrows the choice.
  if (args.bridge !== undefined || args.vlan !== undefined) {
    required.hasNetworks = createNetworkTest(context, (nodeNetworks) => [chooseConnection(nodeNetworks, args)])
  }
  return required
}

/**
 * Chooses the guest's bridge and VLAN.
 * @param nodeNetworks empty if the API token isn't allowed to see the bridges. We then use the default bridge without
 *   validating it, and add a warning.
 * @throws UserError `unknown-bridge`, `vlan-not-allowed`
 */
function chooseNetwork({ args, strings }: Context, node: string, nodeNetworks: readonly GuestNetwork[]): Network {
  const { bridge, vlan } = chooseConnection(nodeNetworks, args)
  const canSeeBridges = nodeNetworks.length > 0
  if (canSeeBridges || args.bridge !== undefined) refuseUnfitBridge(nodeNetworks, node, { bridge, vlan })

  const warnings = canSeeBridges ? [] : [interpolate(strings.newGuest.bridgesUnknown, { node, bridge })]
  return { bridge, vlan, warnings }
}

function buildPlan(context: Context, layout: GuestLayout, placement: GuestPlacement, warnings: string[]): SharedPlan {
  const { args, translate, strings } = context
  const { node, storage } = layout
  return {
    title: translate('title', { name: args.name, node }),
    running: translate('running', { name: args.name, node }),
    node,
    defaults: { node, storage },
    placement,
    fields: describeLayout(layout, args, strings),
    warnings,
  }
}

/**
 * Adds the warnings that the user must confirm: an IP address or a name that another guest has, and a disk that only
 * fits while it isn't full. Proxmox allows all three, so we don't reject them.
 */
async function addWarningsToConfirm(
  context: Context,
  plan: SharedPlan,
  facts: { layout: GuestLayout; roomWarnings: string[]; guests: Resources['guests'] },
): Promise<SharedPlan> {
  const { args, strings } = context

  // A duplicate address only needs a confirmation if both guests will be running on the same network.
  const addresses = parseFixedAddresses({ net0: printNic(facts.layout, args) })
  const withAddresses = await checkAddresses(context, plan, { addresses, isRunningAfter: args.start ?? true })
  const withRoom = withRoomWarnings(withAddresses, facts.roomWarnings)
  return warnOfNamesakes(withRoom, { name: args.name, guests: facts.guests }, strings)
}

/** Formats the guest's network settings as a Proxmox option string, such as `bridge=vmbr0,tag=10`. */
const printNic = ({ bridge, vlan }: GuestLayout, { ip, gateway }: NewGuestArgs): string =>
  printOptions({ bridge, tag: vlan, ip, gw: gateway })

function describeLayout(layout: GuestLayout, args: NewGuestArgs, strings: Strings): Field[] {
  return [
    ...optionalField('VMID', args.vmid?.toString()),
    { name: strings.labels.node, value: layout.node },
    { name: strings.guests.cores, value: String(layout.cores) },
    { name: strings.labels.memory, value: formatSize(layout.memoryMiB * MiB) },
    { name: strings.guests.disk, value: `${layout.storage}, ${formatSize(layout.diskGiB * GiB)}` },
    { name: strings.guests.network, value: describeNic(printNic(layout, args), strings) },
    ...optionalField('Pool', args.pool),
    ...optionalField(strings.guests.tags, layout.tags?.replaceAll(';', ', ')),
    ...lifetimeField(args.for, strings),
  ]
}
