/**
 * The part of planning that `vm create` and `ct create` share. It only reads the cluster. It chooses what the requester
 * has left open, first the node and then a storage and a network bridge of that node, and describes the result.
 *
 * What cannot work is refused, such as a VMID that is taken. What deserves a second look is a warning: a name that another
 * guest has, a local storage from which no other node could recover the guest, or a node with little free memory.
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
import { freeMemoryOf } from '../free-memory.ts'
import type { WithStrings } from '../guest-command.ts'
import { chooseConnection, describeNic, nicArgs, refuseUnfitBridge } from '../network.ts'
import { warnOfLocalStorage } from '../site-advice.ts'
import { formatTags } from '../tags.ts'
import { chooseNode } from './choose-node.ts'
import { chooseStorage } from './choose-storage.ts'
import { readClosedNodes, warnOfClosedNode } from './closed-nodes.ts'
import { parseSshKeys } from './cloud-init.ts'
import { refuseTakenVmid } from './create-guest.ts'
import { warnOfNamesakes } from './namesakes.ts'
import { createNetworkTest } from './node-networks.ts'
import { readCurrentWork, toStorageLock } from './placement.ts'

/** The arguments that `vm create` and `ct create` have with the same meaning and default. */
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

/** Proxmox accepts no less. */
const minMemoryMiB = 16

interface Hardware {
  cores: number
  /** In bytes. */
  memory: number
  disk: DiskArgument
  iso?: string | undefined
  /** The nodes that can read the guest's disk image. By default any node may be chosen. */
  nodes?: readonly string[] | undefined
}

/** Where a new guest will be, and what it gets. */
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
  /** All storages of the cluster, on which callers look for further files, such as the Windows drivers. */
  storages: StorageOnNode[]
  /** The part of the card that all new guests have. */
  plan: Pick<RunPlan, 'chosenNode' | 'placement' | 'title' | 'running' | 'node' | 'fields' | 'warnings' | 'risk'>
}

type Context = WithStrings<'title' | 'running', 'name' | 'node', NewGuestArgs>

/** @throws UserError if the guest fits nowhere, or if its VMID, bridge or SSH key cannot be used */
export async function planNewGuest(context: Context, kind: GuestRef['kind'], wanted: Hardware): Promise<PlannedGuest> {
  const { args, proxmox, translate, services, caller, signal } = context
  const strings = services.strings[caller.language]
  const { name } = args

  const sshKeys = args.key && parseSshKeys(args.key)
  const memoryMiB = Math.floor(wanted.memory / MiB)
  if (memoryMiB < minMemoryMiB) throw new UserError('too-little-memory')

  const hardware = { ...wanted, memory: memoryMiB * MiB }
  const { chosen, storage, resources, warnings } = await chooseLocation(context, kind, hardware)
  const node = chosen.node.name

  const [networks] = await Promise.all([
    proxmox.guestNetworks(node, { signal }),
    refuseTakenVmid(proxmox, args.vmid, signal),
  ])
  // The list is empty if the token may not see the bridges. The default bridge is then used unchecked, with a warning.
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
    // An offer keeps this node until it is answered, even if another has more free memory by then.
    chosenNode: node,
    // Later plans count this guest before it exists, and its job takes turns with others on the storage.
    placement: { ...chosen.placement, name, storages: [toStorageLock(storage)] },
    fields: describeLayout(layout, args, strings),
    warnings,
  }

  // Proxmox lets two guests have the same IP address or name. Neither is refused here, but the plan then needs a
  // confirmation. Another guest's address needs one only if both guests will run in the same network.
  const addresses = parseFixedAddresses({ net0: printNic(layout, args) })
  plan = await checkAddresses(context, plan, { addresses, isRunningAfter: args.start ?? true })
  plan = warnOfNamesakes(plan, { name, guests: resources.guests }, strings)
  return { ...layout, storages: resources.storages, plan }
}

/** Chooses the node and its storage, and warns of their drawbacks. */
async function chooseLocation(context: Context, kind: GuestRef['kind'], { cores, memory, disk, iso, nodes }: Hardware) {
  const { args, proxmox, cluster, services, caller, signal } = context
  const strings = services.strings[caller.language]

  // Only a plan's client has the cache `memo`. Prefetching into it saves later round trips, and changes no result.
  proxmox.memo?.readAhead(proxmox.managerStatus({ signal }), proxmox.capabilities())
  const [resources, work] = await Promise.all([readResources(proxmox, signal), readCurrentWork(context)])
  // A closed node, such as one in maintenance, should get no new guests.
  const closed = await readClosedNodes(context, resources.nodes)

  // A typed bridge or VLAN may exist on some nodes only, so it narrows the choice.
  const hasTypedNetwork = args.bridge !== undefined || args.vlan !== undefined
  const hasNetworks = hasTypedNetwork ? createNetworkTest(context, (all) => [chooseConnection(all, args)]) : undefined
  const required = { cores, memoryBytes: memory, storage: disk.storage ?? args.storage, iso, hasNetworks }
  const eligible = resources.nodes.filter(({ name }) => nodes === undefined || nodes.includes(name))
  const chosen = await chooseNode(proxmox, resources, required, { given: args.node, eligible, cluster, closed, work })
  const node = chosen.node.name
  const storage = chooseStorage(resources.storages, node, { kind, storage: args.storage, disk })

  const warnings = [...warnOfClosedNode(node, closed, strings), ...warnOfLocalStorage(storage, resources, strings)]
  // A node without statistics is listed with 0 bytes of memory, and would always get the warning.
  const hasStatistics = chosen.node.maxMemory !== 0
  // Memory can be overcommitted, so this is no refusal. The amount is withheld, since roles limited to pools read this too.
  const lacksMemory = hasStatistics && freeMemoryOf(chosen.node) < memory
  if (lacksMemory) warnings.push(interpolate(strings.newGuest.lacksMemory, { node }))
  return { chosen, storage, resources, warnings }
}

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
