/**
 * Reads from Proxmox all that is needed to compare a cluster with a blueprint (a YAML file that describes one), or to
 * export it as one. The planners of the sections can then work without further requests, except Ceph's.
 *
 * A blueprint often names things that do not exist yet, such as an ISO on a storage that an earlier step adds. Those
 * cannot be read, so they are absent from the result, and each planner decides whether an earlier step supplies them. A
 * LUN is a disk that an iSCSI storage offers, on which an LVM storage can be created.
 */
import { type HaSnapshot, readHa } from '../../cluster/guests/ha-state.ts'
import { readStartFacts, type StartFacts } from '../../cluster/guests/start-facts.ts'
import { readConfigs, withoutOfflineNodes } from '../../cluster/guests/storage-users.ts'
import { inspectLun, type Lun, type LunReaders } from '../../cluster/storage/lun.ts'
import { UserError } from '../../core/errors.ts'
import { isUp, pickOnlineNode } from '../../core/evidence/node-liveness.ts'
import type { ClusterStatus, GuestConfig, NetworkAddress, Proxmox, StorageConfig, Version } from '../../proxmox/port.ts'
import type { Blueprint } from './schema.ts'

/** Each guest needs one request, and a plan must be ready within seconds. */
const maxGuests = 300

/** What Proxmox says about a cluster, or a host without one, as far as a blueprint describes it. */
export interface ApplyFacts {
  status: ClusterStatus
  version: Version
  ha: HaSnapshot
  storages: StorageConfig[]
  /** The host that answers, if it is in no cluster. */
  alone?: { name: string; addresses: NetworkAddress[] }
  /** The cluster's links on one node; `cidr` is unknown if no interface has that address. Read for an export only. */
  links: { number: number; cidr: string | undefined }[]
  /** Configurations of the existing guests, by VMID. Those on a node that does not answer are missing. */
  configs: ReadonlyMap<number, GuestConfig>
  /** Node → its bridges, for the online nodes that get a new VM. */
  bridges: ReadonlyMap<string, readonly string[]>
  /** Storage → its files, for the storages that the blueprint uses. Absent when a storage cannot be read. */
  files: ReadonlyMap<string, readonly string[]>
  /** New storage → its LUN, or why it cannot be used. Absent when the LUN is not visible yet. */
  luns: ReadonlyMap<string, Lun | UserError>
  /** Decides where the existing guests that the blueprint puts under HA can start. */
  startFacts: StartFacts
}

type Basics = Pick<ApplyFacts, 'status' | 'ha' | 'storages'>

/** Reads the facts that a blueprint needs, or without a blueprint those for an export. */
export async function readApplyFacts(
  { proxmox, volumes }: LunReaders,
  blueprint: Blueprint | undefined,
  signal: AbortSignal,
): Promise<ApplyFacts> {
  const [status, ha, storages] = await Promise.all([
    proxmox.clusterStatus({ signal }),
    readHa(proxmox, signal),
    proxmox.storageConfig({ signal }),
  ])

  const managedVmids = new Set(blueprint?.ha.guests.map(({ guest }) => guest))
  const guests = ha.guests.filter(({ vmid, kind, template }) => {
    if (!blueprint) return kind === 'qemu' && !template
    return managedVmids.has(vmid) || blueprint.guests.some(({ id }) => id === vmid)
  })
  if (guests.length > maxGuests) throw new UserError('blueprint-too-large', { count: guests.length, most: maxGuests })

  const basics = { status, ha, storages }
  const [{ version }, configs, bridges, files, luns, network] = await Promise.all([
    proxmox.capabilities({ signal }),
    readConfigs(proxmox, withoutOfflineNodes(guests, ha.nodes), signal),
    readBridges(proxmox, blueprint?.guests ?? [], basics, signal),
    blueprint ? readFiles(proxmox, blueprint, basics, signal) : [],
    blueprint ? readLuns({ proxmox, volumes }, blueprint, basics, signal) : [],
    blueprint ? readLoneHost(proxmox, blueprint, basics, signal) : readLinks(proxmox, basics, signal),
  ])

  const managedConfigs = configs.filter(({ guest }) => managedVmids.has(guest.vmid)).map(({ config }) => config)
  return {
    ...basics,
    startFacts: await readStartFacts(proxmox, managedConfigs, signal),
    version,
    bridges,
    configs: new Map(configs.map(({ guest, config }) => [guest.vmid, config])),
    files: new Map(files),
    luns: new Map(luns),
    ...network,
  }
}

