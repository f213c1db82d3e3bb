/**
 * Converts an existing cluster into a blueprint, a YAML file from which Quorum can build the same cluster again. Used
 * by the `blueprint export` command.
 *
 * A blueprint can't express everything that Proxmox can. It has no containers, templates or VMs with several disks, at
 * most two Corosync links, and no HA rules other than preferred nodes. We list whatever was left out in `omitted`, so
 * that the user doesn't mistake the file for a complete copy. The exception is VM settings: only those in `exportGuest`
 * are exported, and the others are dropped without being listed.
 */
import { parseConfig } from '../../cluster/guests/config/parse.ts'
import type { Preset } from '../../cluster/guests/create/presets.ts'
import { type HaSnapshot, vmidOfSid } from '../../cluster/guests/ha-state.ts'
import { findNodeAffinity, type NodeAffinity, toAffinities } from '../../cluster/ha/affinity.ts'
import { networkOf } from '../../cluster/hosts/ipv4.ts'
import { isDriversIso } from '../../cluster/storage/iso.ts'
import { sharingSupport } from '../../cluster/storage/storage-features.ts'
import { contentTypes, storageArgs } from '../../cluster/storage/storage-params.ts'
import type { Guest, GuestConfig, StorageConfig } from '../../proxmox/port.ts'
import type { ApplyFacts } from './cluster-facts.ts'
import type { Blueprint } from './schema.ts'

const GiB = 1024 ** 3
const haStates = ['started', 'stopped', 'disabled', 'ignored'] as const

/** The categories of things that an export can leave out, in the order in which they are shown to the user. */
export const omittedKinds = [
  'link',
  'container',
  'template',
  'storage',
  // VMs that don't have exactly one regular disk.
  'disks',
  // HA rules that keep guests together or apart.
  'ha',
  // Node affinity rules that are disabled, avoid nodes or have unknown settings.
  'nodeRule',
  // This and the next two are HA settings that are dropped from an exported rule, group or guest.
  'restricted',
  'failback',
  'nofailback',
  // VMs whose configuration couldn't be fetched.
  'unread',
] as const

/** The names of the things that were left out of the export, by category. */
type Omitted = Record<(typeof omittedKinds)[number], string[]>

type GuestExport = { vm: Blueprint['guests'][number] } | { omittedAs: keyof Omitted }

/** Builds a blueprint from the cluster's current state. Undefined settings are dropped when it's written as YAML. */
export function exportBlueprint(facts: ApplyFacts): { blueprint: Blueprint; omitted: Omitted } {
  const omitted = Object.fromEntries(omittedKinds.map((kind) => [kind, [] as string[]])) as Omitted
  const blueprint: Blueprint = {
    storage: [],
    downloads: [],
    guests: [],
    ha: exportHa(facts.ha, omitted),
    validate: [],
  }

  const cluster = exportCluster(facts, omitted)
  if (cluster) blueprint.cluster = cluster

  for (const section of facts.storages) {
    const storage = exportStorage(section)
    if (storage) blueprint.storage.push(storage)
    else omitted.storage.push(`${section.storage} (${section.type})`)
  }

  for (const guest of facts.ha.guests.toSorted((a, b) => a.vmid - b.vmid)) {
    const exported = exportGuest(guest, facts.configs.get(guest.vmid))
    if ('vm' in exported) blueprint.guests.push(exported.vm)
    else omitted[exported.omittedAs].push(`${guest.name} (${guest.vmid})`)
  }

  return { blueprint, omitted }
}

/** Builds the `cluster` section, or returns `undefined` for a standalone host. Adds skipped links to `omitted`. */
function exportCluster({ status, links }: ApplyFacts, omitted: Omitted): Blueprint['cluster'] {
  // Corosync supports eight links, but a blueprint only has the first two.
  const networks: { link0?: string; link1?: string } = {}
  for (const { number, cidr } of links) {
    const network = cidr && networkOf(cidr)
    if (network && (number === 0 || number === 1)) networks[`link${number}`] = network
    else omitted.link.push(`link${number}`)
  }

  const [first, ...join] = status.members.toSorted((a, b) => a.nodeid - b.nodeid).map(({ name }) => name)
  if (!status.cluster || !first) return undefined
  return { name: status.cluster.name, first, join, ...networks }
}

