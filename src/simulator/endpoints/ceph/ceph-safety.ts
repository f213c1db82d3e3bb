/**
 * Ceph's verdict on stopping or destroying a daemon. The calls that do either do not ask for it.
 *
 * An OSD (the daemon of one disk) may stop if every placement group on it keeps `minSize` copies that are up. It may be
 * destroyed only when no data depends on it. A monitor may stop or be destroyed if the others still form a majority.
 */

import { fail, PveFault } from '../../base/fault.ts'
import { isMajority } from '../../ceph/daemons.ts'
import { actingOsds, allGroups, missingCopyCount } from '../../ceph/placement.ts'
import type { Ceph } from '../../model/ceph.ts'
import type { Context, Routes } from '../../requests/router.ts'
import { connect, connectToManager } from './ceph-access.ts'

export const routes: Routes = { 'GET /nodes/{node}/ceph/cmd-safety': judge }

type Verdict = { safe: boolean; status?: string }

async function judge(ctx: Context): Promise<Verdict> {
  const id = ctx.str('id')
  switch (`${ctx.str('action')} ${ctx.str('service')}`) {
    case 'stop osd':
      return judgeOsdStop(await connectToManager(ctx), id)
    case 'destroy osd':
      return judgeOsdDestroy(await connectToManager(ctx), id)
    case 'stop mon':
      return judgeMonitorStop(await connect(ctx), id)
    case 'destroy mon':
      return judgeMonitorDestroy(await connect(ctx), id)
    case 'destroy mds':
      throw fail('Service does not support this action: mds: destroy')
    default:
      throw new PveFault(501, 'CephFS is not simulated')
  }
}

function judgeOsdStop(ceph: Ceph, id: string): Verdict {
  const offline = allGroups(ceph).filter(({ pool, group }) => {
    const acting = actingOsds(group)
    return acting.some(({ name }) => name === id) && acting.length <= pool.minSize
  })
  if (offline.length === 0) return { safe: true }
  return {
    safe: false,
    status: `unsafe to stop osd(s) at this time (${offline.length} PGs are or would become offline)`,
  }
}

function judgeOsdDestroy(ceph: Ceph, id: string): Verdict {
  const groups = allGroups(ceph)
  const osd = ceph.osds.find(({ name }) => name === id)
  const mapped = groups.filter(({ group }) => osd?.isUp && (group.holders.includes(osd) || group.targets.includes(osd)))
  if (mapped.length > 0)
    return { safe: false, status: `OSD(s) ${id} have ${mapped.length} pgs currently mapped to them. ` }
  if (osd && !osd.isUp && groups.some(({ pool, group }) => missingCopyCount(pool, group) > 0)) {
    return {
      safe: false,
      status: `OSD(s) ${id} have no reported stats, and not all PGs are active+clean; we cannot draw any conclusions. `,
    }
  }
  return { safe: true, status: `OSD(s) ${id} are safe to destroy without reducing data durability.` }
}

function judgeMonitorStop(ceph: Ceph, id: string): Verdict {
  const others = ceph.quorum.filter((name) => name !== id)
  if (isMajority(ceph, others.length))
    return { safe: true, status: `quorum should be preserved (${others}) after stopping [${id}]` }
  return { safe: false, status: `not enough monitors would be available (${others}) after stopping mons [${id}]` }
}

function judgeMonitorDestroy(ceph: Ceph, id: string): Verdict {
  const others = ceph.quorum.filter((name) => name !== id)
  const monitors = ceph.monitors.filter(({ name }) => name !== id)
  if (isMajority({ ...ceph, monitors }, others.length)) return { safe: true, status: `safe to remove mon.${id}` }
  return { safe: false, status: `removing mon.${id} would break quorum` }
}