async function readBridges(
  proxmox: Proxmox,
  wanted: Blueprint['guests'],
  { ha }: Basics,
  signal: AbortSignal,
): Promise<ApplyFacts['bridges']> {
  const missing = wanted.filter(({ id }) => !ha.guests.some(({ vmid }) => vmid === id))
  const nodes = ha.nodes.filter((member) => isUp(member) && missing.some(({ node }) => node === member.name))
  return new Map(
    await Promise.all(nodes.map(async ({ name }) => [name, await proxmox.bridges(name, { signal })] as const)),
  )
}

/** The files on the storages that the blueprint uses for files. */
async function readFiles(proxmox: Proxmox, { guests, downloads }: Blueprint, { ha }: Basics, signal: AbortSignal) {
  const isoStorages = guests.flatMap(({ iso }) => iso?.split(':')[0] ?? [])
  const usedStorages = new Set([...isoStorages, ...downloads.map(({ to }) => to)])

  const requests = [...usedStorages].map(async (storage) => {
    const available = ha.storages.find((entry) => entry.storage === storage && entry.status === 'available')
    if (!available) return []
    const volumes = await proxmox.storageContents(available.node, storage, undefined, { signal })
    return [[storage, volumes.map(({ volid }) => volid)] as const]
  })
  return (await Promise.all(requests)).flat()
}

/** Inspects the LUN of each storage that is still to be created, if the storage that offers the LUN exists. */
async function readLuns(readers: LunReaders, blueprint: Blueprint, { ha, storages }: Basics, signal: AbortSignal) {
  const storageExists = (id: string) => storages.some(({ storage }) => storage === id)
  const requests = blueprint.storage.map(async ({ id, base, vg, nodes }): Promise<[string, Lun | UserError][]> => {
    const node = pickOnlineNode(ha.nodes.filter(({ name }) => nodes?.includes(name) ?? true))
    if (storageExists(id) || base === undefined || vg === undefined || node === undefined) return []

    const baseStorage = base.slice(0, base.indexOf(':'))
    if (!storageExists(baseStorage)) return []

    const lun = await inspectLun(readers, { base, vg, node, signal }).catch((error: unknown) => {
      if (error instanceof UserError) return error
      throw error
    })
    return [[id, lun]]
  })
  return (await Promise.all(requests)).flat()
}

const findLocalNode = ({ status: { members } }: Basics) =>
  (members.find(({ local }) => local) ?? members[0])?.name ?? ''

/** A host without a cluster: the links of a new cluster are chosen from its addresses. */
async function readLoneHost(
  proxmox: Proxmox,
  { cluster }: Blueprint,
  basics: Basics,
  signal: AbortSignal,
): Promise<Pick<ApplyFacts, 'alone' | 'links'>> {
  if (basics.status.cluster || !cluster) return { links: [] }
  const name = findLocalNode(basics)
  return { links: [], alone: { name, addresses: await proxmox.addresses(name, { signal }) } }
}

async function readLinks(proxmox: Proxmox, basics: Basics, signal: AbortSignal): Promise<Pick<ApplyFacts, 'links'>> {
  if (!basics.status.cluster) return { links: [] }

  const local = findLocalNode(basics)
  const [info, addresses] = await Promise.all([
    proxmox.joinInfo(local, { signal }),
    proxmox.addresses(local, { signal }),
  ])
  const { links = [], linkNumbers = [] } = info?.members.find(({ name }) => name === local) ?? {}
  const cidrAt = (index: number) => addresses.find(({ address }) => address === links[index])?.cidr
  return { links: linkNumbers.map((number, index) => ({ number, cidr: cidrAt(index) })) }
}
