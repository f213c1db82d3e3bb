/**
 * Simulates the `cmd-safety` endpoint, which reports whether it is safe to stop or destroy a Ceph daemon. The result is
 * only advice: the endpoints that stop or destroy daemons don't check it.
 *
 * - An OSD (the daemon for one disk) can be stopped if each placement group on it keeps `minSize` copies that are up.
 * - An OSD can be destroyed if no data depends on it.
 * - A monitor can be stopped or destroyed if the others still form a majority.
 */

import { fail, PveFault } from '../../base/fault.ts'
import { isMajority } from '../../ceph/daemons.ts'
import { actingOsds, allGroups, missingCopyCount } from '../../ceph/placement.ts'
import type { Ceph } from '../../model/ceph.ts'
import type { Context, Routes } from '../../requests/router.ts'
import { connect, connectToManager } from './ceph-access.ts'

export const routes: Routes = { 'GET /nodes/{node}/ceph/cmd-safety': checkSafety }

type Verdict = { safe: boolean; status?: string }

async function checkSafety(ctx: Context): Promise<Verdict> {
  const id = ctx.str('id')
  switch (`${ctx.str('action')} ${ctx.str('service')}`) {
    case 'stop osd':
      return checkOsdStop(await connectToManager(ctx), id)
    case 'destroy osd':
      return checkOsdDestroy(await connectToManager(ctx), id)
    case 'stop mon':
      return checkMonitorStop(await connect(ctx), id)
    case 'destroy mon':
      return checkMonitorDestroy(await connect(ctx), id)
    case 'destroy mds':
      throw fail('Service does not support this action: mds: destroy')
    default:
      throw new PveFault(501, 'CephFS is not simulated')
  }
}

function checkOsdStop(ceph: Ceph, id: string): Verdict {
  const endangeredGroups = allGroups(ceph).filter(({ pool, group }) => {
    // The acting OSDs are those that are up and have a current copy of the group.
    const acting = actingOsds(group)
    return acting.some(({ name }) => name === id) && acting.length <= pool.minSize
  })
  if (endangeredGroups.length === 0) return { safe: true }
  return {
    safe: false,
    status: `unsafe to stop osd(s) at this time (${endangeredGroups.length} PGs are or would become offline)`,
  }
}

function checkOsdDestroy(ceph: Ceph, id: string): Verdict {
  const groups = allGroups(ceph)
  const osd = ceph.osds.find(({ name }) => name === id)
  // Find the groups for which this OSD has a copy (`holders`) or is supposed to have one (`targets`).
  const mapped = groups.filter(({ group }) => osd?.isUp && (group.holders.includes(osd) || group.targets.includes(osd)))
  if (mapped.length > 0)
    return { safe: false, status: `OSD(s) ${id} have ${mapped.length} pgs currently mapped to them. ` }
  // An OSD that is down may have the last copy of some data, so it is only safe once no group lacks a copy.
  if (osd && !osd.isUp && groups.some(({ pool, group }) => missingCopyCount(pool, group) > 0)) {
    return {
      safe: false,
      status: `OSD(s) ${id} have no reported stats, and not all PGs are active+clean; we cannot draw any conclusions. `,
    }
  }
  return { safe: true, status: `OSD(s) ${id} are safe to destroy without reducing data durability.` }
}

function checkMonitorStop(ceph: Ceph, id: string): Verdict {
  const others = ceph.quorum.filter((name) => name !== id)
  if (isMajority(ceph, others.length))
    return { safe: true, status: `quorum should be preserved (${others}) after stopping [${id}]` }
  return { safe: false, status: `not enough monitors would be available (${others}) after stopping mons [${id}]` }
}

function checkMonitorDestroy(ceph: Ceph, id: string): Verdict {
  const others = ceph.quorum.filter((name) => name !== id)
  // Unlike a stopped monitor, a destroyed one no longer counts towards the size of the majority.
  const monitors = ceph.monitors.filter(({ name }) => name !== id)
  if (isMajority({ ...ceph, monitors }, others.length)) return { safe: true, status: `safe to remove mon.${id}` }
  return { safe: false, status: `removing mon.${id} would break quorum` }
}
