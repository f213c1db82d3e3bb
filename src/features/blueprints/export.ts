/**
 * Describes an existing cluster as a blueprint, the YAML file from which Quorum can build such a cluster again.
 *
 * A blueprint expresses less than Proxmox does: it has no containers, no templates, no VMs with several disks, only two
 * links of Corosync (the cluster protocol), and of HA's rules only the preferred nodes. Such things are returned by
 * name in `omitted`, so that nobody takes the file for a complete copy. Settings of a VM beyond those in `exportGuest`
 * are not exported, and are not listed there.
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

/** The kinds of things that a blueprint cannot describe, in the order in which a card lists them. */
export const omittedKinds = [
  'link',
  'container',
  'template',
  'storage',
  'disks',
  'ha',
  'nodeRule',
  'strict',
  'restricted',
  'failback',
  'nofailback',
  'unread',
] as const

/** What a blueprint cannot describe: the names, by kind. */
type Omitted = Record<(typeof omittedKinds)[number], string[]>

type GuestExport = { vm: Blueprint['guests'][number] } | { omittedAs: keyof Omitted }

/** Describes an existing cluster as a blueprint. Settings that are undefined are left out when it is written as YAML. */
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

function exportCluster({ status, links }: ApplyFacts, omitted: Omitted): Blueprint['cluster'] {
  // Corosync can have eight links, a blueprint only the first two.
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

/** A blueprint cannot describe a storage that is disabled, of an unknown type, or incomplete. */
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

/** A blueprint can only describe a VM with exactly one disk. */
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

function guessPreset(ostype: string | undefined, diskKey: string): Preset | undefined {
  if (ostype === 'win11') return 'windows-11'
  if (ostype !== 'win10') return undefined
  return diskKey.startsWith('sata') ? 'thesis' : 'windows-10'
}

/** Returns whether a blueprint's `prefer` ranks the nodes as this rule does. */
const isPreference = ({ disabled, avoidsNodes, unknownKeys }: NodeAffinity): boolean =>
  !disabled && !avoidsNodes && unknownKeys.length === 0

function exportHa(ha: HaSnapshot, omitted: Omitted): Blueprint['ha'] {
  const affinities = toAffinities(ha)
  omitted.ha.push(...affinities.resourceAffinities.map(({ name }) => name))

  const preferences = affinities.nodeAffinities.filter(isPreference)
  omitted.nodeRule.push(...affinities.nodeAffinities.filter((rule) => !isPreference(rule)).map(({ name }) => name))

  const prefer: Blueprint['ha']['prefer'] = {}
  for (const { name, nodes, strict } of preferences) {
    prefer[name] = Object.fromEntries(nodes.map(({ node, priority }) => [node, priority]))
    if (strict) omitted[ha.rules ? 'strict' : 'restricted'].push(name)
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
