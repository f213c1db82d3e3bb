import { parseConfig } from '../../cluster/guests/config/parse.ts'
import { isDriversIso, type Preset } from '../../cluster/guests/create/presets.ts'
import { type HaSite, numberOf } from '../../cluster/guests/ha-state.ts'
import { affinitiesOf, nodeAffinityOf } from '../../cluster/ha/affinity.ts'
import { networkOf } from '../../cluster/nodes/network/ipv4.ts'
import { sharingOf } from '../../cluster/storage/storage-features.ts'
import { contentTypes, storageArgs } from '../../cluster/storage/storage-params.ts'
import type { Guest, GuestConfig, StorageConfig } from '../../proxmox/port.ts'
import type { ClusterFacts } from './cluster-facts.ts'
import type { Blueprint } from './schema.ts'

const GiB = 1024 ** 3
const states = ['started', 'stopped', 'disabled', 'ignored'] as const

/** What a blueprint cannot describe: the names, by kind. */
type Omitted = Record<'link' | 'container' | 'template' | 'storage' | 'disks' | 'ha' | 'unread', string[]>

/** The blueprint of an existing cluster. */
export function exportBlueprint({ status, ha, configs, storages, links }: ClusterFacts) {
  const omitted: Omitted = { link: [], container: [], template: [], storage: [], disks: [], ha: [], unread: [] }
  const [first, ...join] = status.members.toSorted((a, b) => a.nodeid - b.nodeid).map(({ name }) => name)
  const networks: { link0?: string; link1?: string } = {}
  for (const { number, cidr } of links) {
    const network = cidr && networkOf(cidr)
    if (network && (number === 0 || number === 1)) networks[`link${number}`] = network
    else omitted.link.push(`link${number}`)
  }
  const blueprint: Blueprint = {
    ...(status.cluster && first ? { cluster: { name: status.cluster.name, first, join, ...networks } } : {}),
    storage: [],
    downloads: [],
    guests: [],
    ha: exportHa(ha, omitted),
    validate: [],
  }
  for (const section of storages) {
    const storage = exportStorage(section)
    if (storage) blueprint.storage.push(storage)
    else omitted.storage.push(`${section.storage} (${section.type})`)
  }
  for (const guest of ha.guests.toSorted((a, b) => a.vmid - b.vmid)) {
    const vm = exportGuest(guest, configs.get(guest.vmid))
    if (typeof vm === 'string') omitted[vm].push(`${guest.name} (${guest.vmid})`)
    else blueprint.guests.push(vm)
  }
  return { blueprint, omitted }
}

/** Undefined for storages that are disabled, of an unknown type, or incomplete. */
function exportStorage({ storage: id, type, content, nodes, shared, disabled, options }: StorageConfig) {
  const args = storageArgs(type, options)
  const known = contentTypes.filter((one) => content.includes(one))
  if (!args || disabled || known.length < content.length) return undefined
  return {
    id,
    ...args,
    content: known,
    ...(nodes ? { nodes } : {}),
    ...(sharingOf(type) === 'possible' ? { shared } : {}),
  }
}

/** A VM with one disk. For others: why a blueprint cannot describe them. */
function exportGuest(guest: Guest, config: GuestConfig | undefined): Blueprint['guests'][number] | keyof Omitted {
  if (guest.kind !== 'qemu') return 'container'
  if (guest.template) return 'template'
  if (!config) return 'unread'
  const { disks, hostPaths, cdroms, cores, memoryMiB } = parseConfig(config)
  const [disk, other] = disks.filter(({ kind }) => kind === 'disk')
  if (other || hostPaths.length > 0 || disk?.bytes === undefined) return 'disks'
  const iso = cdroms.find(({ disc }) => disc.includes(':iso/') && !isDriversIso(disc))?.disc
  return {
    id: guest.vmid,
    name: guest.name,
    ...presetOf(config.ostype, disk.key),
    node: guest.node,
    cores: Number(cores),
    memory: `${memoryMiB}M`,
    disk: { storage: disk.storage, size: `${Math.ceil(disk.bytes / GiB)}G` },
    ...(iso === undefined ? {} : { iso }),
  }
}

function presetOf(ostype: string | undefined, disk: string): { preset?: Preset } {
  if (ostype === 'win11') return { preset: 'windows-11' }
  if (ostype !== 'win10') return {}
  return { preset: disk.startsWith('sata') ? 'thesis' : 'windows-10' }
}

function exportHa(ha: HaSite, omitted: Omitted): Blueprint['ha'] {
  const affinities = affinitiesOf(ha)
  omitted.ha.push(...affinities.resourceAffinities.map(({ name }) => name))
  const preferences = affinities.nodeAffinities.filter(({ disabled }) => !disabled)
  return {
    prefer: Object.fromEntries(
      preferences.map(({ name, nodes }) => [name, Object.fromEntries(nodes.map((one) => [one.node, one.priority]))]),
    ),
    guests: ha.managed.map(({ sid, state, maxRestart, maxRelocate }) => {
      const prefer = nodeAffinityOf(affinities, sid)?.name
      return {
        guest: numberOf(sid),
        ...(prefer === undefined ? {} : { prefer }),
        maxRestart,
        maxRelocate,
        state: states.find((one) => one === state) ?? 'started',
      }
    }),
  }
}
