/**
 * Computes the simulated Ceph's health checks, with the same wording as the real one.
 *
 * `ceph status` lists each problem under a code such as `OSD_DOWN` or `PG_DEGRADED`, with a summary and one line per
 * affected item. We compute the checks from the current state on every call. A check whose cause we don't simulate can
 * be added through `extraChecks`.
 */
import type { Ceph, HealthCheck } from '../model/ceph.ts'
import { bucketsOf } from './crush.ts'
import { isIn, listedManagers } from './daemons.ts'
import { actingOsds, allGroups, misplacedCopyCount, missingCopyCount, sum } from './placement.ts'
import { stateOfGroup } from './recovery.ts'
import { type Fullness, fullnessOf, groupCountOn, objectsPerGroup } from './usage.ts'

export const IDEAL_GROUP_COUNT = 32
/** How old a pool must be before the autoscaler warns about its number of placement groups. */
const AUTOSCALER_SECONDS = 55

export const healthChecks = (ceph: Ceph): HealthCheck[] => [
  ...clusterChecks(ceph),
  ...monitorChecks(ceph),
  ...osdChecks(ceph),
  ...groupChecks(ceph),
  ...poolChecks(ceph),
  ...spaceChecks(ceph),
  ...ceph.extraChecks,
]

/** Counts the object copies that should exist, and how many of them are missing (`degraded`) or on the wrong OSD. */
export function countCopies(ceph: Ceph): { total: number; degraded: number; misplaced: number } {
  const groups = allGroups(ceph)
  return {
    total: sum(groups.map(({ pool }) => objectsPerGroup(pool) * pool.size)),
    degraded: sum(groups.map(({ pool, group }) => objectsPerGroup(pool) * missingCopyCount(pool, group))),
    misplaced: sum(groups.map(({ pool, group }) => objectsPerGroup(pool) * misplacedCopyCount(group))),
  }
}

const warning = (code: string, message: string, details: string[] = []): HealthCheck => ({
  code,
  severity: 'HEALTH_WARN',
  message,
  details,
})

/** Returns one warning with a detail line for each affected item, or no warning if there are none. */
const warnIfAny = (code: string, message: string, details: string[]): HealthCheck[] =>
  details.length > 0 ? [warning(code, message, details)] : []

function clusterChecks(ceph: Ceph): HealthCheck[] {
  const checks: HealthCheck[] = []
  const osdCount = ceph.osds.length
  if (osdCount > 0 && osdCount < ceph.defaultSize) {
    checks.push(warning('TOO_FEW_OSDS', `OSD count ${osdCount} < osd_pool_default_size ${ceph.defaultSize}`))
  }
  if (osdCount > 0 && listedManagers(ceph).length === 0) checks.push(warning('MGR_DOWN', 'no active mgr'))
  if (ceph.flags.size > 0) checks.push(warning('OSDMAP_FLAGS', `${flagNames(ceph).join()} flag(s) set`))
  return checks
}

/** Returns the flags as Ceph prints them, where `pause` appears as `pauserd` and `pausewr`. */
export const flagNames = ({ flags }: Ceph): string[] =>
  [...flags].flatMap((flag) => (flag === 'pause' ? ['pauserd', 'pausewr'] : flag))

function monitorChecks({ monitors, quorum }: Ceph): HealthCheck[] {
  const members = monitors.filter(({ membership }) => membership === 'member')
  const down = members.flatMap(({ name, address }, rank) => {
    if (quorum.includes(name)) return []
    return `mon.${name} (rank ${rank}) addr [v2:${address}:3300/0,v1:${address}:6789/0] is down (out of quorum)`
  })
  return warnIfAny('MON_DOWN', `${down.length}/${members.length} mons down, quorum ${quorum.join()}`, down)
}

/** Reports the OSDs and hosts that are down. Ceph stops warning about an OSD once it is out. */
function osdChecks({ osds }: Ceph): HealthCheck[] {
  const down = osds.filter((osd) => !osd.isUp && isIn(osd))
  const downHosts = [...new Set(down.map(({ node }) => node))].filter(
    (host) => !osds.some(({ node, isUp }) => node === host && isUp),
  )

  const countOn = (host: string): number => osds.filter(({ node }) => node === host).length
  return [
    ...warnIfAny(
      'OSD_DOWN',
      `${down.length} osds down`,
      down.map((osd) => `osd.${osd.id} (${bucketsOf(osd).map(({ type, name }) => `${type}=${name}`)}) is down`),
    ),
    ...warnIfAny(
      'OSD_HOST_DOWN',
      `${countNoun(downHosts, 'host')} (${sum(downHosts.map(countOn))} osds) down`,
      downHosts.map((host) => `host ${host} (root=default) (${countOn(host)} osds) is down`),
    ),
  ]
}

