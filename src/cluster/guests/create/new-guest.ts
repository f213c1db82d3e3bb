/**
 * The part of planning that `vm create` and `ct create` share. It decides what a person has left open (the node, the
 * storage and the network bridge) and describes the result for them to confirm. It only reads the cluster.
 *
 * What cannot work is refused, such as a VMID that is taken. What merely deserves a second look is a warning: a name
 * that another guest has, a local storage from which no other node could recover the guest, or a node with little free
 * memory.
 */
import type { z } from 'zod'
import type { RunPlan } from '../../../core/command.ts'
import { UserError } from '../../../core/errors.ts'
import { readResources } from '../../../core/guests/find.ts'
import { interpolate } from '../../../core/language.ts'
import { type Field, optionalField } from '../../../core/message.ts'
import type { Strings } from '../../../core/ports.ts'
import { arg, type Disk, formatSize, GiB, MiB } from '../../../core/values/args.ts'
import type { GuestRef, Node, StorageOnNode } from '../../../proxmox/port.ts'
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

const minMemoryMiB = 16

interface WantedHardware {
  cores: number
  /** In bytes. */
  memory: number
  disk: Disk
  iso?: string | undefined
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
  /** All storages of the cluster. */
  storages: StorageOnNode[]
  /** The part of the card that all new guests have. */
  plan: Pick<RunPlan, 'chosenNode' | 'placement' | 'title' | 'running' | 'node' | 'fields' | 'warnings' | 'risk'>
}

/**
 * Chooses the node, the storage and the bridge of a new guest.
 * @throws UserError if it fits nowhere, or if its VMID, bridge or SSH key cannot be used
 */
export async function planNewGuest(
  context: WithStrings<'title' | 'running', 'name' | 'node', NewGuestArgs>,
  kind: GuestRef['kind'],
  { cores, memory, disk, iso }: WantedHardware,
): Promise<PlannedGuest> {
  const { args, proxmox, cluster, translate, services, caller, signal } = context
  const strings = services.strings[caller.language]
  const { name } = args

  const sshKeys = args.key && parseSshKeys(args.key)
  const memoryMiB = Math.floor(memory / MiB)
  if (memoryMiB < minMemoryMiB) throw new UserError('too-little-memory')

  proxmox.memo?.readAhead(proxmox.managerStatus({ signal }), proxmox.capabilities())
  const [resources, work] = await Promise.all([readResources(proxmox, signal), readCurrentWork(context)])
  const closed = await readClosedNodes(context, resources.nodes)
  const namesNetwork = args.bridge !== undefined || args.vlan !== undefined
  const hasNetworks = namesNetwork
    ? createNetworkTest(context, (offered) => [chooseConnection(offered, args)])
    : undefined
  const required = { cores, memoryBytes: memoryMiB * MiB, storage: disk.storage ?? args.storage, iso, hasNetworks }
  const chosen = await chooseNode(proxmox, resources, required, { given: args.node, cluster, closed, work })
  const node = chosen.node.name
  const chosenStorage = chooseStorage(resources.storages, node, { kind, storage: args.storage, disk })
  const { storage, type } = chosenStorage

  const [networks] = await Promise.all([
    proxmox.guestNetworks(node, { signal }),
    refuseTakenVmid(proxmox, args.vmid, signal),
  ])
  const { bridge, vlan } = chooseConnection(networks, args)
  if (args.bridge !== undefined || networks.length > 0) refuseUnfitBridge(networks, node, { bridge, vlan })

  const layout: GuestLayout = {
    kind,
    node,
    storage,
    storageType: type,
    iso: chosen.iso,
    cores,
    memoryMiB,
    diskGiB: Math.ceil(disk.bytes / GiB),
    tags: await formatTags(proxmox, args.tags, signal),
    bridge,
    vlan,
    sshKeys,
  }

  const warnings = warnOfClosedNode(node, closed, strings)
  warnings.push(...warnOfLocalStorage(chosenStorage, resources, strings))
  warnings.push(...warnOfLittleMemory(chosen.node, required.memoryBytes, strings))
  if (networks.length === 0) warnings.push(interpolate(strings.newGuest.bridgesUnknown, { node, bridge }))

  const plan: PlannedGuest['plan'] = {
    title: translate('title', { name, node }),
    running: translate('running', { name, node }),
    node,
    chosenNode: node,
    placement: { ...chosen.placement, name, storages: [toStorageLock(chosenStorage)] },
    fields: describeLayout(layout, args, strings),
    warnings,
  }

  const addresses = parseFixedAddresses({ net0: printNic(layout, args) })
  const checkedPlan = await checkAddresses(context, plan, { addresses, isRunningAfter: args.start ?? true })

  return {
    ...layout,
    storages: resources.storages,
    plan: warnOfNamesakes(checkedPlan, { name, guests: resources.guests }, strings),
  }
}

/**
 * Proxmox lets memory be overcommitted, so this is no refusal. A node without statistics has a size of 0. The free memory is
 * not named, because roles that are limited to pools read this too.
 */
function warnOfLittleMemory(node: Node, needBytes: number, strings: Strings): string[] {
  if (node.maxMemory === 0 || freeMemoryOf(node) >= needBytes) return []
  return [interpolate(strings.newGuest.lacksMemory, { node: node.name })]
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
