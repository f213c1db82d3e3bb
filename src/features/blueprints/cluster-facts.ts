/**
 * Fetches everything from Proxmox that we need to compare a cluster with a blueprint (a YAML file that describes a
 * cluster), or to export the cluster as one. With this data, each section of a blueprint can be planned without further
 * requests, except for Ceph.
 *
 * A blueprint often refers to things that don't exist yet, such as an ISO on a storage that an earlier step adds. These
 * are simply missing from the result, and the code that plans each section checks whether an earlier step creates them.
 */

import { type HaSnapshot, readHa } from '../../cluster/guests/ha-state.ts'
import { readStartFacts, type StartFacts } from '../../cluster/guests/start-facts.ts'
import { readConfigs, withoutOfflineNodes } from '../../cluster/guests/storage-users.ts'
import { readJoinInfo } from '../../cluster/nodes/membership/join-info.ts'
import { inspectLun, type Lun, type LunReaders } from '../../cluster/storage/lun.ts'
import { UserError } from '../../core/errors.ts'
import { isUp, pickOnlineNode } from '../../core/evidence/node-liveness.ts'
import type { ClusterStatus, GuestConfig, NetworkAddress, Proxmox, StorageConfig, Version } from '../../proxmox/port.ts'
import type { Blueprint } from './schema.ts'

/** The most guest configurations that we fetch. Each takes one request, and a plan must be ready within seconds. */
const maxGuests = 300

/** The current state of a cluster or a standalone host, limited to the parts that a blueprint can describe. */
export interface ApplyFacts {
  status: ClusterStatus
  version: Version
  ha: HaSnapshot
  storages: StorageConfig[]
  /** The standalone host that we're connected to. Only set if the blueprint has a `cluster` section. */
  alone?: { name: string; addresses: NetworkAddress[] }
  /**
   * The Corosync links of one node. `cidr` is undefined if no interface has the link's address. Only fetched for an
   * export.
   */
  links: { number: number; cidr: string | undefined }[]
  /** The configurations of the relevant guests, by VMID. Guests on a node that doesn't respond are missing. */
  configs: ReadonlyMap<number, GuestConfig>
  /** The network bridges of each online node on which the blueprint creates a VM. */
  bridges: ReadonlyMap<string, readonly string[]>
  /** The volume IDs on each storage that the blueprint uses for files. Unavailable storages are missing. */
  files: ReadonlyMap<string, readonly string[]>
  /**
   * For each new LVM storage, the LUN (iSCSI disk) that it would be created on, or an error that says why the LUN can't
   * be used. There is no entry if the LUN isn't visible yet.
   */
  luns: ReadonlyMap<string, Lun | UserError>
  /** The data needed to check on which nodes the blueprint's existing HA guests could start. */
  startFacts: StartFacts
}

type Basics = Pick<ApplyFacts, 'status' | 'ha' | 'storages'>

/**
 * Fetches the data needed to plan `blueprint`, or the data for an export if `blueprint` is undefined.
 * @throws UserError `blueprint-too-large` if more than `maxGuests` configurations would have to be fetched.
 */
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
  // An export needs every VM except templates. A plan only needs the guests that the blueprint mentions.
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
    blueprint ? readStandaloneHost(proxmox, blueprint, basics, signal) : readLinks(proxmox, basics, signal),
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
  blueprintVms: Blueprint['guests'],
  { ha }: Basics,
  signal: AbortSignal,
): Promise<ApplyFacts['bridges']> {
  const vmsToCreate = blueprintVms.filter(({ id }) => !ha.guests.some(({ vmid }) => vmid === id))
  const nodes = ha.nodes.filter((member) => isUp(member) && vmsToCreate.some(({ node }) => node === member.name))
  return new Map(
    await Promise.all(nodes.map(async ({ name }) => [name, await proxmox.bridges(name, { signal })] as const)),
  )
}

/** Lists the volume IDs on each available storage that the blueprint takes an ISO from or downloads a file to. */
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

/**
 * Inspects the LUN of each LVM storage that is yet to be created, provided that its iSCSI storage already exists. If a
 * LUN can't be used, the `UserError` is returned in its place, so that the plan can show the reason.
 */
async function readLuns(readers: LunReaders, blueprint: Blueprint, { ha, storages }: Basics, signal: AbortSignal) {
  const storageExists = (id: string) => storages.some(({ storage }) => storage === id)
  const requests = blueprint.storage.map(async ({ id, base, vg, nodes }): Promise<[string, Lun | UserError][]> => {
    const node = pickOnlineNode(ha.nodes.filter(({ name }) => nodes?.includes(name) ?? true))
    if (storageExists(id) || base === undefined || vg === undefined || node === undefined) return []

    // `base` is a volume ID such as `array:0.0.0.scsi-36001`, where `array` is the iSCSI storage.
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

/** Returns the name of the node that served the status request, falling back to the first member. */
const findLocalNode = ({ status: { members } }: Basics) =>
  (members.find(({ local }) => local) ?? members[0])?.name ?? ''

/**
 * Fetches the network addresses of a standalone host, from which the links of the new cluster are chosen. Does nothing
 * if the host is already in a cluster or the blueprint doesn't describe one.
 */
async function readStandaloneHost(
  proxmox: Proxmox,
  { cluster }: Blueprint,
  basics: Basics,
  signal: AbortSignal,
): Promise<Pick<ApplyFacts, 'alone' | 'links'>> {
  if (basics.status.cluster || !cluster) return { links: [] }
  const name = findLocalNode(basics)
  return { links: [], alone: { name, addresses: await proxmox.addresses(name, { signal }) } }
}

/** Fetches the Corosync links of the local node, each with the CIDR of the interface that has its address. */
async function readLinks(proxmox: Proxmox, basics: Basics, signal: AbortSignal): Promise<Pick<ApplyFacts, 'links'>> {
  if (!basics.status.cluster) return { links: [] }

  const local = findLocalNode(basics)
  const [info, addresses] = await Promise.all([
    readJoinInfo(proxmox, local, { signal }),
    proxmox.addresses(local, { signal }),
  ])
  // `links` has the node's address on each link, and `linkNumbers` the matching link numbers, such as `[0, 1]`.
  const { links = [], linkNumbers = [] } = info?.members.find(({ name }) => name === local) ?? {}
  const cidrAt = (index: number) => addresses.find(({ address }) => address === links[index])?.cidr
  return { links: linkNumbers.map((number, index) => ({ number, cidr: cidrAt(index) })) }
}
