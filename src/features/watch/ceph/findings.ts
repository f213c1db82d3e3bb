/**
 * Decides which problems a reading of Ceph's status shows, and how long each must last before we report it.
 *
 * Ceph keeps several copies of the data on OSDs (one daemon per disk), coordinated by monitors, of which a majority
 * must agree. It describes its problems with health checks such as `OSD_FULL`, which we map to our own event kinds.
 *
 * If a reading says nothing about a kind of problem, we return `unknown` rather than an empty list. For example,
 * monitors that don't respond are no proof that a failed OSD is back.
 */
import { isPaused, listCountedChecks } from '../../../cluster/ceph/problems.ts'
import { judgeRedundancy } from '../../../cluster/ceph/redundancy.ts'
import type { CephCheck, CephStatus } from '../../../proxmox/replies/ceph-status.ts'
import type { CephSnapshot } from './poller.ts'

/** Maps each kind of problem to the event that ends it, from worst to mildest. */
export const endKinds = {
  'ceph.unavailable': 'ceph.available',
  'ceph.full': 'ceph.full-cleared',
  'ceph.degraded': 'ceph.recovered',
  'ceph.osd-down': 'ceph.osd-up',
  'ceph.mon-down': 'ceph.mon-up',
  'ceph.full-soon': 'ceph.space-ok',
  'ceph.unhealthy': 'ceph.check-cleared',
} as const

export type CephProblemKind = keyof typeof endKinds

/** The milder problem that often remains when a worse one ends. */
export const milderKinds: Readonly<Record<string, CephProblemKind>> = {
  'ceph.unavailable': 'ceph.degraded',
  'ceph.full': 'ceph.full-soon',
}

/** A problem that one snapshot shows. */
export interface CephFinding {
  /** The affected OSD, monitor or health check. Empty for Ceph as a whole. */
  item: string
  /** How long the problem must last before we report it. */
  graceMs: number
  node?: string
  values?: Record<string, string | number>
  /** A minor finding isn't reported, but keeps an already reported problem open. */
  isMinor?: boolean
}

/** `unknown` neither starts nor ends a problem. */
type Findings = CephFinding[] | 'unknown'

/** Longer than a monitor election, or than the peering that follows when an OSD stops. */
const urgentGraceMs = 60_000
/** Longer than a service restart, but shorter than the 10 minutes after which Ceph gives up on an OSD. */
export const cephGraceMs = 5 * 60_000
/** Admins set flags for maintenance. After a day, they have probably forgotten them. */
const flagGraceMs = 24 * 3600_000
/**
 * We warn if Ceph is forecast to fill up within 14 days, which leaves time to buy disks. The warning only ends above 21
 * days, so that a forecast near the limit doesn't flap.
 */
const fullSoonDays = { begins: 14, ends: 21 }

const fullCodes = ['OSD_FULL', 'POOL_FULL']
const nearlyFullCodes = ['OSD_NEARFULL', 'OSD_BACKFILLFULL', 'POOL_NEARFULL']
/** The warnings that need an admin's attention. The others are only advice, which `ceph status` shows. */
const seriousCodes = ['MGR_DOWN', 'SLOW_OPS', 'MON_DISK_LOW', 'MON_CLOCK_SKEW', 'FS_WITH_FAILED_MDS', 'OSDMAP_FLAGS']

/** The kind of problem that covers each of the other health checks that we report. */
const kindsByCode: Readonly<Record<string, CephProblemKind>> = {
  NO_QUORUM: 'ceph.unavailable',
  PG_AVAILABILITY: 'ceph.unavailable',
  MDS_ALL_DOWN: 'ceph.unavailable',
  PG_DEGRADED: 'ceph.degraded',
  OSD_DOWN: 'ceph.osd-down',
  OSD_HOST_DOWN: 'ceph.osd-down',
  MON_DOWN: 'ceph.mon-down',
}

/**
 * Returns the key of the problem that the watcher reports within minutes for this Ceph health check, if any. For an OSD
 * or monitor, the key doesn't include the daemon's name.
 */
export function findProblemKey(code: string): string | undefined {
  if (fullCodes.includes(code)) return 'ceph.full'
  if (nearlyFullCodes.includes(code)) return 'ceph.full-soon'

  // Flags are reported only after a day.
  const isReportedSoon = seriousCodes.includes(code) && code !== 'OSDMAP_FLAGS'
  return isReportedSoon ? `ceph.unhealthy ${code}` : kindsByCode[code]
}