/** Returns `undefined` if the storage is disabled, has an unknown type or content, or is missing a required option. */
function exportStorage(section: StorageConfig): Blueprint['storage'][number] | undefined {
  const args = storageArgs(section.type, section.options)
  const content = contentTypes.filter((kind) => section.content.includes(kind))
  const hasUnknownContent = content.length < section.content.length
  if (!args || section.disabled || hasUnknownContent) return undefined

  const storage: Blueprint['storage'][number] = { id: section.storage, ...args, content }
  if (section.nodes) storage.nodes = section.nodes
  if (sharingSupport(section.type) === 'possible') storage.shared = section.shared
  return storage
}

/** Exports a VM that has exactly one disk. For any other guest, returns the category under which it is omitted. */
function exportGuest(guest: Guest, config: GuestConfig | undefined): GuestExport {
  if (guest.kind !== 'qemu') return { omittedAs: 'container' }
  if (guest.template) return { omittedAs: 'template' }
  if (!config) return { omittedAs: 'unread' }

  const { disks, hostPaths, cdroms, cores, memoryMiB } = parseConfig(config)
  const [disk, secondDisk] = disks.filter(({ kind }) => kind === 'disk')
  if (secondDisk || hostPaths.length > 0 || disk?.bytes === undefined) return { omittedAs: 'disks' }

  const installer = cdroms.find(({ disc }) => disc.includes(':iso/') && !isDriversIso(disc))
  const vm = {
    id: guest.vmid,
    name: guest.name,
    preset: guessPreset(config.ostype, disk.key),
    node: guest.node,
    cores: Number(cores),
    memory: `${memoryMiB}M`,
    disk: { storage: disk.storage, size: `${Math.ceil(disk.bytes / GiB)}G` },
    iso: installer?.disc,
  }
  return { vm }
}

/** Infers the hardware preset of a Windows VM. `thesis` is the Windows 10 preset that uses an emulated SATA disk. */
function guessPreset(ostype: string | undefined, diskKey: string): Preset | undefined {
  if (ostype === 'win11') return 'windows-11'
  if (ostype !== 'win10') return undefined
  return diskKey.startsWith('sata') ? 'thesis' : 'windows-10'
}

/** Returns whether the rule's node ranking can be expressed by a blueprint's `prefer` setting. */
const isPreference = ({ disabled, avoidsNodes, unknownKeys }: NodeAffinity): boolean =>
  !disabled && !avoidsNodes && unknownKeys.length === 0

/** Builds the `ha` section, and adds the rules and settings that it can't express to `omitted`. */
function exportHa(ha: HaSnapshot, omitted: Omitted): Blueprint['ha'] {
  const affinities = toAffinities(ha)
  omitted.ha.push(...affinities.resourceAffinities.map(({ name }) => name))

  const preferences = affinities.nodeAffinities.filter(isPreference)
  omitted.nodeRule.push(...affinities.nodeAffinities.filter((rule) => !isPreference(rule)).map(({ name }) => name))

  const prefer: Blueprint['ha']['prefer'] = {}
  for (const { name, nodes, strict } of preferences) {
    prefer[name] = Object.fromEntries(nodes.map(({ node, priority }) => [node, priority]))
    if (strict) omitted.restricted.push(name)
  }

  for (const { group, nofailback } of ha.groups ?? []) {
    if (nofailback) omitted.nofailback.push(group)
  }
  for (const { sid, failback } of ha.managed) {
    if (!failback) omitted.failback.push(sid)
  }

  const guests = ha.managed.map(({ sid, state, maxRestart, maxRelocate }) => ({
    guest: vmidOfSid(sid),
    prefer: findNodeAffinity({ ...affinities, nodeAffinities: preferences }, sid)?.name,
    maxRestart,
    maxRelocate,
    state: haStates.find((known) => known === state) ?? 'started',
  }))
  return { prefer, guests }
}