const countNoun = ({ length }: unknown[], noun: string): string => `${length} ${noun}${length === 1 ? '' : 's'}`

function groupChecks(ceph: Ceph): HealthCheck[] {
  // Write a detail line for every placement group, then select the lines by the states that they mention.
  const lines = allGroups(ceph).map(
    ({ pool, group }) =>
      `pg ${group.id} is ${stateOfGroup(ceph, pool, group)}, acting [${actingOsds(group).map(({ id }) => id)}]`,
  )
  const inactive = lines.filter((line) => !line.includes('active'))
  const degraded = lines.filter((line) => line.includes('degraded'))
  const tooFull = lines.filter((line) => line.includes('backfill_toofull'))

  const copies = countCopies(ceph)
  const objects = `${copies.degraded}/${copies.total} objects degraded (${((100 * copies.degraded) / copies.total).toFixed(3)}%)`
  return [
    ...warnIfAny('PG_AVAILABILITY', `Reduced data availability: ${countNoun(inactive, 'pg')} inactive`, inactive),
    ...warnIfAny(
      'PG_DEGRADED',
      `Degraded data redundancy: ${objects}, ${countNoun(degraded, 'pg')} degraded`,
      degraded,
    ),
    ...warnIfAny(
      'PG_BACKFILL_FULL',
      `Low space hindering backfill (add storage if this doesn't resolve itself): ${countNoun(tooFull, 'pg')} backfill_toofull`,
      tooFull,
    ),
  ]
}

function poolChecks({ pools, updatedAt }: Ceph): HealthCheck[] {
  const tooMany: string[] = []
  const tooFew: string[] = []
  for (const { name, groups, autoscaleMode, createdAt } of pools) {
    if (autoscaleMode !== 'warn' || updatedAt - createdAt < AUTOSCALER_SECONDS) continue

    const line = `Pool ${name} has ${groups.length} placement groups, should have ${IDEAL_GROUP_COUNT}`
    // The autoscaler only warns if the count is off by more than a factor of three.
    if (groups.length > 3 * IDEAL_GROUP_COUNT) tooMany.push(line)
    if (groups.length < IDEAL_GROUP_COUNT / 3) tooFew.push(line)
  }

  const withoutReplicas = pools
    .filter(({ size }) => size === 1)
    .map(({ name }) => `pool '${name}' has no replicas configured`)
  return [
    ...warnIfAny('POOL_TOO_MANY_PGS', `${tooMany.length} pools have too many placement groups`, tooMany),
    ...warnIfAny('POOL_TOO_FEW_PGS', `${tooFew.length} pools have too few placement groups`, tooFew),
    ...warnIfAny(
      'POOL_NO_REDUNDANCY',
      `${withoutReplicas.length} pool(s) have no replicas configured`,
      withoutReplicas,
    ),
  ]
}

/** The levels from worst to mildest, with Ceph's wording for an OSD and for a pool at that level. */
const SPACE_LEVELS: { level: Fullness; ofOsd: string; ofPool: string; severity: HealthCheck['severity'] }[] = [
  { level: 'full', ofOsd: 'full', ofPool: 'full (no space)', severity: 'HEALTH_ERR' },
  { level: 'backfillfull', ofOsd: 'backfill full', ofPool: 'backfillfull', severity: 'HEALTH_WARN' },
  { level: 'nearfull', ofOsd: 'near full', ofPool: 'nearfull', severity: 'HEALTH_WARN' },
]

/**
 * Reports the OSDs and pools that are running out of space. Each pool is reported once, at the level of its fullest
 * OSD.
 */
function spaceChecks(ceph: Ceph): HealthCheck[] {
  let unreported = ceph.pools
  return SPACE_LEVELS.flatMap(({ level, ofOsd, ofPool, severity }) => {
    const osds = ceph.osds.filter((osd) => osd.isUp && isIn(osd) && fullnessOf(ceph, osd) === level)
    if (osds.length === 0) return []

    const pools = unreported.filter((pool) => osds.some((osd) => groupCountOn(pool, osd) > 0))
    unreported = unreported.filter((pool) => !pools.includes(pool))

    const suffix = level.toUpperCase()
    return [
      {
        code: `OSD_${suffix}`,
        severity,
        message: `${osds.length} ${level} osd(s)`,
        details: osds.map(({ id }) => `osd.${id} is ${ofOsd}`),
      },
      ...warnIfAny(
        `POOL_${suffix}`,
        `${pools.length} pool(s) ${level}`,
        pools.map(({ name }) => `pool '${name}' is ${ofPool}`),
      ),
    ]
  })
}
