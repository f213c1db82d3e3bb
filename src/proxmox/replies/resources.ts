/**
 * The schema for `/cluster/resources`, Proxmox's single list of all guests, nodes and storages, which is split here by
 * the `type` of each row.
 *
 * The list is cheap, but it is a cache of what each node reports about every 10 s. A new guest has no name at first,
 * and the guests of a failed node can stay `running` for a while. The `…StatisticsReply` schemas read the same figures
 * from a node directly, for when the list lacks them. "CRM" is the manager of Proxmox's high availability (HA).
 */
import { z } from 'zod'
import type { RunningBackup } from '../../core/evidence/guest-condition.ts'
import type { HiddenList } from '../../core/evidence/hidden-lists.ts'
import { GuestStatus } from './guest.ts'
import { Flag, ListText, listsOf, Num, omitUndefined, rowsOf, Text } from './parse.ts'
import { compareNames } from './stable-order.ts'

/** `GET /cluster/resources`. Guests are sorted by VMID, nodes and storages by name. */
export interface Resources {
  guests: Guest[]
  nodes: Node[]
  storages: StorageOnNode[]
  /** In a plan: the lists of which the token may not see everything. */
  hidden?: HiddenList[]
}

/** For some seconds after its creation Proxmox knows neither name, sizes nor status of a guest. */
export interface Guest extends GuestRef {
  name: string
  status: GuestStatus
  /** Set by `markOpenStarts` if its newest start task has not succeeded. */
  openStart?: 'running' | 'failed'
  /** Set by `markBackups` if a running backup explains its lock. */
  backup?: RunningBackup | undefined
  template: boolean
  /** Bytes. */
  maxMemory: number
  cpus: number
  /** 0..1 of its cores, up to 10 s ago. Absent while Proxmox has no statistics of it. */
  cpu?: number
  /** Bytes in use, as old as `cpu`. */
  memory?: number
  /** Bytes that a VM takes from its node. Proxmox VE 9 measures it; absent where it reports 0, as for containers. */
  hostMemory?: number
  /** Bytes in use on a container's root file system. Absent for VMs, for which Proxmox reports 0. */
  disk?: number
  /** Bytes of the boot disk or the root file system. */
  maxDisk?: number
  /** Only while it runs. As old as `cpu`, and read at the same moment as `uptime`. */
  counters?: TrafficCounters
  /** Seconds; 0 when stopped. */
  uptime: number
  tags: string[]
  pool?: string
  lock?: string
  /** Proxmox's raw CRM state, only for guests managed by HA. */
  haState?: string
}

/** Bytes since the guest's process started. They start again after a migration too. */
export interface TrafficCounters {
  diskread: number
  diskwrite: number
  netin: number
  netout: number
}

/** Sizes are 0 while they are unknown: for some seconds after the start of the node. */
export interface Node {
  name: string
  status: 'online' | 'offline' | 'unknown'
  cpus: number
  /** 0..1. */
  cpu: number
  /** Bytes. */
  memory: number
  maxMemory: number
  /** Seconds. */
  uptime: number
  /** As the HA manager sees the node: `online`, `maintenance`, `unknown`, `fence` or `gone`. Absent while HA was never used. */
  haState?: string
}

/** One storage as one node sees it. */
export interface StorageOnNode {
  storage: string
  node: string
  type: string
  status: 'available' | 'unknown'
  /** Not from the list: what came of asking the node, where that has corrected `status`. */
  probe?: 'inactive' | 'unanswered'
  shared: boolean
  content: string[]
  /** Bytes; absent while the storage cannot be read. */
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

/** This runs for every guest in every poll, so it copies no object. */
function toGuest(row: z.output<typeof GuestFields>): Guest {
  const guest: Guest = {
    kind: row.type,
    vmid: row.vmid,
    node: row.node,
    // Proxmox's own name for a guest without one.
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

  // Proxmox sends 0 for a size that it has not measured.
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

/** `GET /nodes/{node}/status`, in the terms of `Node`. */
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

/** `GET /nodes/{node}/qemu` and `/lxc`, in the terms of `Guest`. */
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

/** The active storages of `GET /nodes/{node}/storage`, in the terms of `StorageOnNode`. */
export const StorageStatisticsReply: z.ZodType<Pick<StorageOnNode, 'storage' | 'status' | 'used' | 'total'>[]> = z
  .array(z.object({ storage: z.string(), active: Flag, used: Num.default(0), total: Num.default(0) }))
  .transform((rows) =>
    rows
      .filter(({ active }) => active)
      .map(({ storage, used, total }) => ({ storage, used, total, status: 'available' as const })),
  )

export const NextIdReply: z.ZodType<number> = Num

export interface GuestRef {
  node: string
  kind: 'qemu' | 'lxc'
  vmid: number
}
