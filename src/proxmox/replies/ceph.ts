import { z } from 'zod'
import { Flag, ListText, Num, Text } from './parse.ts'

export interface CephOsd {
  id: number
  node: string
  isUp: boolean
  /** Whether Ceph places data on it. */
  isIn: boolean
  /** `hdd`, `ssd` or `nvme`; empty before its first start. */
  deviceClass: string
  /** 0 for an OSD that reports no size, because it is out or down. */
  totalBytes: number
  usedBytes: number
  /** Its share of the data, which is its size in TiB unless somebody changed it. */
  crushWeight: number
  pgCount: number
  latencyMs: number
}

/** An OSD, or a bucket that contains others: a root, a rack, a host. */
const CrushItem = z.object({
  id: Num.default(-1),
  type: z.string().default('root'),
  name: Text.default(''),
  host: Text.optional(),
  status: z.string().default('unknown'),
  in: Flag,
  device_class: Text.default(''),
  total_space: Num.default(0),
  bytes_used: Num.default(0),
  crush_weight: Num.default(0),
  pgs: Num.default(0),
  commit_latency_ms: Num.default(0),
  get children(): z.ZodOptional<z.ZodArray<typeof CrushItem>> {
    return z.array(CrushItem).optional()
  },
})

function osdsBelow(bucket: z.infer<typeof CrushItem>): CephOsd[] {
  return (bucket.children ?? []).flatMap((item) => {
    if (item.type !== 'osd') return osdsBelow(item)
    return {
      id: item.id,
      node: item.host ?? bucket.name,
      isUp: item.status === 'up',
      isIn: item.in,
      deviceClass: item.device_class,
      // Proxmox turns a missing size into 1 KiB.
      totalBytes: item.total_space > 1024 ? item.total_space : 0,
      usedBytes: item.bytes_used,
      crushWeight: item.crush_weight,
      pgCount: item.pgs,
      latencyMs: item.commit_latency_ms,
    }
  })
}

export const CephOsdsReply: z.ZodType<CephOsd[]> = z.object({ root: CrushItem }).transform(({ root }) => {
  // A host can be below several roots.
  const byId = new Map(osdsBelow(root).map((osd) => [osd.id, osd]))
  return [...byId.values()].sort((a, b) => a.id - b.id)
})

export interface CephOsdDevice {
  /** `block` holds the data; `db` and `wal` may be on faster disks. */
  role: string
  devpaths: string[]
  sizeBytes: number
}

export const CephOsdDevicesReply: z.ZodType<CephOsdDevice[]> = z
  .object({
    devices: z.array(
      z.object({ device: z.string(), physical_device: ListText, devices: ListText, size: Num.default(0) }),
    ),
  })
  .transform(({ devices }) =>
    devices.map((row) => ({
      role: row.device,
      devpaths: [...new Set([...row.physical_device, ...row.devices])].map((name) => `/dev/${name}`),
      sizeBytes: row.size,
    })),
  )

export interface CephDaemon {
  name: string
  node: string
  /** A monitor is `running`, a manager `active` or `standby`. Both can be `stopped` or `unknown`. */
  state: string
}

export interface CephMonitor extends CephDaemon {
  isInQuorum: boolean
}

const Daemon = z.object({ name: Text, host: Text.optional(), state: z.string().default('unknown'), quorum: Flag })
const Daemons = z.array(Daemon).transform((rows) => rows.sort((a, b) => a.name.localeCompare(b.name)))

export const CephManagersReply: z.ZodType<CephDaemon[]> = Daemons.transform((rows) =>
  rows.map(({ name, host, state }) => ({ name, node: host ?? name, state })),
)

export const CephMonitorsReply: z.ZodType<CephMonitor[]> = Daemons.transform((rows) =>
  rows.map(({ name, host, state, quorum }) => ({ name, node: host ?? name, state, isInQuorum: quorum })),
)

export interface CephPool {
  name: string
  /** `replicated` or `erasure`. */
  type: string
  size: number
  minSize: number
  pgCount: number
  autoscaleMode: string
  crushRule: string
  /** `rbd` for the disks of guests; Ceph's own pool has `mgr` or `mgr_devicehealth`. */
  applications: string[]
  /** Every copy counts. */
  rawUsedBytes: number
  /** At 1 the pool is full. */
  usedRatio: number
}

export const CephPoolsReply: z.ZodType<CephPool[]> = z.array(
  z
    .object({
      pool_name: Text,
      type: z.string().default('replicated'),
      size: Num,
      min_size: Num,
      pg_num: Num,
      pg_autoscale_mode: z.string().default('unknown'),
      crush_rule_name: Text.default(''),
      application_metadata: z.record(z.string(), z.unknown()).default({}),
      bytes_used: Num.default(0),
      percent_used: Num.default(0),
    })
    .transform((row) => ({
      name: row.pool_name,
      type: row.type,
      size: row.size,
      minSize: row.min_size,
      pgCount: row.pg_num,
      autoscaleMode: row.pg_autoscale_mode,
      crushRule: row.crush_rule_name,
      applications: Object.keys(row.application_metadata),
      rawUsedBytes: row.bytes_used,
      usedRatio: row.percent_used,
    })),
)

export const CephFlagsReply: z.ZodType<string[]> = z
  .array(z.object({ name: z.string(), value: Flag }))
  .transform((flags) => flags.filter(({ value }) => value).map(({ name }) => name))

export const CephSafetyReply: z.ZodType<{ isSafe: boolean; reason: string }> = z
  .object({ safe: Flag, status: z.string().default('') })
  .transform(({ safe, status }) => ({ isSafe: safe, reason: status.trim() }))

export const CephVersionsReply: z.ZodType<Record<string, string>> = z
  .object({ node: z.record(z.string(), z.object({ version: z.object({ str: Text }) })).default({}) })
  .transform(({ node }) => Object.fromEntries(Object.entries(node).map(([name, { version }]) => [name, version.str])))

/** Ceph treats spaces, hyphens and underscores in a key alike. */
export const CephConfigReply: z.ZodType<Record<string, string>> = z.string().transform((text) => {
  const section = text.split(/^\[/m).find((part) => part.startsWith('global]')) ?? ''
  const settings = [...section.matchAll(/^[ \t]*(\w[\w -]*)=(.*)$/gm)]
  return Object.fromEntries(
    settings.map(([, key = '', value = '']) => [key.trim().replace(/[ -]/g, '_'), value.trim()]),
  )
})
