/**
 * `rrddata`: figures of the past, oldest first. The simulation does not store them: it computes the load of that time, and
 * repeats the present value of everything else.
 */
import { fail } from '../../fault.ts'
import { findBacking } from '../../model/storages.ts'
import { isPve9 } from '../../model.ts'
import type { Context, Json, Routes } from '../../router.ts'
import { guestFigures, nodeFigures, noise } from '../../stats.ts'
import { findStorage } from '../storage/storage-access.ts'
import { measureSpace } from '../storage/storage-status.ts'

export const routes: Routes = {
  'GET /nodes/{node}/rrddata': nodeHistory,
  'GET /nodes/{node}/qemu/{vmid}/rrddata': guestHistory,
  'GET /nodes/{node}/lxc/{vmid}/rrddata': guestHistory,
  'GET /nodes/{node}/storage/{storage}/rrddata': storageHistory,
}

/** The resolution of each time frame since Proxmox VE 9.0. */
const TIMEFRAMES: Record<string, [stepSeconds: number, rows: number]> = {
  hour: [60, 60],
  day: [60, 1440],
  week: [1800, 335],
  month: [1800, 1439],
  year: [21_600, 1439],
  decade: [604_800, 569],
}

/** Rows from before `since` have only their time. */
function buildHistory(ctx: Context, since: number, figuresAt: (time: number) => Record<string, number>): Json {
  const [stepSeconds, rowCount] = TIMEFRAMES[ctx.str('timeframe')]!
  const lastTime = Math.floor(ctx.now / stepSeconds) * stepSeconds - stepSeconds
  const firstTime = lastTime - (rowCount - 1) * stepSeconds

  const times = Array.from({ length: rowCount }, (_, row) => firstTime + row * stepSeconds)
  return times.map((time) => (time >= since ? { time, ...figuresAt(time) } : { time }))
}

function storageHistory(ctx: Context): Json {
  const entry = findStorage(ctx.config, ctx.str('storage'))
  const { total, used, active } = measureSpace(ctx, entry)
  if (active === 0) throw fail(`storage '${entry.storage}' is not available on node '${ctx.node.name}'`)

  const bytesPerSecond = (findBacking(ctx.sim, ctx.node, entry)?.growthBytesPerDay ?? 0) / 86_400
  return buildHistory(ctx, 0, (time) => ({ total, used: Math.max(0, used - (ctx.now - time) * bytesPerSecond) }))
}

const NO_PRESSURE = { pressureiosome: 0, pressureiofull: 0, pressurememorysome: 0, pressurememoryfull: 0 }

function nodeHistory(ctx: Context): Json {
  return buildHistory(ctx, ctx.node.bootedAt, (time) => {
    const { cpu, maxcpu, mem, maxmem, disk, maxdisk } = nodeFigures(ctx.sim, ctx.node, time)
    const figures = {
      cpu,
      maxcpu,
      loadavg: cpu * maxcpu,
      iowait: 0,
      netin: 0,
      netout: 0,
      swaptotal: 0,
      swapused: 0,
      memtotal: maxmem,
      memused: mem,
      roottotal: maxdisk,
      rootused: disk,
    }

    if (!isPve9(ctx.sim)) return figures
    return { ...figures, memavailable: maxmem - mem, arcsize: 0, pressurecpusome: cpu * 10, ...NO_PRESSURE }
  })
}

/** Every node has the data of all guests. */
function guestHistory(ctx: Context): Json {
  const guest = ctx.config.guests.get(ctx.vmid)
  if (!guest) throw fail(`RRD error: opening '/var/lib/rrdcached/db/pve-vm-9.0/${ctx.vmid}': No such file or directory`)
  const { maxcpu, maxmem, maxdisk, status, mem, netin, netout, uptime } = guestFigures(ctx.sim, ctx.node, guest)

  return buildHistory(ctx, guest.createdAt ?? 0, (time) => {
    const capacity = { maxcpu, maxmem, maxdisk, disk: 0 }
    const wasRunning = status === 'running' && time >= ctx.now - uptime
    if (!wasRunning) return capacity

    const cpu = 0.01 + noise(`vm${guest.vmid}`, time) * 0.08
    const figures = { ...capacity, cpu, mem, netin: netin / uptime, netout: netout / uptime }

    if (!isPve9(ctx.sim)) return { ...figures, diskread: 0, diskwrite: 0 }
    return { ...figures, memhost: mem, pressurecpusome: 0, pressurecpufull: 0, ...NO_PRESSURE }
  })
}
