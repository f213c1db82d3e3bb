/**
 * Simulates the endpoints that report Ceph's status, CRUSH map and releases, and the versions and hosts of its daemons.
 *
 * Proxmox passes on the JSON output of `ceph status`, so the keys are Ceph's own: `monmap` for the monitors, `osdmap`
 * for the OSDs (one daemon per disk), and `pgmap` for the placement groups that pools are divided into. Only some of
 * Ceph's keys are simulated.
 */

import { sha1Hex } from '../../base/random.ts'
import type { Json } from '../../base/reply.ts'
import { showCrushMap } from '../../ceph/crush.ts'
import { isIn, isPeering, listedManagers } from '../../ceph/daemons.ts'
import { countCopies, healthChecks } from '../../ceph/health.ts'
import { listReleases } from '../../ceph/install.ts'
import { allGroups, isActive, misplacedCopyCount, sum } from '../../ceph/placement.ts'
import { stateOfGroup } from '../../ceph/recovery.ts'
import { OBJECT_BYTES, objectsPerGroup, usedBytesOf } from '../../ceph/usage.ts'
import type { Ceph, CephDaemon } from '../../model/ceph.ts'
import { clusterNodes } from '../../model/model.ts'
import { getUsedBytes } from '../../model/storages.ts'
import type { Context, Routes } from '../../requests/router.ts'
import { connect, versionKeys } from './ceph-access.ts'

export const routes: Routes = {
  'GET /cluster/ceph/status': showStatus,
  'GET /nodes/{node}/ceph/status': showStatus,
  'GET /cluster/ceph/metadata': showMetadata,
  'GET /nodes/{node}/ceph/crush': async (ctx) => showCrushMap(await connect(ctx)),
  'GET /nodes/{node}/ceph/releases': listReleases,
}

/** The maximum number of detail lines per health check. */
const MAX_DETAILS = 50

async function showStatus(ctx: Context): Promise<Json> {
  const ceph = await connect(ctx)
  const { fsid, osds, quorum } = ceph

  const mons = ceph.monitors
    .filter(({ membership }) => membership === 'member')
    .map(({ name, address }, rank) => ({ name, rank, addr: `${address}:6789/0` }))
  const [active, ...standbys] = listedManagers(ceph)

  return {
    fsid,
    health: showHealth(ceph),
    quorum: mons.filter(({ name }) => quorum.includes(name)).map(({ rank }) => rank),
    quorum_names: [...quorum],
    monmap: { fsid, mons },
    mgrmap: {
      available: active !== undefined,
      active_name: active?.name ?? '',
      standbys: standbys.map(({ name }) => ({ name })),
    },
    osdmap: {
      num_osds: osds.length,
      num_up_osds: osds.filter(({ isUp }) => isUp).length,
      num_in_osds: osds.filter(isIn).length,
      num_remapped_pgs: allGroups(ceph).filter(({ group }) => misplacedCopyCount(group) > 0).length,
    },
    pgmap: { ...groupFigures(ceph), ...spaceFigures(ceph), ...recoveryFigures(ceph) },
  }
}

/** Formats the health checks. Muted checks are listed, but don't affect the overall status. */
function showHealth(ceph: Ceph): Json {
  const checks = healthChecks(ceph)
  const isMuted = (code: string): boolean => ceph.mutedChecks?.includes(code) ?? false
  const unmuted = checks.filter(({ code }) => !isMuted(code))
  const worst = unmuted.find(({ severity }) => severity === 'HEALTH_ERR') ?? unmuted[0]

  const entries = checks.map(({ code, severity, message, details }) => {
    const detail = details.slice(0, MAX_DETAILS).map((line) => ({ message: line }))
    return [code, { severity, muted: isMuted(code), summary: { message, count: details.length }, detail }]
  })
  const mutes = checks.filter(({ code }) => isMuted(code)).map(({ code, message }) => ({ code, summary: message }))

  return { status: worst?.severity ?? 'HEALTH_OK', checks: Object.fromEntries(entries), mutes }
}

function groupFigures(ceph: Ceph): Record<string, Json> {
  const states = allGroups(ceph).map(({ pool, group }) => stateOfGroup(ceph, pool, group))
  return {
    num_pools: ceph.pools.length,
    num_pgs: states.length,
    num_objects: sum(ceph.pools.map((pool) => objectsPerGroup(pool) * pool.groups.length)),
    pgs_by_state: [...new Set(states)].map((name) => ({
      state_name: name,
      count: states.filter((state) => state === name).length,
    })),
  }
}

function spaceFigures(ceph: Ceph): Record<string, number> {
  const osds = ceph.osds.filter(isIn)
  const totalBytes = sum(osds.map(({ sizeBytes }) => sizeBytes))
  const usedBytes = sum(osds.map((osd) => usedBytesOf(ceph, osd)))
  return {
    data_bytes: sum(ceph.pools.map(({ backing }) => getUsedBytes(backing))),
    bytes_total: totalBytes,
    bytes_used: usedBytes,
    bytes_avail: totalBytes - usedBytes,
  }
}

/**
 * Returns the statistics on degraded, misplaced, inactive and recovering data. Like Ceph, omits those that are zero.
 */
function recoveryFigures(ceph: Ceph): Record<string, number> {
  const figures: Record<string, number> = {}
  const copies = countCopies(ceph)
  for (const kind of ['degraded', 'misplaced'] as const) {
    if (copies[kind] === 0) continue
    figures[`${kind}_objects`] = copies[kind]
    figures[`${kind}_total`] = copies.total
    figures[`${kind}_ratio`] = copies[kind] / copies.total
  }

  const groups = allGroups(ceph)
  const inactiveCount = groups.filter(({ pool, group }) => isPeering(ceph) || !isActive(pool, group)).length
  if (inactiveCount > 0) figures.inactive_pgs_ratio = inactiveCount / groups.length

  if (ceph.isRecovering) {
    figures.recovering_bytes_per_sec = ceph.recoveryBytesPerSecond
    figures.recovering_objects_per_sec = Math.floor(ceph.recoveryBytesPerSecond / OBJECT_BYTES)
  }
  return figures
}

async function showMetadata(ctx: Context): Promise<Json> {
  const versionsByNode: Record<string, Json> = {}
  for (const { name, cephPackages } of clusterNodes(ctx.sim, ctx.node)) {
    // A node only reports its version if `/etc/pve/ceph.conf` exists.
    if (!cephPackages || !ctx.node.config.ceph) continue
    const { version } = cephPackages
    versionsByNode[name] = { version: { str: version, parts: version.split('.') }, buildcommit: sha1Hex(version) }
  }

  if (ctx.optStr('scope') === 'versions') return { node: versionsByNode }

  const { monitors, managers, osds } = await connect(ctx)
  const describe = (daemon: CephDaemon): Record<string, string> => ({
    hostname: daemon.node,
    ...versionKeys(ctx.sim, daemon),
  })
  const byId = (daemons: CephDaemon[]): Json =>
    Object.fromEntries(daemons.map((daemon) => [`${daemon.name}@${daemon.node}`, describe(daemon)]))

  return {
    node: versionsByNode,
    mon: byId(monitors),
    mgr: byId(managers),
    mds: {},
    osd: osds.map((osd) => ({ id: osd.id, ...describe(osd), hostname: osd.reportedHostname ?? osd.node })),
  }
}
