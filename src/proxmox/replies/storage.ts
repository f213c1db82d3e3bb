/**
 * Schemas for Proxmox's responses about storages: their definitions in `storage.cfg`, their volumes (disks, backups,
 * ISO images), their state on a node, and scans for places to create a new storage.
 */
import { z } from 'zod'
import { Flag, ListText, Num, omitUndefined, Text } from './parse.ts'

/** A storage's section in `storage.cfg`. */
export interface StorageConfig {
  storage: string
  type: string
  content: string[]
  shared: boolean
  /** The nodes that the storage is restricted to. If omitted, it is configured for every node. */
  nodes?: string[]
  disabled: boolean
  /** The digest of the whole file, not only of this section. */
  digest?: string
  /** The section's other keys, under their Proxmox names, such as `server`, `export`, `vgname` or `base`. */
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
          // Convert the remaining settings to strings, and drop any that are nested objects.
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
      /** In bytes. */
      size: Num.default(0),
      vmid: Num.optional(),
      /** The creation time, in seconds since the epoch. */
      ctime: Num.optional(),
      /** For a backup, the first line of its notes. */
      notes: Text.optional(),
      /** For a backup that a Proxmox Backup Server has verified, the result: `ok` or `failed`. */
      verification: z.object({ state: Text.optional() }).nullish(),
    })
    .transform(omitUndefined),
)

/** Whether a node can use a storage right now, which the node determines by trying it. */
export interface StorageState {
  active: boolean
  /** In bytes. Omitted if the storage reports no size, as with LUNs. */
  total?: number
  free?: number
  /** Proxmox's explanation of why the storage is inactive, if there is one. */
  line?: string
}

export const StorageActiveReply: z.ZodType<StorageState> = z
  .object({ active: Flag, total: Num.default(0), avail: Num.default(0) })
  .transform(({ active, total, avail }) => (total > 0 ? { active, total, free: avail } : { active }))

/** The storages that are enabled on a node. Proxmox also lists the others, as inactive, so we filter them out. */
export const StorageActivityReply: z.ZodType<{ storage: string; active: boolean }[]> = z
  .array(z.object({ storage: z.string(), enabled: Flag, active: Flag }))
  .transform((rows) => rows.filter(({ enabled }) => enabled).map(({ storage, active }) => ({ storage, active })))

/** An LVM volume group as seen by one node, with its disks and their sizes in bytes. */
export type VolumeGroup = z.output<typeof VolumeGroupsReply>[number]
/** Proxmox sends a tree whose children are the volume groups, and whose leaves are their disks. */
const Leaf = z.object({ name: z.string(), size: Num.default(0) })
const Group = z.object({ name: z.string(), children: z.array(Leaf).default([]) })

export const VolumeGroupsReply = z.object({ children: z.array(Group).default([]) }).transform(({ children }) =>
  children.map(({ name, children: disks }) => ({
    name,
    disks: disks.map(({ name: device, size }) => ({ device, size })),
  })),
)

export interface ZfsPool {
  /** The pool's health, such as `ONLINE` or `DEGRADED`. */
  state: string
  /** The virtual devices that hold the data: `mirror-0`, `raidz1-0`, or a single disk. */
  vdevs: { name: string; state: string; isDisk: boolean }[]
}

const Vdev = z.object({ name: z.string(), state: z.string().optional(), children: z.array(z.unknown()).default([]) })
const VdevGroup = Vdev.extend({ children: z.array(Vdev).default([]) })

/** A ZFS pool. Its data disks are in the group named after the pool. Logs, caches and spares are in other groups. */
export const ZfsPoolReply: z.ZodType<ZfsPool> = z
  .object({ name: z.string(), state: z.string().default('UNKNOWN'), children: z.array(VdevGroup).default([]) })
  .transform(({ name, state, children }) => {
    const dataVdevs = children.find((child) => child.name === name)?.children ?? children
    const vdevs = dataVdevs.map((child) => ({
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

/** The name, MIME type and size in bytes of the file at a download URL. */
export const UrlFactsReply = z
  .object({ filename: z.string().optional(), mimetype: z.string().optional(), size: Num.optional() })
  .transform(({ filename, mimetype, size }) => omitUndefined({ filename, mime: mimetype, size }))

/** The kinds of scan that list what a server, disk array or node has available for a new storage. */
export type Scan = 'nfs' | 'cifs' | 'iscsi' | 'lvm' | 'lvmthin' | 'zfs'

/** For each kind of scan, the key that holds a result's name. */
const nameKeyByScan: Record<Scan, string> = {
  nfs: 'path',
  cifs: 'share',
  iscsi: 'target',
  lvm: 'vg',
  lvmthin: 'lv',
  zfs: 'pool',
}

/** Builds the schema for a scan's response, which yields the distinct names that were found. */
export const scanReply = (what: Scan): z.ZodType<string[]> =>
  z
    .array(z.looseObject({ [nameKeyByScan[what]]: z.string() }))
    .transform((rows) => [...new Set(rows.map((row) => String(row[nameKeyByScan[what]])))])

export interface StorageSample {
  atSeconds: number
  usedBytes: number
  totalBytes: number
}

/** A storage's usage history (`rrddata`), without the rows in which nothing was measured. */
export const StorageHistoryReply: z.ZodType<StorageSample[]> = z
  // Avoid a per-row schema for speed: the `health` command reads 1,440 rows per storage and node.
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
