/**
 * Schemas for Proxmox's answers about the parts of Ceph: OSDs (one daemon for each disk), monitors, managers, pools,
 * flags and the configuration. ceph-status.ts has the overall status.
 *
 * Proxmox lists OSDs as the leaves of the CRUSH tree, in which Ceph groups them into "buckets" such as hosts and racks.
 * The tree is flattened here, and each OSD keeps the bucket directly above it.
 */
import { z } from 'zod'
import { Flag, Num, Text } from './parse.ts'

const missingSizeBytes = 1024
/** How far from a whole number the computed count of data chunks may be, because the rate is a float. */
const chunkCountTolerance = 0.05

export interface CephOsd {
  id: number
  /** The machine that it last ran on, which need not be the name of its bucket. Undefined if Ceph does not say. */
  node: string | undefined
  /** The CRUSH bucket directly above it. */
  bucket: { type: string; name: string }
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

export type LocatedOsd = CephOsd & { node: string }

export const isLocated = (osd: CephOsd): osd is LocatedOsd => osd.node !== undefined

/** An OSD, or a bucket that contains others: a root, a rack, a host. */
const CrushItem = z.object({
  id: Num.default(-1),
  type: z.string().default('root'),
  name: Text.default(''),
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

function listOsdsBelow(bucket: z.infer<typeof CrushItem>): Omit<CephOsd, 'node'>[] {
  return (bucket.children ?? []).flatMap((item) => {
    if (item.type !== 'osd') return listOsdsBelow(item)
    return {
      id: item.id,
      bucket: { type: bucket.type, name: bucket.name },
      isUp: item.status === 'up',
      isIn: item.in,
      deviceClass: item.device_class,
      // Proxmox turns a missing size into 1 KiB.
      totalBytes: item.total_space > missingSizeBytes ? item.total_space : 0,
      usedBytes: item.bytes_used,
      crushWeight: item.crush_weight,
      pgCount: item.pgs,
      latencyMs: item.commit_latency_ms,
    }
  })
}

export const CephOsdsReply: z.ZodType<Omit<CephOsd, 'node'>[]> = z.object({ root: CrushItem }).transform(({ root }) => {
  // A host can be below several roots.
  const byId = new Map(listOsdsBelow(root).map((osd) => [osd.id, osd]))
  return [...byId.values()].sort((a, b) => a.id - b.id)
})

/** The node by the id of the OSD. Ceph has no `hostname` for an OSD that has never started. */
export const CephOsdNodesReply: z.ZodType<Map<number, string>> = z
  .object({ osd: z.array(z.object({ id: Num, hostname: Text.optional() })) })
  .transform(({ osd }) => {
    const nodes = new Map<number, string>()
    for (const { id, hostname } of osd) {
      // The name of a node is its host name without the domain.
      if (hostname) nodes.set(id, hostname.split('.')[0]!)
    }
    return nodes
  })

export interface CephDaemon {
  name: string
  node: string
  /** A monitor is `running`, a manager `active` or `standby`. Both can be `stopped` or `unknown`. */
  state: string
}

export interface CephMonitor extends CephDaemon {
  isInQuorum: boolean
  /** Whether its node reports the directory with its data. */
  hasDirectory: boolean
}

const Daemon = z.object({
  name: Text,
  host: Text.optional(),
  state: z.string().default('unknown'),
  quorum: Flag,
  direxists: Flag,
})
const Daemons = z.array(Daemon).transform((rows) => rows.sort((a, b) => a.name.localeCompare(b.name)))

export const CephManagersReply: z.ZodType<CephDaemon[]> = Daemons.transform((rows) =>
  rows.map(({ name, host, state }) => ({ name, node: host ?? name, state })),
)

export const CephMonitorsReply: z.ZodType<CephMonitor[]> = Daemons.transform((rows) =>
  rows.map(({ name, host, state, quorum, direxists }) => ({
    name,
    node: host ?? name,
    state,
    isInQuorum: quorum,
    hasDirectory: direxists,
  })),
)

export interface CephPool {
  name: string
  /** `replicated` or `erasure`. */
  type: string
  size: number
  minSize: number
  /** The k of an erasure-coded pool: any k of its `size` chunks hold all data. Undefined if the autoscaler does not report it. */
  dataChunkCount: number | undefined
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

/** The autoscaler's `rate` is the raw space per byte of data: (k + m) / k. */
function countDataChunks(size: number, rate: number | undefined): number | undefined {
  if (!rate) return undefined
  const count = Math.round(size / rate)
  return Math.abs(size / rate - count) < chunkCountTolerance ? count : undefined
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
      autoscale_status: z.object({ rate: Num.optional() }).nullish(),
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
      dataChunkCount: row.type === 'erasure' ? countDataChunks(row.size, row.autoscale_status?.rate) : undefined,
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

export interface CephRelease {
  /** `squid` */
  name: string
  /** Whether Proxmox has supported packages of it for the node. */
  isInstallable: boolean
  isDefault: boolean
}

export const CephReleasesReply: z.ZodType<CephRelease[]> = z.array(
  z.object({ release: z.string(), available: Flag, unsupported: Flag, 'is-default': Flag }).transform((row) => ({
    name: row.release,
    isInstallable: row.available && !row.unsupported,
    isDefault: row['is-default'],
  })),
)

/** Ceph treats spaces, hyphens and underscores in a key alike. */
export const CephConfigReply: z.ZodType<Record<string, string>> = z.string().transform((text) => {
  const section = text.split(/^\[/m).find((part) => part.startsWith('global]')) ?? ''
  const settings = [...section.matchAll(/^[ \t]*(\w[\w -]*)=(.*)$/gm)]
  return Object.fromEntries(
    settings.map(([, key = '', value = '']) => [key.trim().replace(/[ -]/g, '_'), value.trim()]),
  )
})
