/**
 * Simulates the `rrddata` endpoints, which return the historical statistics of a node, guest or storage, oldest first.
 *
 * Proxmox keeps these in round-robin databases (RRD), with one resolution per time frame. For example, `timeframe=hour`
 * returns one row per minute. The resolutions and file names changed in Proxmox VE 9, and we imitate both versions.
 *
 * The simulator stores no history. It computes the load and storage usage for each past time, and repeats the current
 * value for everything else.
 */
import { fail } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import { findProcess } from '../../model/guests.ts'
import { countTraffic } from '../../model/load.ts'
import { isPve9, nodeByName } from '../../model/model.ts'
import {
  guestFigures,
  guestUse,
  hostMemory,
  measureNode,
  nodeFigures,
  STATS_INTERVAL_SECONDS,
} from '../../model/stats.ts'
import { findBacking } from '../../model/storages.ts'
import type { Context, Routes } from '../../requests/router.ts'
import { findStorage } from '../storage/storage-access.ts'
import { measureSpace } from '../storage/storage-status.ts'

export const routes: Routes = {
  'GET /nodes/{node}/rrddata': nodeHistory,
  'GET /nodes/{node}/qemu/{vmid}/rrddata': guestHistory,
  'GET /nodes/{node}/lxc/{vmid}/rrddata': guestHistory,
  'GET /nodes/{node}/storage/{storage}/rrddata': storageHistory,
}

type Timeframes = Record<string, [stepSeconds: number, rows: number]>
type Figures = Record<string, number>

/** The resolution of each time frame in Proxmox VE 9.0 and later. */
const TIMEFRAMES: Timeframes = {
  hour: [60, 60],
  day: [60, 1440],
  week: [1800, 336],
  month: [1800, 1440],
  year: [21_600, 1440],
  decade: [604_800, 570],
}

/** The resolutions in earlier versions, taken from `PVE::RRD` in Proxmox VE 8. */
const OLD_TIMEFRAMES: Timeframes = {
  hour: [60, 70],
  day: [1800, 70],
  week: [10_800, 70],
  month: [43_200, 70],
  year: [604_800, 70],
}

/**
 * Builds the rows for the requested time frame. Each row covers the interval that ends at its `time`. Rows before
 * `since` have no data, only their `time`.
 */
function buildHistory(ctx: Context, since: number, figuresOf: (to: number, from: number) => Figures): Json {
  const timeframes = isPve9(ctx.sim) ? TIMEFRAMES : OLD_TIMEFRAMES
  const [stepSeconds, rowCount] = timeframes[ctx.str('timeframe')]!
  const lastTime = Math.floor(ctx.now / stepSeconds) * stepSeconds
  const firstTime = lastTime - (rowCount - 1) * stepSeconds

  const times = Array.from({ length: rowCount }, (_, row) => firstTime + row * stepSeconds)
  // Proxmox drops the newest row if it is empty.
  if (lastTime < since && isPve9(ctx.sim)) times.pop()
  return times.map((time) => (time >= since ? { time, ...figuresOf(time, time - stepSeconds) } : { time }))
}

/** Builds the error for a node or guest that has no RRD file. */
function reportMissingFile({ sim }: Context, kind: 'node' | 'vm', id: string | number): Error {
  const folder = isPve9(sim) ? `pve-${kind}-9.0` : `pve2-${kind}`
  const source = isPve9(sim) ? '' : 'rrdcached@unix:/var/run/rrdcached.sock: rrd_fetch_r failed: '
  return fail(`RRD error: ${source}opening '/var/lib/rrdcached/db/${folder}/${id}': No such file or directory`)
}

/** How often we sample each row: the number of `pvestatd` updates in a minute, even for longer intervals. */
const SAMPLES_PER_ROW = 60 / STATS_INTERVAL_SECONDS

/**
 * Returns the average of each statistic between two times. With `cf=MAX`, returns the peak instead, except for rows of
 * one minute, the finest resolution.
 */
