import type { z } from 'zod'
import { arg, type Disk, formatSize, GiB, MiB } from '../../../core/args.ts'
import { Refused } from '../../../core/errors.ts'
import { readResources } from '../../../core/guests/find.ts'
import { fill } from '../../../core/language.ts'
import { optionalField } from '../../../core/message.ts'
import type { GuestRef } from '../../../proxmox/port.ts'
import { printOptions } from '../config/grammar.ts'
import { lifetimeField } from '../expiry/expiry.ts'
import { type WithWords, warnOfNamesakes } from '../guest-command.ts'
import { chooseBridge, describeNic, nicArgs, refuseUnknownBridge } from '../network.ts'
import { formatTags } from '../tags.ts'
import { chooseNode } from './choose-node.ts'
import { chooseStorage } from './choose-storage.ts'
import { readClosedNodes, warnOfClosedNode } from './closed-nodes.ts'
import { parseSshKeys } from './cloud-init.ts'
import { refuseTakenVmid } from './create-guest.ts'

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

export type PlannedGuest = Awaited<ReturnType<typeof planNewGuest>>

/**
 * Chooses the node and the storage of a new guest. `plan` is the part of the card that all new guests have.
 * @throws Refused if it fits nowhere, or if its VMID, bridge or SSH key cannot be used
 */
export async function planNewGuest(
  { args, proxmox, cluster, say, services, asker, signal }: WithWords<'title' | 'running', NewGuestArgs>,
  kind: GuestRef['kind'],
  { cores, memory, disk, iso: wantedIso }: { cores: number; memory: number; disk: Disk; iso?: string | undefined },
) {
  const words = services.words[asker.language]
  const { name } = args
  const sshKeys = args.key && parseSshKeys(args.key)
  const memoryMiB = Math.floor(memory / MiB)
  if (memoryMiB < 16) throw new Refused('too-little-memory')
  const resources = await readResources(proxmox, signal)
  const closed = await readClosedNodes({ proxmox, services, cluster, signal }, resources.nodes)
  const { storages, guests } = resources
  const required = { cores, memoryBytes: memoryMiB * MiB, storage: disk.storage ?? args.storage, iso: wantedIso }
  const chosen = await chooseNode(proxmox, resources, required, { given: args.node, cluster, closed })
  const node = chosen.node.name
  const { storage, shared, type: storageType } = chooseStorage(storages, node, { kind, storage: args.storage, disk })
  const [bridges] = await Promise.all([proxmox.bridges(node, { signal }), refuseTakenVmid(proxmox, args.vmid, signal)])
  if (args.bridge !== undefined) refuseUnknownBridge(bridges, node, args.bridge)
  const bridge = args.bridge ?? chooseBridge(bridges)
  const diskGiB = Math.ceil(disk.bytes / GiB)
  const tags = await formatTags(proxmox, args.tags, signal)
  const vlan = args.vlan || undefined
  const namesakes = warnOfNamesakes(guests, name, words)
  const warnings = [...namesakes, ...warnOfClosedNode(node, closed, words)]
  if (!shared) warnings.push(fill(words.guests.notShared, { storage }))
  if (bridges.length === 0) warnings.push(fill(words.newGuest.bridgesUnknown, { node, bridge }))
  const plan = {
    title: say('title', { name, node }),
    running: say('running', { name, node }),
    node,
    shows: [
      ...optionalField('VMID', args.vmid?.toString()),
      { name: words.labels.node, value: node },
      { name: words.guests.cores, value: String(cores) },
      { name: words.labels.memory, value: formatSize(memoryMiB * MiB) },
      { name: words.guests.disk, value: `${storage}, ${formatSize(diskGiB * GiB)}` },
      {
        name: words.guests.network,
        value: describeNic(printOptions({ bridge, tag: vlan, ip: args.ip, gw: args.gateway }), words),
      },
      ...optionalField('Pool', args.pool),
      ...optionalField(words.guests.tags, tags?.replaceAll(';', ', ')),
      ...lifetimeField(args.for, words),
    ],
    warnings,
    ...(namesakes.length > 0 && { risk: 'endangers' as const }),
  }
  return {
    kind,
    node,
    storage,
    storageType,
    storages,
    iso: chosen.iso,
    cores,
    memoryMiB,
    diskGiB,
    tags,
    bridge,
    vlan,
    sshKeys,
    plan,
  }
}
