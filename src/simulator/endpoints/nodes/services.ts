/**
 * Simulates the endpoints that list and control a node's systemd services.
 *
 * Starting or stopping most services only changes their listed state. The exceptions are:
 *
 * - The high availability (HA) daemons really stop and start.
 * - Restarting `pveproxy` creates the node's certificate if it is missing, and interrupts the API of a slow node.
 * - Starting `corosync` brings back a node that has booted without it.
 * - Restarting `chrony` corrects the clock.
 */

import { emit, type SimNode } from '../../model/model.ts'
import type { Context, Routes } from '../../requests/router.ts'
import { interruptApi, renewCertificate } from '../../system/join.ts'
import { startCorosync } from './node-power.ts'

export const routes: Routes = {
  'GET /nodes/{node}/services': ({ node }) => Object.keys(DESCRIPTIONS).map((service) => stateOf(node, service)),
  'GET /nodes/{node}/services/{service}/state': (ctx) => stateOf(ctx.node, ctx.str('service')),
  'POST /nodes/{node}/services/{service}/start': (ctx) => control(ctx, 'start'),
  'POST /nodes/{node}/services/{service}/stop': (ctx) => control(ctx, 'stop'),
  'POST /nodes/{node}/services/{service}/restart': (ctx) => control(ctx, 'restart'),
  'POST /nodes/{node}/services/{service}/reload': (ctx) => control(ctx, 'reload'),
}

const DESCRIPTIONS: Record<string, string> = {
  chrony: 'chrony, an NTP client/server',
  corosync: 'Corosync Cluster Engine',
  cron: 'Regular background program processing daemon',
  ksmtuned: 'Kernel Samepage Merging (KSM) Tuning Daemon',
  lxcfs: 'FUSE filesystem for LXC',
  postfix: 'Postfix Mail Transport Agent',
  'proxmox-firewall': 'Proxmox nftables firewall',
  'pve-cluster': 'The Proxmox VE cluster filesystem',
  'pve-firewall': 'Proxmox VE firewall',
  'pve-ha-crm': 'PVE Cluster HA Resource Manager Daemon',
  'pve-ha-lrm': 'PVE Local HA Resource Manager Daemon',
  'pve-lxc-syscalld': 'Proxmox VE LXC Syscall Daemon',
  pvedaemon: 'PVE API Daemon',
  'pvefw-logger': 'Proxmox VE firewall logger',
  pveproxy: 'PVE API Proxy Server',
  pvescheduler: 'Proxmox VE scheduler',
  pvestatd: 'PVE Status Daemon',
  qmeventd: 'PVE Qemu Event Daemon',
  spiceproxy: 'PVE SPICE Proxy Server',
  sshd: 'OpenBSD Secure Shell server',
  syslog: 'syslog.service',
  'systemd-journald': 'Journal Service',
  'systemd-timesyncd': 'systemd-timesyncd.service',
}

const NOT_INSTALLED = new Set(['syslog', 'systemd-timesyncd'])

function stateOf(node: SimNode, service: string) {
  const base = { service, name: service, desc: DESCRIPTIONS[service] ?? `${service}.service` }
  if (NOT_INSTALLED.has(service)) {
    return { ...base, state: 'dead', 'active-state': 'inactive', 'unit-state': 'not-found' }
  }
  // Corosync doesn't run on a node that isn't in a cluster.
  const isApplicable = service !== 'corosync' || (node.config.corosync !== undefined && !node.lacksCorosync)
  const isRunning = isApplicable && node.services.get(service) !== 'stopped'
  return {
    ...base,
    state: isRunning ? 'running' : 'dead',
    'active-state': isRunning ? 'active' : 'inactive',
    'unit-state': service === 'systemd-journald' ? 'static' : 'enabled',
  }
}

function control(ctx: Context, action: 'start' | 'stop' | 'restart' | 'reload') {
  const service = ctx.str('service')
  const { sim, node } = ctx
  return ctx.task(`srv${action}`, service, async (task) => {
    await task.sleep(1)
    if (action === 'reload') return
    await sim.ha?.control(node, service, action)
    if (service === 'pveproxy' && action === 'restart' && node.lacksCertificate) {
      await renewCertificate(node)
      emit(sim, { kind: 'certificate', node })
    }
    if (service === 'pveproxy' && action === 'restart' && node.slowRestartSeconds) {
      // On a slow node, we have seen the API keep responding after this task began, and only go down later.
      await task.sleep(node.slowRestartSeconds)
      interruptApi(sim, node)
      await task.sleep(node.slowRestartSeconds)
    }
    if (service === 'corosync' && action !== 'stop') startCorosync(sim, node)
    if (service === 'chrony' && action === 'restart') delete node.clockAhead
    node.services.set(service, action === 'stop' ? 'stopped' : 'running')
  })
}