function consolidate(ctx: Context, from: number, to: number, figuresAt: (time: number) => Figures): Figures {
  const wantsPeaks = ctx.optStr('cf') === 'MAX' && to - from > 60
  const row: Figures = {}
  for (let sample = 0; sample < SAMPLES_PER_ROW; sample++) {
    const figures = figuresAt(to - ((to - from) * sample) / SAMPLES_PER_ROW)
    for (const [key, value] of Object.entries(figures)) {
      const soFar = row[key] ?? 0
      row[key] = wantsPeaks ? Math.max(soFar, value) : soFar + value / SAMPLES_PER_ROW
    }
  }
  return row
}

function storageHistory(ctx: Context): Json {
  const entry = findStorage(ctx.config, ctx.str('storage'))
  const { total, used, active } = measureSpace(ctx, entry)
  if (active === 0) throw fail(`storage '${entry.storage}' is not available on node '${ctx.node.name}'`)

  const bytesPerSecond = (findBacking(ctx.sim, ctx.node, entry)?.growthBytesPerDay ?? 0) / 86_400
  return buildHistory(ctx, 0, (time) => ({ total, used: Math.max(0, used - (ctx.now - time) * bytesPerSecond) }))
}

/** Returns a node's history. The node that receives the request responds from its own copy, even for other nodes. */
function nodeHistory(ctx: Context): Json {
  const { sim } = ctx
  const name = ctx.str('node')
  const node = nodeByName(sim, name)
  if (!node) throw reportMissingFile(ctx, 'node', name)

  const load = measureNode(node)
  const { maxcpu, maxmem, disk, maxdisk } = nodeFigures(sim, node, ctx.now, load)
  const sizes = { maxcpu, memtotal: maxmem, roottotal: maxdisk, rootused: disk, swaptotal: 0, swapused: 0 }

  const figuresAt = (time: number): Figures => {
    const { cpu, mem } = nodeFigures(sim, node, time, load)
    const { cores, netin, netout } = load.demand(time)
    const figures = {
      cpu,
      loadavg: Math.max(cores, cpu * maxcpu),
      iowait: load.iowait(time),
      memused: mem,
      netin,
      netout,
    }
    if (!isPve9(sim)) return figures

    // For a node, Proxmox doesn't report the share of time in which all processes wait for the CPU.
    const { pressurecpufull: _, ...pressure } = load.pressure(time)
    return Object.assign(figures, pressure, { memavailable: maxmem - mem, arcsize: 0 })
  }

  // `reporting` is false until the node has sent its first statistics. Until then, all rows are empty.
  const since = node.reporting ? node.bootedAt : Number.POSITIVE_INFINITY
  return buildHistory(ctx, since, (to, from) => ({ ...sizes, ...consolidate(ctx, from, to, figuresAt) }))
}

/** Returns a guest's history. Every node has the data for all guests. */
function guestHistory(ctx: Context): Json {
  const { sim } = ctx
  const guest = ctx.config.guests.get(ctx.vmid)
  if (!guest) throw reportMissingFile(ctx, 'vm', ctx.vmid)

  const { maxcpu, maxmem, maxdisk } = guestFigures(sim, ctx.node, guest)
  const sizes = { maxcpu, maxmem, maxdisk, disk: 0 }
  const host = nodeByName(sim, guest.node) ?? ctx.node
  const since = host.reporting ? (guest.createdAt ?? 0) : Number.POSITIVE_INFINITY

  const process = findProcess(sim, guest)
  if (!process) return buildHistory(ctx, since, () => sizes)

  const load = measureNode(host)
  const figuresAt = (time: number): Figures => {
    const use = guestUse(guest, process, time, () => load)
    // `memhost` is undefined before Proxmox VE 9, which also has no pressure statistics.
    const memhost = hostMemory(sim, guest, use)
    if (memhost === undefined) return use

    const figures: Figures = { ...use, ...load.pressure(time) }
    if (guest.type === 'qemu') figures.memhost = memhost
    return figures
  }

  return buildHistory(ctx, since, (to, stepStart) => {
    if (to <= process.startedAt) return sizes

    const from = Math.max(stepStart, process.startedAt)
    // Convert the disk and network bytes of this interval to bytes per second.
    const rates = Object.entries(countTraffic(guest, from, to)).map(([key, bytes]) => [key, bytes / (to - from)])
    return { ...sizes, ...consolidate(ctx, from, to, figuresAt), ...Object.fromEntries(rates) }
  })
}
