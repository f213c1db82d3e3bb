/**
 * The schema for Ceph's status. Proxmox forwards it in Ceph's own nested format, which we flatten here.
 *
 * An OSD is the daemon for one disk. It is "up" if it is running, and "in" if Ceph places data on it. Objects are
 * stored in placement groups (PGs), whose states, such as `active+clean`, show whether they are usable and have all
 * their copies.
 */
import { z } from 'zod'
import { Flag, Num, Text } from './parse.ts'

export type CephHealth = 'HEALTH_OK' | 'HEALTH_WARN' | 'HEALTH_ERR'

export interface CephCheck {
  /** Ceph's code for the problem, such as `OSD_DOWN` or `PG_DEGRADED`. */
  code: string
  severity: CephHealth
  message: string
  details: string[]
  isMuted: boolean
}

/**
 * Ceph's overall status. If no manager is active, the numbers for placement groups, objects and space are stale: they
 * are the last ones that a manager reported.
 */
export interface CephStatus {
  /** The UUID of the Ceph cluster. */
  fsid: string
  health: CephHealth
  checks: CephCheck[]
  monitors: { name: string; isInQuorum: boolean }[]
  hasActiveManager: boolean
  osdCount: number
  upOsdCount: number
  inOsdCount: number
  poolCount: number
  pgCount: number
  /** How many placement groups are in each combination of states, such as `['active', 'clean']`. */
  pgStates: { states: string[]; count: number }[]
  objectCount: number
  /** The number of object copies that are missing. */
  degradedCopyCount: number
  degradedRatio: number
  /** The number of object copies that exist but have to move to another OSD. */
  misplacedCopyCount: number
  misplacedRatio: number
  recoveryBytesPerSecond: number
  recoveryObjectsPerSecond: number
  /** The size of the stored data, counted once. The `raw` fields count every copy. */
  dataBytes: number
  rawUsedBytes: number
  rawTotalBytes: number
}

/** How far Ceph is set up on a node. `no-quorum` also appears for a few seconds during every monitor election. */
export type CephState =
  { state: 'not-installed' | 'not-initialized' | 'no-monitor' | 'no-quorum' } | { state: 'running'; status: CephStatus }

const Health = z.enum(['HEALTH_OK', 'HEALTH_WARN', 'HEALTH_ERR'])
const Message = z.object({ message: z.string() }).transform(({ message }) => message)
const Check = z.object({ severity: Health, summary: Message, detail: z.array(Message).default([]), muted: Flag })

/** A number that Ceph omits when it is zero. */
const NumOrZero = Num.default(0)

const PgMap = z.object({
  pgs_by_state: z.array(z.object({ state_name: z.string(), count: Num })).default([]),
  num_pgs: NumOrZero,
  num_pools: NumOrZero,
  num_objects: NumOrZero,
  degraded_objects: NumOrZero,
  degraded_ratio: NumOrZero,
  misplaced_objects: NumOrZero,
  misplaced_ratio: NumOrZero,
  recovering_bytes_per_sec: NumOrZero,
  recovering_objects_per_sec: NumOrZero,
  data_bytes: NumOrZero,
  bytes_used: NumOrZero,
  bytes_total: NumOrZero,
})

export const CephStatusReply: z.ZodType<CephStatus> = z
  .object({
    fsid: z.string(),
    health: z.object({ status: Health, checks: z.record(z.string(), Check).default({}) }),
    quorum_names: z.array(Text),
    monmap: z.object({ mons: z.array(z.object({ name: Text })) }),
    mgrmap: z.object({ available: Flag }),
    osdmap: z.object({ num_osds: Num, num_up_osds: Num, num_in_osds: Num }),
    pgmap: PgMap,
  })
  .transform(({ fsid, health, quorum_names, monmap, mgrmap, osdmap, pgmap }) => ({
    fsid,
    health: health.status,
    checks: Object.entries(health.checks)
      .map(([code, { severity, summary, detail, muted }]) => ({
        code,
        severity,
        message: summary,
        details: detail,
        isMuted: muted,
      }))
      .sort((a, b) => a.code.localeCompare(b.code)),
    monitors: monmap.mons.map(({ name }) => ({ name, isInQuorum: quorum_names.includes(name) })),
    hasActiveManager: mgrmap.available,
    osdCount: osdmap.num_osds,
    upOsdCount: osdmap.num_up_osds,
    inOsdCount: osdmap.num_in_osds,
    poolCount: pgmap.num_pools,
    pgCount: pgmap.num_pgs,
    pgStates: pgmap.pgs_by_state.map(({ state_name, count }) => ({ states: state_name.split('+'), count })),
    objectCount: pgmap.num_objects,
    degradedCopyCount: pgmap.degraded_objects,
    degradedRatio: pgmap.degraded_ratio,
    misplacedCopyCount: pgmap.misplaced_objects,
    misplacedRatio: pgmap.misplaced_ratio,
    recoveryBytesPerSecond: pgmap.recovering_bytes_per_sec,
    recoveryObjectsPerSecond: pgmap.recovering_objects_per_sec,
    dataBytes: pgmap.data_bytes,
    rawUsedBytes: pgmap.bytes_used,
    rawTotalBytes: pgmap.bytes_total,
  }))
