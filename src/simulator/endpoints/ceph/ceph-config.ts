/**
 * Simulates the endpoints for `ceph.conf` and Ceph's cluster-wide OSD flags.
 *
 * `init` is the first step of a Ceph setup after installing the packages. It writes `ceph.conf` but doesn't start any
 * daemon.
 *
 * The flags change how Ceph treats its OSDs (one daemon per disk). For example, `noout` stops it from rebuilding the
 * data of an OSD that is down. As in Proxmox, the endpoint for a single flag applies the change immediately, while the
 * one for several flags starts a task.
 */

import { fail } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import { newCeph } from '../../ceph/create.ts'
import { runCeph, updateCeph } from '../../ceph/run.ts'
import { bit, type Context, type Routes, withCfsLock } from '../../requests/router.ts'
import { configuredCeph, connect } from './ceph-access.ts'

export const routes: Routes = {
  'POST /nodes/{node}/ceph/init': init,
  'GET /nodes/{node}/ceph/cfg/raw': showConfig,
  'GET /cluster/ceph/flags': listFlags,
  'PUT /cluster/ceph/flags': setFlags,
  'GET /cluster/ceph/flags/{flag}': async (ctx) => bit((await connect(ctx)).flags.has(ctx.str('flag'))),
  'PUT /cluster/ceph/flags/{flag}': (ctx) => changeFlag(ctx, ctx.str('flag'), ctx.flag('value') ? 'set' : 'unset'),
}

/**
 * Creates `ceph.conf`. Calling it again keeps the default pool sizes, but overwrites the networks if `network` is
 * given.
 */
function init(ctx: Context): Promise<void> {
  if (!ctx.node.cephPackages) throw fail("Ceph Nautilus required - please run 'pveceph install'")

  return withCfsLock(ctx, 'file-ceph_conf', '', () => {
    const { config } = ctx.node
    config.ceph ??= {
      ...newCeph(ctx.sim),
      defaultSize: ctx.optNum('size') ?? 3,
      defaultMinSize: ctx.optNum('min_size') ?? 2,
    }
    runCeph(ctx.sim)

    const network = ctx.optStr('network')
    if (network === undefined) return
    config.ceph.publicNetwork = network
    config.ceph.clusterNetwork = ctx.optStr('cluster-network') ?? network
  })
}

function showConfig(ctx: Context): string {
  const ceph = configuredCeph(ctx)
  return [
    formatSection('global', {
      auth_client_required: 'cephx',
      auth_cluster_required: 'cephx',
      auth_service_required: 'cephx',
      cluster_network: ceph.clusterNetwork,
      fsid: ceph.fsid,
      mon_allow_pool_delete: 'true',
      mon_host: ceph.monitors.map(({ address }) => address).join(' '),
      osd_pool_default_min_size: ceph.defaultMinSize,
      osd_pool_default_size: ceph.defaultSize,
      public_network: ceph.publicNetwork,
    }),
    formatSection('client', { keyring: '/etc/pve/priv/$cluster.$name.keyring' }),
    ...ceph.monitors.map(({ name, address }) => formatSection(`mon.${name}`, { public_addr: address })),
  ].join('')
}

/** Formats one section of `ceph.conf`, leaving out empty values. */
function formatSection(name: string, settings: Record<string, string | number>): string {
  const lines = Object.entries(settings)
    .filter(([, value]) => value !== '')
    .map(([key, value]) => `\t${key} = ${value}\n`)
  return `[${name}]\n${lines.join('')}\n`
}

const FLAGS = [
  'nobackfill',
  'nodeep-scrub',
  'nodown',
  'noin',
  'noout',
  'norebalance',
  'norecover',
  'noscrub',
  'notieragent',
  'noup',
  'pause',
]

async function listFlags(ctx: Context): Promise<Json> {
  const { flags } = await connect(ctx)
  return FLAGS.map((name) => ({ name, value: bit(flags.has(name)) }))
}

async function changeFlag(ctx: Context, flag: string, action: 'set' | 'unset'): Promise<void> {
  const ceph = await connect(ctx)
  if (action === 'set') ceph.flags.add(flag)
  else ceph.flags.delete(flag)
  updateCeph(ctx.sim, ceph)
}

function setFlags(ctx: Context): string {
  // Only called to fail the request early if Ceph isn't set up.
  configuredCeph(ctx)
  return ctx.task('cephsetflags', '', async (task) => {
    const { flags } = await connect(ctx)
    const changedFlags = FLAGS.filter((name) => name in ctx.params && ctx.flag(name) !== flags.has(name))
    for (const flag of changedFlags) {
      const action = ctx.flag(flag) ? 'set' : 'unset'
      task.log(`${action} ${flag}`)
      await changeFlag(ctx, flag, action)
    }
  })
}