const hasCheck = (status: CephStatus, codes: readonly string[]): boolean =>
  listCountedChecks(status).some(({ code }) => codes.includes(code))
const stopsAccess = (check: CephCheck): boolean => check.code === 'MDS_ALL_DOWN' || isPaused(check)

/**
 * Returns the problems of one kind that a snapshot shows.
 * @param isOffline whether a node is offline. Its OSDs and monitor are then minor, as the node's incident covers them.
 */
export function findProblems(
  kind: CephProblemKind,
  { reading, downOsds, storages }: CephSnapshot,
  isOffline: (node: string) => boolean,
): Findings {
  if (reading.state === 'silent' && kind === 'ceph.unavailable') {
    return [{ item: '', graceMs: urgentGraceMs, values: { monitors: 'no-quorum' } }]
  }
  if (reading.state !== 'running') return 'unknown'

  const { status } = reading
  // `redundancy` says whether the data has all its copies (`whole`), lacks some, or is `unavailable`.
  const redundancy = judgeRedundancy(status)
  switch (kind) {
    case 'ceph.unavailable': {
      const isStopped = redundancy === 'unavailable' || listCountedChecks(status).some(stopsAccess)
      if (isStopped) return [{ item: '', graceMs: urgentGraceMs }]
      return redundancy === 'unknown' ? 'unknown' : []
    }
    case 'ceph.full':
      return hasCheck(status, fullCodes) ? [{ item: '', graceMs: 0 }] : []
    case 'ceph.degraded':
      if (redundancy === 'unknown') return 'unknown'
      return redundancy === 'whole' ? [] : [{ item: '', graceMs: cephGraceMs }]
    case 'ceph.osd-down':
      if (downOsds === 'unknown') return 'unknown'
      return downOsds.map(({ id, node }): CephFinding => {
        const finding = { item: `osd.${id}`, graceMs: cephGraceMs, values: { id } }
        return node === undefined ? finding : { ...finding, node, isMinor: isOffline(node) }
      })
    case 'ceph.mon-down':
      return status.monitors
        .filter(({ isInQuorum }) => !isInQuorum)
        .map(({ name }) => ({ item: `mon.${name}`, graceMs: cephGraceMs, isMinor: isOffline(name) }))
    case 'ceph.full-soon':
      return findLackOfSpace(status, storages)
    case 'ceph.unhealthy':
      return listCountedChecks(status)
        .filter(needsAttention)
        .map(({ code, message }) => ({
          item: code,
          graceMs: code === 'OSDMAP_FLAGS' ? flagGraceMs : cephGraceMs,
          values: { summary: message },
        }))
  }
}

/** Returns whether a health check should be reported as the catch-all `ceph.unhealthy`. */
function needsAttention(check: CephCheck): boolean {
  const hasOwnKind = fullCodes.includes(check.code) || stopsAccess(check)
  return !hasOwnKind && (check.severity === 'HEALTH_ERR' || seriousCodes.includes(check.code))
}

function findLackOfSpace(status: CephStatus, storages: CephSnapshot['storages']): Findings {
  // Prefer Ceph's own checks to our forecast, which would only repeat that Ceph is full, or repeat a warning that
  // someone has muted. `status.checks` includes muted warnings, while `hasCheck` skips them.
  if (status.checks.some(({ code }) => fullCodes.includes(code)))
    return [{ item: '', graceMs: cephGraceMs, isMinor: true }]
  if (hasCheck(status, nearlyFullCodes)) return [{ item: '', graceMs: cephGraceMs }]
  if (status.checks.some(({ code }) => nearlyFullCodes.includes(code))) return []

  if (storages === 'unknown') return 'unknown'
  const forecasts = storages.map(({ forecast }) => forecast)
  const [soonest] = forecasts.filter((forecast) => forecast.kind === 'fills').sort((a, b) => a.daysLeft - b.daysLeft)
  if (soonest && soonest.daysLeft <= fullSoonDays.ends) {
    const isMinor = soonest.daysLeft > fullSoonDays.begins
    return [{ item: '', graceMs: cephGraceMs, values: { fullAtMs: soonest.fullAtMs }, isMinor }]
  }

  const isHistoryUnreadable = forecasts.some(
    (forecast) => forecast.kind === 'unknown' && forecast.reason === 'unreadable',
  )
  return isHistoryUnreadable ? 'unknown' : []
}
