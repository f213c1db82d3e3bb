/**
 * Simulates the endpoints for a node's version, status, time and settings, and those that shut it down or wake it up.
 */

import { badParams, fail } from '../../base/fault.ts'
import { sha1Hex } from '../../base/random.ts'
import { utcOffset } from '../../logs/local-time.ts'
import { isPve9, nodeByName, type SimNode } from '../../model/model.ts'
import { managerVersion, runningKernel } from '../../model/packages.ts'
import { measureNode, nodeFigures, noise } from '../../model/stats.ts'
import type { Context, Routes } from '../../requests/router.ts'
import { routes as terminal } from '../../terminal/termproxy.ts'
import { routes as logs } from './logs.ts'
import { powerOn, shutDown } from './node-power.ts'

export const routes: Routes = {
  ...terminal,
  ...logs,
  'GET /version': showVersion,
  'GET /nodes/{node}/version': showVersion,
  'GET /nodes/{node}/status': showStatus,
  'POST /nodes/{node}/status': ({ sim, node, params, cause }) =>
    shutDown(sim, node, params.command === 'reboot' ? 'reboot' : 'shutdown', 'api', cause),
  'GET /nodes/{node}/config': ({ node }) => ({
    wakeonlan: node.wakeonlan,
    'startall-onboot-delay': node.startallDelaySeconds,
    acmedomain0: node.proxyCertificate?.acmeDomain,
  }),
  'PUT /nodes/{node}/config': configure,
  'POST /nodes/{node}/wakeonlan': wake,
  'GET /nodes/{node}/time': showTime,
  'GET /nodes/{node}/dns': ({ node }) => ({ ...node.dns }),
  'GET /nodes/{node}/hosts': ({ node }) => ({ data: node.hosts, digest: sha1Hex(node.hosts) }),
  'GET /nodes/{node}/subscription': ({ node }) => ({
    status: 'notfound',
    message: 'There is no subscription key',
    serverid: sha1Hex(`${node.name}.${node.domain} ${node.hardware.disks[0]?.serial}`).slice(0, 32).toUpperCase(),
    url: 'https://www.proxmox.com/en/proxmox-virtual-environment/pricing',
  }),
}

function showVersion({ sim, node }: Context) {
  const { repoid } = sim.pve
  const full = managerVersion(sim, node)
  return { version: full, release: /^\d+\.\d+/.exec(full)?.[0] ?? full, repoid }
}

const BUILD = '#1 SMP PREEMPT_DYNAMIC'

function showStatus({ sim, node, now }: Context) {
  const { cpuModel, cpuVendor, cpuFlags, mhz, cores, cpus, sockets, machine } = node.hardware
  const load = measureNode(node)
  const { cpu, mem, maxmem, disk, maxdisk, uptime } = nodeFigures(sim, node, now, load)
  const release = runningKernel(sim, node)
  const sinceVersion9 = <Value>(value: Value): Value | undefined => (isPve9(sim) ? value : undefined)

  return {
    uptime,
    cpu,
    wait: load.iowait(now) + noise(`${node.name}w`, now) * 0.002,
    idle: 0,
    loadavg: loadAverages(node, cpu, now),
    memory: {
      total: maxmem,
      used: mem,
      free: Math.round((maxmem - mem) * 0.92),
      available: sinceVersion9(maxmem - mem),
    },
    swap: { total: 0, used: 0, free: 0 },
    ksm: { shared: 0 },
    rootfs: { total: maxdisk, used: disk, avail: maxdisk - disk, free: maxdisk - disk },
    cpuinfo: {
      model: cpuModel,
      vendor: sinceVersion9(cpuVendor),
      mhz,
      flags: cpuFlags,
      cores,
      cpus,
      sockets,
      user_hz: 100,
      // Hardware virtualization: `svm` on AMD, `vmx` on Intel.
      hvm: /\b(svm|vmx)\b/.test(cpuFlags) ? '1' : '',
      family: sinceVersion9(cpuVendor === 'AuthenticAMD' ? '25' : '6'),
    },
    'boot-info': { mode: 'legacy-bios' },
    kversion: `Linux ${release} ${BUILD}`,
    'current-kernel': { sysname: 'Linux', machine: machine ?? 'x86_64', release, version: BUILD },
    pveversion: `pve-manager/${managerVersion(sim, node)}/${sim.pve.repoid}`,
  }
}

/** Makes up the 1, 5 and 15 minute load averages: the number of busy CPUs, give or take 20%. */
const loadAverages = (node: SimNode, cpu: number, now: number) =>
  [1, 5, 15].map((minutes) => (cpu * node.hardware.cpus * (0.8 + 0.4 * noise(`l${minutes}`, now))).toFixed(2))

function configure(ctx: Context) {
  const mac = ctx.optStr('wakeonlan')
  if (mac !== undefined) ctx.node.wakeonlan = mac
  if (ctx.list('delete').includes('wakeonlan')) delete ctx.node.wakeonlan

  const delaySeconds = ctx.optNum('startall-onboot-delay')
  if (delaySeconds !== undefined) ctx.node.startallDelaySeconds = delaySeconds
  if (ctx.list('delete').includes('startall-onboot-delay')) delete ctx.node.startallDelaySeconds
}

/** Sends a Wake-on-LAN packet from the node that received the request (`entry`), and returns the MAC address. */
function wake({ sim, config, entry, params, cause }: Context) {
  const name = String(params.node)
  if (name === entry.name) throw badParams({ node: `'${name}' is local node, cannot wake my self!` })

  const node = config.corosync?.nodes.some((member) => member.name === name) ? nodeByName(sim, name) : undefined
  if (!node) throw fail(`no such cluster node '${name}'`)
  if (!node.wakeonlan) throw fail(`No wake on LAN MAC address defined for '${name}'!`)

  // The packet isn't acknowledged, so the response is the same even if it doesn't arrive.
  if (entry.network === 'up') powerOn(sim, node, cause)
  return /(?:[\da-f]{2}:){5}[\da-f]{2}/i.exec(node.wakeonlan)?.[0] ?? node.wakeonlan
}

/**
 * Returns the node's time. Proxmox VE 9 asks systemd for the time zone, which fails as soon as a shutdown begins, even
 * though the status endpoint still works then.
 */
function showTime({ sim, node, now }: Context) {
  if (node.power === 'stopping' && sim.pve.version === '9.2') {
    throw fail("command 'timedatectl show '--property=Timezone' --value' failed: exit code 1")
  }

  const seconds = Math.floor(now + (node.clockAhead ?? 0))
  return { time: seconds, localtime: seconds + utcOffset(node.timezone, seconds), timezone: node.timezone }
}
