/**
 * The schema for `/cluster/resources`, Proxmox's combined list of all guests, nodes and storages. We split it by each
 * row's `type`.
 *
 * The list is cheap to fetch, but it's only a cache of what each node reports about every 10 s. A new guest has no name
 * at first, and the guests of a failed node can stay `running` for a while. If the list is missing statistics, the
 * `…StatisticsReply` schemas parse the same values from a direct request to the node.
 */
import { z } from 'zod'
import type { RunningBackup } from '../../core/evidence/guest-condition.ts'
import type { HiddenList } from '../../core/evidence/hidden-lists.ts'
import { GuestStatus } from './guest.ts'
import { Flag, ListText, listsOf, Num, omitUndefined, rowsOf, Text } from './parse.ts'
import { compareNames } from './stable-order.ts'

/** The result of `GET /cluster/resources`. Guests are sorted by VMID, nodes and storages by name. */
export interface Resources {
  guests: Guest[]
  nodes: Node[]
  storages: StorageOnNode[]
  /** Set while planning a command: the lists that may be incomplete because the API token can't see everything. */
  hidden?: HiddenList[]
}

/** A VM or container. For a few seconds after its creation, Proxmox doesn't know its name, sizes or status. */
export interface Guest extends GuestRef {
  name: string
  status: GuestStatus
  /**
   * Set by Quorum, not Proxmox, if the guest's latest start task is still running or has failed. See `markOpenStarts`.
   */
  openStart?: 'running' | 'failed'
  /** Set by `markBackups` if the guest is locked because a backup is running. */
  backup?: RunningBackup | undefined
  template: boolean
  /** In bytes. */
  maxMemory: number
  cpus: number
  /** CPU usage from 0 to 1 across all its cores, up to 10 s old. Omitted while Proxmox has no statistics. */
  cpu?: number
  /** The memory in use, in bytes. As old as `cpu`. */
  memory?: number
  /** The bytes of node memory that a VM uses (Proxmox VE 9). Omitted if reported as 0, as it is for containers. */
  hostMemory?: number
  /** The bytes in use on a container's root file system. Omitted for VMs, for which Proxmox reports 0. */
  disk?: number
  /** The size of the boot disk or root file system, in bytes. */
  maxDisk?: number
  /** Only set while the guest is running. As old as `cpu`, and sampled at the same moment as `uptime`. */
  counters?: TrafficCounters
  /** In seconds, or 0 if the guest is stopped. */
  uptime: number
  tags: string[]
  pool?: string
  lock?: string
  /** The raw state from Proxmox's HA manager. Only set for guests that HA manages. */
  haState?: string
}

/** The bytes transferred since the guest's process started. A migration also resets the counters. */
export interface TrafficCounters {
  diskread: number
  diskwrite: number
  netin: number
  netout: number
}

/** A cluster node. Its sizes are 0 for a few seconds after it boots, while they are still unknown. */
export interface Node {
  name: string
  status: 'online' | 'offline' | 'unknown'
  cpus: number
  /** CPU usage from 0 to 1. */
  cpu: number
  /** The memory in use, in bytes. */
  memory: number
  maxMemory: number
  /** In seconds. */
  uptime: number
  /**
   * The node's state according to the HA manager: `online`, `maintenance`, `unknown`, `fence` or `gone`. Omitted if HA
   * has never been used.
   */
  haState?: string
}

/** A storage's state on one particular node. */
export interface StorageOnNode {
  storage: string
  node: string
  type: string
  status: 'available' | 'unknown'
  /**
   * Set by Quorum, not Proxmox, if we queried the node directly and it reported the storage as inactive or didn't
   * respond. `status` is then `unknown`.
   */
  probe?: 'inactive' | 'unanswered'
  shared: boolean
  content: string[]
  /** In bytes. Omitted while the storage can't be read. */
  used?: number
  total?: number
}

const GuestFields = z.object({
  type: z.enum(['qemu', 'lxc']),
  vmid: Num,
  node: z.string(),
  name: Text.optional(),
  status: GuestStatus,
  template: Flag,
  maxmem: Num.default(0),
  maxcpu: Num.default(0),
  cpu: Num.optional(),
  mem: Num.optional(),
  memhost: Num.optional(),
  disk: Num.optional(),
  maxdisk: Num.optional(),
  diskread: Num.optional(),
  diskwrite: Num.optional(),
  netin: Num.optional(),
  netout: Num.optional(),
  uptime: Num.default(0),
  tags: ListText,
  pool: z.string().optional(),
  lock: z.string().optional(),
  hastate: z.string().optional(),
})

