/**
 * Simulates the endpoints that list a node's VMs and report a VM's current status.
 *
 * They read the node's processes directly, so unlike `/cluster/resources` they are never out of date. `status` is only
 * ever `running` or `stopped`. Whether a VM is paused or halted by an I/O error shows in `qmpstatus`, the state that
 * QEMU itself reports.
 */

import type { Json } from '../../base/reply.ts'
import { MIB } from '../../base/sizes.ts'
import { isNetKey } from '../../model/drives.ts'
import { formatSid, type GuestConfig, guestsOn, hasAgent } from '../../model/guests.ts'
import { isHaManaged } from '../../model/ha.ts'
import { isPve9 } from '../../model/model.ts'
import { localGuestFigures, measureNode } from '../../model/stats.ts'
import type { Context, Routes } from '../../requests/router.ts'
import { findGuest } from '../guests/guest-configs.ts'

export const routes: Routes = {
  'GET /nodes/{node}/qemu': listVms,
  'GET /nodes/{node}/qemu/{vmid}/status/current': currentStatus,
  'GET /nodes/{node}/qemu/{vmid}/firewall/rules': () => [],
}

function listVms(ctx: Context): Json {
  const pressure = readPressure(ctx)
  return guestsOn(ctx.config, ctx.node)
    .filter(({ type, vmid }) => type === 'qemu' && ctx.can(`/vms/${vmid}`, 'VM.Audit'))
    .map((guest) => {
      const row = showVm(ctx, guest, pressure)
      if (ctx.flag('full')) return { ...row, ...queryQemu(ctx, guest) }

      // Proxmox VE 8.4 only reports the disk counters when it queries QEMU, which it doesn't do without `full`.
      return ctx.sim.pve.version === '8.4' ? { ...row, diskread: undefined, diskwrite: undefined } : row
    })
}

/** Returns the fields that `full=1` adds to the list. We leave out QEMU's block device and balloon details. */
function queryQemu(ctx: Context, guest: GuestConfig): Record<string, Json> {
  const qmpstatus = qmpStatus(ctx, guest)
  if (qmpstatus === 'stopped') return { qmpstatus }

  const { diskread, diskwrite } = localGuestFigures(ctx.sim, ctx.node, guest)
  return { qmpstatus, diskread, diskwrite, nics: showNics(ctx, guest) }
}

const qmpStatus = ({ node }: Context, { vmid }: GuestConfig) => node.processes.get(vmid)?.qmpstatus ?? 'stopped'

/** Returns the fields that the list and `status/current` have in common. */
function showVm(ctx: Context, guest: GuestConfig, pressure: Record<string, number>) {
  const { maxcpu, memhost, diskread, diskwrite, ...figures } = localGuestFigures(ctx.sim, ctx.node, guest)
  const process = ctx.node.processes.get(guest.vmid)
  const versionFigures = isPve9(ctx.sim) ? { memhost } : { diskread, diskwrite }
  const pressureFigures = isPve9(ctx.sim) && process ? pressure : {}

  return {
    vmid: guest.vmid,
    ...figures,
    cpus: Math.min(maxcpu, ctx.node.hardware.cpus),
    ...versionFigures,
    ...pressureFigures,
    ...balloonFigures(guest),
    pid: process?.pid,
    tags: guest.keys.tags,
    lock: process?.lock ?? guest.lock,
    template: guest.template ? 1 : undefined,
  }
}

/** Returns the minimum memory in bytes and the auto-ballooning weight (`shares`), if the VM has a `balloon` setting. */
function balloonFigures({ keys }: GuestConfig) {
  const balloon = Number(keys.balloon ?? 0)
  return balloon > 0 ? { balloon_min: balloon * MIB, shares: Number(keys.shares ?? 1000) } : {}
}

/** Returns the node's pressure stall statistics. This loops over all its guests, so call it once per list. */
const readPressure = ({ node, now }: Context): Record<string, number> => measureNode(node).pressure(now)

/** How long Proxmox waits for an unresponsive QEMU before it reports the state as `running`. */
const QMP_TIMEOUT_SECONDS = 3

async function currentStatus(ctx: Context): Promise<Json> {
  // `isOpeningDisk` means that QEMU is stuck opening a disk and doesn't respond.
  if (ctx.node.processes.get(ctx.vmid)?.isOpeningDisk) await ctx.sim.clock.pause(QMP_TIMEOUT_SECONDS)

  const guest = findGuest(ctx, ctx.vmid)
  const isRunning = ctx.node.processes.has(guest.vmid)
  return {
    ...showVm(ctx, guest, readPressure(ctx)),
    qmpstatus: qmpStatus(ctx, guest),
    'running-machine': ctx.node.processes.get(guest.vmid)?.machine,
    ha: haStatus(ctx, guest),
    agent: hasAgent(guest.keys) ? 1 : undefined,
    serial: guest.keys.serial0 === undefined ? undefined : 1,
    nics: isRunning && ctx.sim.pve.version !== '7.2' ? showNics(ctx, guest) : undefined,
  }
}

/** Returns the `ha` field. Its state is the HA manager's, or the requested one until the manager knows the guest. */
export function haStatus({ sim, config }: Context, guest: GuestConfig): Json {
  const sid = formatSid(guest)
  if (!isHaManaged(config, sid)) return { managed: 0 }
  const keys = config.ha.resources.get(sid)?.keys
  const state = config.ha.manager.service_status?.[sid]?.state
  // Proxmox VE 9 omits `group`. Earlier versions always send it, as `null` if the guest isn't in an HA group.
  const group = isPve9(sim) ? undefined : (keys?.group ?? null)
  return { managed: 1, group, state: state ?? keys?.state ?? 'queued' }
}

function showNics(ctx: Context, guest: GuestConfig): Json {
  const { netin, netout } = localGuestFigures(ctx.sim, ctx.node, guest)
  const netKeys = Object.keys(guest.keys).filter(isNetKey)

  // Attribute all traffic to the first network card.
  const trafficByDevice: Record<string, Json> = {}
  for (const [index, key] of netKeys.entries()) {
    const device = `tap${guest.vmid}i${key.slice('net'.length)}`
    trafficByDevice[device] = index === 0 ? { netin, netout } : { netin: 0, netout: 0 }
  }
  return trafficByDevice
}
