/**
 * Gives the code that answers a user its Proxmox clients, each limited to what that user's role covers.
 *
 * The unlimited clients are private to this class. The only way to a client that can list names is `open`, which takes
 * the `Rights` that only `Access.rightsOf` returns. Code that forgets to check a role therefore doesn't compile.
 * Background work that answers nobody, such as the cluster watcher, gets its own clients from src/app/.
 */
import type { Guest } from '../core/guests/find.ts'
import type { ProxmoxPort } from '../core/ports.ts'
import type { PooledGuest, Rights } from '../core/roles.ts'

/**
 * How a client lists the guests outside the user's pools. `omitted` leaves them out. `nameless` keeps them without
 * their names, tags and pools, because the plan of a change has to notice the guests that it would affect.
 */
export type OtherGuests = 'omitted' | 'nameless'

/** The requests whose responses contain no names, so that they need no role. */
type NamelessReads = Pick<ProxmoxPort, 'nodeTime' | 'nextId' | 'pace' | 'memo'>

interface Readers {
  names: readonly string[]
  get(cluster: string): ProxmoxPort
}

export class LimitedClusters {
  readonly #readers: Readers

  constructor(readers: Readers) {
    this.#readers = readers
  }

  get names(): readonly string[] {
    return this.#readers.names
  }

  /** Returns a client for the cluster of `rights`, or `undefined` if the user has no role there. */
  open({ role, cluster, pools }: Rights, otherGuests: OtherGuests = 'omitted'): ProxmoxPort | undefined {
    if (role === undefined || cluster === undefined) return undefined

    const proxmox = this.#readers.get(cluster)
    return pools === undefined ? proxmox : limitToPools(proxmox, pools, otherGuests)
  }

  withoutNames(cluster: string): NamelessReads {
    return this.#readers.get(cluster)
  }

  /**
   * Returns these guests with the pools that they are in now, for a role check. A guest that no longer exists keeps its
   * last known pool.
   */
  async readCurrentPools(cluster: string, guests: readonly PooledGuest[]): Promise<readonly PooledGuest[]> {
    if (guests.length === 0) return guests

    const listed = (await this.#readers.get(cluster).resources()).guests
    return guests.map((guest) => {
      const { vmid, pool } = listed.find((candidate) => candidate.vmid === guest.vmid) ?? guest
      return pool === undefined ? { vmid } : { vmid, pool }
    })
  }

  /** Returns a copy whose clients go through `decorate`, such as a cache. It is called once for each cluster. */
  decorate(decorate: (proxmox: ProxmoxPort) => ProxmoxPort): LimitedClusters {
    const clients = new Map<string, ProxmoxPort>()
    const get = (cluster: string): ProxmoxPort => {
      const client = clients.get(cluster) ?? decorate(this.#readers.get(cluster))
      clients.set(cluster, client)
      return client
    }
    return new LimitedClusters({ names: this.names, get })
  }
}

/** Wraps a client so that its two lists of guests, the cluster's and a node's, only name the guests in `pools`. */
function limitToPools(proxmox: ProxmoxPort, pools: readonly string[], otherGuests: OtherGuests): ProxmoxPort {
  const isInPools = ({ pool }: Guest): boolean => pool !== undefined && pools.includes(pool)

  const resources: ProxmoxPort['resources'] = async (options) => {
    const listed = await proxmox.resources(options)
    if (otherGuests === 'omitted') return { ...listed, guests: listed.guests.filter(isInPools) }
    return { ...listed, guests: listed.guests.map((guest) => (isInPools(guest) ? guest : withoutNames(guest))) }
  }

  // A node's list has no pools, so look them up in the cluster's list.
  const nodeGuests: ProxmoxPort['nodeGuests'] = async (node, kind, options) => {
    const [guests, listed] = await Promise.all([proxmox.nodeGuests(node, kind, options), proxmox.resources(options)])
    const ownVmids = new Set(listed.guests.filter(isInPools).map(({ vmid }) => vmid))
    if (otherGuests === 'omitted') return guests.filter(({ vmid }) => ownVmids.has(vmid))
    return guests.map((guest) => (ownVmids.has(guest.vmid) ? guest : { ...guest, name: '' }))
  }

  const limited: object = { resources, nodeGuests }
  return new Proxy(proxmox, { get: (client, name) => Reflect.get(name in limited ? limited : client, name) })
}

const withoutNames = ({ pool: _pool, ...guest }: Guest): Guest => ({ ...guest, name: '', tags: [] })
