/**
 * Schemas for Proxmox's answers about storages: their definitions in `storage.cfg`, their volumes (disks, backups, ISO
 * images), their state on one node, and what a server or a node offers for a new storage.
 */
import { z } from 'zod'
import { Flag, ListText, Num, omitUndefined, Text } from './parse.ts'

/** A section of `storage.cfg`. */
export interface StorageConfig {
  storage: string
  type: string
  content: string[]
  shared: boolean
  /** Absent: every node. */
  nodes?: string[]
  disabled: boolean
  /** Of the whole file. */
  digest?: string
  /** Further keys of the section, as Proxmox names them: `server`, `export`, `vgname`, `base`. */
  options: Record<string, string>
}

export const StorageConfigReply: z.ZodType<StorageConfig[]> = z.array(
  z
    .object({
      storage: z.string(),
      type: z.string(),
      content: ListText,
      shared: Flag,
      nodes: ListText,
      disable: Flag,
      digest: z.string().optional(),
    })
    .catchall(z.unknown())
    .transform(({ storage, type, content, shared, nodes, disable, digest, ...others }) =>
      omitUndefined({
        storage,
        type,
        shared,
        digest,
        content: content.toSorted(),
        nodes: nodes.length > 0 ? nodes : undefined,
        disabled: disable,
        options: Object.fromEntries(
          Object.entries(others).flatMap(([name, value]) => (typeof value === 'object' ? [] : [[name, String(value)]])),
        ),
      }),
    ),
)

export type Volume = z.output<typeof VolumesReply>[number]

export const VolumesReply = z.array(
  z
    .object({
      volid: z.string(),
      content: z.string().default(''),
      format: z.string().default(''),
      protected: Flag.optional(),
      /** Bytes. */
      size: Num.default(0),
      vmid: Num.optional(),
      /** Seconds since the epoch. */
      ctime: Num.optional(),
      /** Of a backup: the first line of its notes. */
      notes: Text.optional(),
      /** Of a backup that a Proxmox Backup Server has verified: `ok` or `failed`. */
      verification: z.object({ state: Text.optional() }).nullish(),
    })
    .transform(omitUndefined),
)

/** Whether one node can use a storage now, as it finds out by trying. */
export interface StorageState {
  active: boolean
  /** Bytes; absent where it has no figures, as LUNs have none. */
  total?: number
  free?: number
  /** Proxmox's message about why the storage is inactive, if it gives one. */
  line?: string
}

export const StorageActiveReply: z.ZodType<StorageState> = z
  .object({ active: Flag, total: Num.default(0), avail: Num.default(0) })
  .transform(({ active, total, avail }) => (total > 0 ? { active, total, free: avail } : { active }))

/** The storages that are enabled on a node. It lists the others too, as inactive. */
export const StorageActivityReply: z.ZodType<{ storage: string; active: boolean }[]> = z
  .array(z.object({ storage: z.string(), enabled: Flag, active: Flag }))
  .transform((rows) => rows.filter(({ enabled }) => enabled).map(({ storage, active }) => ({ storage, active })))

/** A volume group of LVM as one node sees it, with its disks and their bytes. */
export type VolumeGroup = z.output<typeof VolumeGroupsReply>[number]
const Leaf = z.object({ name: z.string(), size: Num.default(0) })
const Group = z.object({ name: z.string(), children: z.array(Leaf).default([]) })

export const VolumeGroupsReply = z.object({ children: z.array(Group).default([]) }).transform(({ children }) =>
  children.map(({ name, children: disks }) => ({
    name,
    disks: disks.map(({ name: device, size }) => ({ device, size })),
  })),
)

export interface ZfsPool {
  /** `ONLINE`, `DEGRADED`, … */
  state: string
  /** The virtual devices that hold the data: `mirror-0`, `raidz1-0`, or a single disk. */
  vdevs: { name: string; state: string; isDisk: boolean }[]
}

const Vdev = z.object({ name: z.string(), state: z.string().optional(), children: z.array(z.unknown()).default([]) })
const VdevGroup = Vdev.extend({ children: z.array(Vdev).default([]) })

/** The disks with data are in a group with the name of the pool; logs, caches and spares are in groups next to it. */
export const ZfsPoolReply: z.ZodType<ZfsPool> = z
  .object({ name: z.string(), state: z.string().default('UNKNOWN'), children: z.array(VdevGroup).default([]) })
  .transform(({ name, state, children }) => {
    const data = children.find((child) => child.name === name)?.children ?? children
    const vdevs = data.map((child) => ({
      name: child.name,
      state: child.state ?? state,
      isDisk: child.children.length === 0,
    }))
    return { state, vdevs }
  })

/** A container template that Proxmox offers for download. */
export type Appliance = z.output<typeof Appliance>
const Appliance = z.object({
  template: z.string(),
  headline: z.string().default(''),
  section: z.string().default(''),
  os: z.string().default(''),
  version: z.string().default(''),
})

export const AppliancesReply = z.array(Appliance)

/** Type and bytes of a file that can be downloaded. */
export const UrlFactsReply = z
  .object({ filename: z.string().optional(), mimetype: z.string().optional(), size: Num.optional() })
  .transform(({ filename, mimetype, size }) => omitUndefined({ filename, mime: mimetype, size }))

/** What a server, an array or a node offers to become a storage. */
export type Scan = 'nfs' | 'cifs' | 'iscsi' | 'lvm' | 'lvmthin' | 'zfs'

/** The key that names what was found. */
const nameKeyByScan: Record<Scan, string> = {
  nfs: 'path',
  cifs: 'share',
  iscsi: 'target',
  lvm: 'vg',
  lvmthin: 'lv',
  zfs: 'pool',
}

export const scanReply = (what: Scan): z.ZodType<string[]> =>
  z
    .array(z.looseObject({ [nameKeyByScan[what]]: z.string() }))
    .transform((rows) => [...new Set(rows.map((row) => String(row[nameKeyByScan[what]])))])

export interface StorageSample {
  atSeconds: number
  usedBytes: number
  totalBytes: number
}

/** `rrddata` of a storage, without the rows of times at which nothing was measured. */
export const StorageHistoryReply: z.ZodType<StorageSample[]> = z
  // A schema for each row would be slow: `health` reads 1,440 rows for each storage of each node.
  .custom<Record<string, unknown>[]>(
    (rows) => Array.isArray(rows) && rows.every((row) => Number.isFinite(Number(row?.time))),
    'expected rows with a time',
  )
  .transform((rows) =>
    rows
      .map(({ time, used, total }) => ({
        atSeconds: Number(time),
        usedBytes: Number(used) || 0,
        totalBytes: Number(total),
      }))
      .filter(({ totalBytes }) => totalBytes > 0),
  )
