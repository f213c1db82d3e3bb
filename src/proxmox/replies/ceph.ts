/**
 * Schemas for Proxmox's responses about the parts of Ceph: OSDs (one daemon per disk), monitors, managers, pools, flags
 * and the configuration. The overall status is in `ceph-status.ts`.
 *
 * Proxmox lists OSDs as the leaves of Ceph's CRUSH tree, which groups them into buckets such as hosts and racks. We
 * flatten the tree, and record each OSD's parent bucket.
 */
import { z } from 'zod'
import { Flag, Num, Text } from './parse.ts'

/** The size that Proxmox reports for an OSD whose real size is unknown. */
const missingSizeBytes = 1024
/** How far the computed number of data chunks may be from an integer, since it is derived from a float. */
const chunkCountTolerance = 0.05

export interface CephOsd {
  id: number
  /** The node that the OSD last ran on, which may differ from its bucket's name. `undefined` if Ceph doesn't say. */
  node: string | undefined
  /** The OSD's parent in the CRUSH tree. */
  bucket: { type: string; name: string }
  isUp: boolean
  /** Whether Ceph places data on this OSD. */
  isIn: boolean
  /** `hdd`, `ssd` or `nvme`. Empty until the OSD's first start. */
  deviceClass: string
  /** The capacity, or 0 if the OSD reports no size because it is out or down. */
  totalBytes: number
  usedBytes: number
  /** Determines the OSD's share of the data. Equal to its size in TiB unless an admin has changed it. */
  crushWeight: number
  pgCount: number
  latencyMs: number
}

export type LocatedOsd = CephOsd & { node: string }

export const isLocated = (osd: CephOsd): osd is LocatedOsd => osd.node !== undefined

/** An item in the CRUSH tree: either an OSD or a bucket (root, rack, host) that contains other items. */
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
      totalBytes: item.total_space > missingSizeBytes ? item.total_space : 0,
      usedBytes: item.bytes_used,
      crushWeight: item.crush_weight,
      pgCount: item.pgs,
      latencyMs: item.commit_latency_ms,
    }
  })
}

export const CephOsdsReply: z.ZodType<Omit<CephOsd, 'node'>[]> = z.object({ root: CrushItem }).transform(({ root }) => {
  // Remove duplicates, because a host can appear under several roots.
  const byId = new Map(listOsdsBelow(root).map((osd) => [osd.id, osd]))
  return [...byId.values()].sort((a, b) => a.id - b.id)
})

/** Maps OSD IDs to node names. An OSD that has never started has no `hostname` and is left out. */
export const CephOsdNodesReply: z.ZodType<Map<number, string>> = z
  .object({ osd: z.array(z.object({ id: Num, hostname: Text.optional() })) })
  .transform(({ osd }) => {
    const nodes = new Map<number, string>()
    for (const { id, hostname } of osd) {
      // A node's name is its host name without the domain.
      if (hostname) nodes.set(id, hostname.split('.')[0]!)
    }
    return nodes
  })

export interface CephDaemon {
  name: string
  node: string
  /** `running` for a monitor, `active` or `standby` for a manager. Either can also be `stopped` or `unknown`. */
  state: string
}

export interface CephMonitor extends CephDaemon {
  isInQuorum: boolean
  /** Whether the monitor's node reports that its data directory exists. */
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
  /** How many copies (or chunks, if erasure-coded) of each object the pool keeps. */
  size: number
  /** How many of them must be available for Ceph to serve the object. */
  minSize: number
  /**
   * The `k` of an erasure-coded pool: any `k` of its `size` chunks are enough to restore the data. `undefined` for a
   * replicated pool, or if it can't be derived from the autoscaler's status.
   */
  dataChunkCount: number | undefined
  pgCount: number
  autoscaleMode: string
  crushRule: string
  /** What the pool is used for: `rbd` for guest disks, or `mgr` or `mgr_devicehealth` for Ceph's own pool. */
  applications: string[]
  /** The used space, counting every copy. */
  rawUsedBytes: number
  /** The used fraction of the pool, where 1 means full. */
  usedRatio: number
}

/**
 * Returns `k`, the number of data chunks of an erasure-coded pool. `size` is `k + m`, and the autoscaler's `rate` (raw
 * bytes per byte of data) is `(k + m) / k`. For example, size 6 and rate 1.5 give 4.
 */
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

/** Ceph's verdict on whether an action on a daemon, such as stopping it, is safe. */
export const CephSafetyReply: z.ZodType<{ isSafe: boolean; reason: string }> = z
  .object({ safe: Flag, status: z.string().default('') })
  .transform(({ safe, status }) => ({ isSafe: safe, reason: status.trim() }))

/** Maps node names to their Ceph versions. */
export const CephVersionsReply: z.ZodType<Record<string, string>> = z
  .object({ node: z.record(z.string(), z.object({ version: z.object({ str: Text }) })).default({}) })
  .transform(({ node }) => Object.fromEntries(Object.entries(node).map(([name, { version }]) => [name, version.str])))

export interface CephRelease {
  /** The release's code name, such as `squid`. */
  name: string
  /** Whether Proxmox offers supported packages of this release for the node. */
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

/**
 * The `[global]` section of `ceph.conf`. Ceph treats spaces, hyphens and underscores in keys as equivalent, so we
 * normalize them: `public network` becomes `public_network`.
 */
export const CephConfigReply: z.ZodType<Record<string, string>> = z.string().transform((text) => {
  const section = text.split(/^\[/m).find((part) => part.startsWith('global]')) ?? ''
  const settings = [...section.matchAll(/^[ \t]*(\w[\w -]*)=(.*)$/gm)]
  return Object.fromEntries(
    settings.map(([, key = '', value = '']) => [key.trim().replace(/[ -]/g, '_'), value.trim()]),
  )
})
