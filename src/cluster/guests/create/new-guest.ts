/**
 * The planning logic that `vm create` and `ct create` share. It chooses whatever the user didn't specify (first the
 * node, then a storage and a network bridge on that node) and describes the result. It only reads the cluster.
 *
 * Requests that can't work are rejected, such as a VMID that is already taken. Questionable ones only get a warning: a
 * name that another guest already has, local storage from which no other node could recover the guest, or a node with
 * little free memory.
 */
import type { z } from 'zod'
import type { RunPlan } from '../../../core/command.ts'
import { UserError } from '../../../core/errors.ts'
import { readResources } from '../../../core/guests/find.ts'
import { interpolate } from '../../../core/language.ts'
import { type Field, optionalField } from '../../../core/message.ts'
import type { Strings } from '../../../core/ports.ts'
import { arg, type DiskArgument, formatSize, GiB, MiB } from '../../../core/values/args.ts'
import type { GuestRef, StorageOnNode } from '../../../proxmox/port.ts'
import type { Iso } from '../../storage/iso.ts'
import { checkAddresses } from '../address-check.ts'
import { printOptions } from '../config/grammar.ts'
import { parseFixedAddresses } from '../config/nics.ts'
import { lifetimeField } from '../expiry/expiry.ts'
import type { WithStrings } from '../guest-command.ts'
import { chooseConnection, describeNic, nicArgs, refuseUnfitBridge } from '../network.ts'
import { warnOfLocalStorage } from '../site-advice.ts'
import { formatTags } from '../tags.ts'
import { chooseNode, warnOfLowMemory } from './choose-node.ts'
import { pickStorage } from './choose-storage.ts'
import { readClosedNodes, warnOfClosedNode } from './closed-nodes.ts'
import { parseSshKeys } from './cloud-init.ts'
import { checkRoom, refuseInactiveStorages, refuseUnacceptedGuest, withRoomWarnings } from './creation-checks.ts'
import { warnOfNamesakes } from './namesakes.ts'
import { createNetworkTest } from './node-networks.ts'
import { readCurrentWork, toStorageLock } from './placement.ts'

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

interface Hardware {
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
  /** The parts of the plan that are common to all kinds of new guest. */
  plan: Pick<RunPlan, 'defaults' | 'placement' | 'title' | 'running' | 'node' | 'fields' | 'warnings' | 'risk'>
}

type Context = WithStrings<'title' | 'running', 'name' | 'node', NewGuestArgs>

/**
 * Chooses the node, storage and network for a new guest, and builds the common part of its plan.
 * @throws UserError if no node can host the guest, or if its VMID, bridge or SSH key can't be used
 */
export async function planNewGuest(context: Context, kind: GuestRef['kind'], wanted: Hardware): Promise<PlannedGuest> {
  const { args, proxmox, translate, strings, signal } = context
  const { name } = args

  const sshKeys = args.key && parseSshKeys(args.key)
  const memoryMiB = Math.floor(wanted.memory / MiB)
  if (memoryMiB < minMemoryMiB) throw new UserError('too-little-memory')

  const hardware = { ...wanted, memory: memoryMiB * MiB }
  const { chosen, storage, resources, warnings } = await chooseLocation(context, kind, hardware)
  const node = chosen.node.name
  await refuseInactiveStorages(context, [storage])
  const roomWarnings = await checkRoom(context, storage, { bytes: wanted.disk.bytes, kind })

  const [networks] = await Promise.all([
    proxmox.guestNetworks(node, { signal }),
    refuseUnacceptedGuest(context, resources.nodes, args),
  ])
  // `networks` is empty if the API token isn't allowed to see the bridges. In that case we use the default bridge
  // without validating it, and add a warning.
  const { bridge, vlan } = chooseConnection(networks, args)
  if (args.bridge !== undefined || networks.length > 0) refuseUnfitBridge(networks, node, { bridge, vlan })
  if (networks.length === 0) warnings.push(interpolate(strings.newGuest.bridgesUnknown, { node, bridge }))

  const layout: GuestLayout = {
    kind,
    node,
    storage: storage.storage,
    storageType: storage.type,
    iso: chosen.iso,
    cores: wanted.cores,
    memoryMiB,
    diskGiB: Math.ceil(wanted.disk.bytes / GiB),
    tags: await formatTags(proxmox, args.tags, signal),
    bridge,
    vlan,
    sshKeys,
  }

  let plan: PlannedGuest['plan'] = {
    title: translate('title', { name, node }),
    running: translate('running', { name, node }),
    node,
    defaults: { node, storage: storage.storage },
    // Lets later plans count the guest before it exists, and makes its job take turns with others on the same storage.
    placement: { ...chosen.placement, name, storages: [toStorageLock(storage)] },
    fields: describeLayout(layout, args, strings),
    warnings,
  }

  // Proxmox allows two guests to have the same IP address or name. We don't reject either, but we do require a
  // confirmation. For a duplicate address, that only applies if both guests will be running on the same network.
  const addresses = parseFixedAddresses({ net0: printNic(layout, args) })
  plan = await checkAddresses(context, plan, { addresses, isRunningAfter: args.start ?? true })
  plan = warnOfNamesakes(withRoomWarnings(plan, roomWarnings), { name, guests: resources.guests }, strings)
  return { ...layout, storages: resources.storages, plan }
}

/** Chooses the guest's node and a storage on that node, and returns them with warnings about any drawbacks. */
async function chooseLocation(context: Context, kind: GuestRef['kind'], { cores, memory, disk, iso, nodes }: Hardware) {
  const { args, proxmox, cluster, strings, signal } = context

  // Prefetch data that we'll need later. This only saves round trips and doesn't affect the result. The `memo` cache
  // only exists on the clients that are used for planning.
  proxmox.memo?.readAhead(proxmox.managerStatus({ signal }), proxmox.capabilities())
  const [resources, work] = await Promise.all([readResources(proxmox, signal), readCurrentWork(context)])
  // Find the nodes that shouldn't get new guests, because they're in maintenance, drained or not ready.
  const closed = await readClosedNodes(context, resources.nodes)

  // A bridge or VLAN that the user specified may only exist on some nodes, which narrows the choice.
  const hasTypedNetwork = args.bridge !== undefined || args.vlan !== undefined
  const hasNetworks = hasTypedNetwork ? createNetworkTest(context, (all) => [chooseConnection(all, args)]) : undefined
  // A container's `cores` is only a limit, so it also starts on a node that has fewer.
  const required = {
    cores: kind === 'lxc' ? 1 : cores,
    memoryBytes: memory,
    storage: disk.storage ?? args.storage,
    iso,
    hasNetworks,
  }
  const eligible = resources.nodes.filter(({ name }) => nodes === undefined || nodes.includes(name))
  const chosen = await chooseNode(proxmox, resources, required, { given: args.node, eligible, cluster, closed, work })
  const node = chosen.node.name
  const storage = pickStorage(resources.storages, node, { kind, storage: args.storage, disk })

  const warnings = [...warnOfClosedNode(node, closed, strings), ...warnOfLocalStorage(storage, resources, strings)]
  warnings.push(...warnOfLowMemory(chosen.node, memory, strings))
  return { chosen, storage, resources, warnings }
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