/** Converts a row to a `Guest`. Avoids copying objects, because it runs for every guest in every poll. */
function toGuest(row: z.output<typeof GuestFields>): Guest {
  const guest: Guest = {
    kind: row.type,
    vmid: row.vmid,
    node: row.node,
    // Use the same fallback name as Proxmox.
    name: row.name ?? `${row.type === 'qemu' ? 'VM' : 'CT'} ${row.vmid}`,
    status: row.status,
    template: row.template,
    maxMemory: row.maxmem,
    cpus: row.maxcpu,
    uptime: row.uptime,
    tags: row.tags,
  }

  if (row.pool !== undefined) guest.pool = row.pool
  if (row.lock !== undefined) guest.lock = row.lock
  if (row.hastate !== undefined) guest.haState = row.hastate
  if (row.cpu !== undefined) guest.cpu = row.cpu
  if (row.mem !== undefined) guest.memory = row.mem

  // Skip sizes of 0, which Proxmox sends when it hasn't measured them.
  if (row.memhost) guest.hostMemory = row.memhost
  if (row.disk) guest.disk = row.disk
  if (row.maxdisk) guest.maxDisk = row.maxdisk

  const { diskread = 0, diskwrite = 0, netin, netout = 0 } = row
  if (row.uptime > 0 && netin !== undefined) guest.counters = { diskread, diskwrite, netin, netout }
  return guest
}

const GuestRow: z.ZodType<Guest> = GuestFields.transform(toGuest)

const NodeRow: z.ZodType<Node> = z
  .object({
    node: z.string(),
    status: z.enum(['online', 'offline', 'unknown']).catch('unknown'),
    maxcpu: Num.default(0),
    cpu: Num.default(0),
    mem: Num.default(0),
    maxmem: Num.default(0),
    uptime: Num.default(0),
    hastate: z.string().optional(),
  })
  .transform(({ node, maxcpu, mem, maxmem, hastate, ...row }) =>
    omitUndefined({ ...row, name: node, cpus: maxcpu, memory: mem, maxMemory: maxmem, haState: hastate }),
  )

const StorageRow: z.ZodType<StorageOnNode> = z
  .object({
    storage: z.string(),
    node: z.string(),
    plugintype: z.string().default('unknown'),
    status: z.enum(['available', 'unknown']).catch('unknown'),
    shared: Flag,
    content: ListText,
    disk: Num.optional(),
    maxdisk: Num.optional(),
  })
  .transform(({ plugintype, content, disk, maxdisk, ...row }) =>
    omitUndefined({ ...row, type: plugintype, content: content.toSorted(), used: disk, total: maxdisk }),
  )

export const GuestRows = rowsOf(['qemu', 'lxc'], GuestRow)

export const ResourcesReply: z.ZodType<Resources> = listsOf({
  guests: GuestRows,
  nodes: rowsOf(['node'], NodeRow),
  storages: rowsOf(['storage'], StorageRow),
}).transform(({ guests, nodes, storages }) => ({
  guests: guests.sort((a, b) => a.vmid - b.vmid),
  nodes: nodes.sort((a, b) => a.name.localeCompare(b.name)),
  storages: storages.sort((a, b) => compareNames(a.storage, b.storage) || a.node.localeCompare(b.node)),
}))

/** Parses `GET /nodes/{node}/status` into the fields of `Node`. */
export const NodeStatisticsReply: z.ZodType<Omit<Node, 'name' | 'status'>> = z
  .object({
    cpu: Num.default(0),
    uptime: Num.default(0),
    cpuinfo: z.object({ cpus: Num }),
    memory: z.object({ used: Num, total: Num }),
  })
  .transform(({ cpu, uptime, cpuinfo, memory }) => ({
    cpu,
    uptime,
    cpus: cpuinfo.cpus,
    memory: memory.used,
    maxMemory: memory.total,
  }))

/** Parses `GET /nodes/{node}/qemu` or `/lxc` into the fields of `Guest`. */
export const GuestStatisticsReply: z.ZodType<(Pick<Guest, 'vmid'> & Partial<Guest>)[]> = z.array(
  z
    .object({
      vmid: Num,
      name: Text.optional(),
      status: GuestStatus,
      template: Flag,
      maxmem: Num.default(0),
      cpus: Num.default(0),
      uptime: Num.default(0),
    })
    .transform(({ maxmem, ...row }) => omitUndefined({ ...row, maxMemory: maxmem })),
)

/** Parses the active storages in `GET /nodes/{node}/storage` into the fields of `StorageOnNode`. */
export const StorageStatisticsReply: z.ZodType<Pick<StorageOnNode, 'storage' | 'status' | 'used' | 'total'>[]> = z
  .array(z.object({ storage: z.string(), active: Flag, used: Num.default(0), total: Num.default(0) }))
  .transform((rows) =>
    rows
      .filter(({ active }) => active)
      .map(({ storage, used, total }) => ({ storage, used, total, status: 'available' as const })),
  )

export const NextIdReply: z.ZodType<number> = Num

/** Everything needed to address a guest in the API. */
export interface GuestRef {
  node: string
  kind: 'qemu' | 'lxc'
  vmid: number
}
