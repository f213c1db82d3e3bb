/**
 * Simulates the endpoints that list, create and destroy Ceph monitors and managers, and those that start or stop any
 * Ceph daemon.
 *
 * Monitors keep Ceph's cluster map and need a majority to work. One manager is active, and the others are on standby.
 * Creating the first monitor also creates a manager, in a separate task.
 *
 * We deliberately imitate a race condition in Proxmox: if two nodes create the first monitor at the same time, both
 * tasks succeed, but the second monitor founds its own cluster and never joins (`membership: 'split'`).
 */

import { fail } from '../../base/fault.ts'
import type { Json } from '../../base/reply.ts'
import { newDaemon } from '../../ceph/create.ts'
import { ELECTION_SECONDS, isAnswering, listedManagers } from '../../ceph/daemons.ts'
import { updateCeph } from '../../ceph/run.ts'
import type { Ceph, CephDaemon, Monitor } from '../../model/ceph.ts'
import { type Context, type Routes, withCfsLock } from '../../requests/router.ts'
import { addressesIn, checkInstalled, configuredCeph, connect, reachesMonitors, versionKeys } from './ceph-access.ts'

export const routes: Routes = {
  'GET /nodes/{node}/ceph/mon': listMonitors,
  'POST /nodes/{node}/ceph/mon/{monid}': createMonitor,
  'DELETE /nodes/{node}/ceph/mon/{monid}': destroyMonitor,
  'GET /nodes/{node}/ceph/mgr': listManagers,
  'POST /nodes/{node}/ceph/mgr/{id}': (ctx) => createManager(ctx, ctx.str('id')),
  'DELETE /nodes/{node}/ceph/mgr/{id}': destroyManager,
  'POST /nodes/{node}/ceph/start': (ctx) => controlService(ctx, 'start'),
  'POST /nodes/{node}/ceph/stop': (ctx) => controlService(ctx, 'stop'),
  'POST /nodes/{node}/ceph/restart': (ctx) => controlService(ctx, 'restart'),
}

/** Returns the fields shared by monitors and managers. `lostWith` means that a reinstall has removed the service. */
function serviceKeys({ name, node, lostWith }: CephDaemon): Record<string, Json> {
  if (lostWith) return { name, host: node }
  return { name, host: node, service: true, direxists: true }
}

const findOnThisNode = <T extends CephDaemon>(ctx: Context, daemons: T[], name: string): T | undefined =>
  daemons.find((daemon) => daemon.name === name && daemon.node === ctx.node.name && !daemon.lostWith)

async function listMonitors(ctx: Context): Promise<Json> {
  const ceph = configuredCeph(ctx)
  const isConnected = await reachesMonitors(ctx, ceph)
  return ceph.monitors.map((monitor, rank) => {
    const configured = { ...serviceKeys(monitor), addr: monitor.address, state: 'stopped' }
    if (!isConnected) return { ...configured, state: 'unknown' }
    if (monitor.membership !== 'member') return configured

    const member = { ...configured, ...versionKeys(ctx.sim, monitor), rank, addr: `${monitor.address}:6789/0` }
    return ceph.quorum.includes(monitor.name) ? { ...member, state: 'running', quorum: 1 } : member
  })
}

async function createMonitor(ctx: Context): Promise<string> {
  const ceph = configuredCeph(ctx)
  // Proxmox checks this before it acquires the lock, which is why two monitors can both found a cluster.
  const isFirst = ceph.monitors.length === 0
  if (!isFirst && !(await reachesMonitors(ctx, ceph)))
    throw fail('Could not connect to ceph cluster despite configured monitors')

  const monitor: Monitor = {
    ...newDaemon(ctx, ctx.str('monid')),
    address: chooseMonitorAddress(ctx, ceph),
    membership: 'joining',
  }
  checkIsNew(ceph, monitor)

  return ctx.task('cephcreatemon', `mon.${monitor.name}`, async (task) => {
    task.log('monmaptool: monmap file /tmp/monmap')
    await task.sleep(2)

    await withCfsLock(ctx, 'file-ceph_conf', '', () => {
      checkIsNew(ceph, monitor)
      // If another monitor has appeared since the check above, this one has lost the race.
      if (isFirst) monitor.membership = ceph.monitors.length === 0 ? 'member' : 'split'
      ceph.monitors.push(monitor)
    })
    updateCeph(ctx.sim, ceph)

    await task.sleep(ELECTION_SECONDS)
    if (isFirst) createManager(ctx, ctx.node.name)
  })
}

/**
 * Returns the requested `mon-address`, or else the node's only address in Ceph's public network. Throws if the node
 * doesn't have the requested address in that network, or if there isn't exactly one to choose.
 */
function chooseMonitorAddress(ctx: Context, { publicNetwork }: Ceph): string {
  const { name } = ctx.node
  const addresses = addressesIn(ctx.node, publicNetwork)

  const [requestedAddress] = ctx.list('mon-address')
  if (requestedAddress !== undefined) {
    if (publicNetwork === '' || addresses.includes(requestedAddress)) return requestedAddress
    throw fail(`Specified monitor IP '${requestedAddress}' not configured or up on ${name}!`)
  }

  if (addresses.length === 0)
    throw fail(`No active IP found for the requested ceph public network '${publicNetwork}' on node '${name}'`)
  if (addresses.length > 1) {
    throw fail(
      `Multiple IPs for ceph public network '${publicNetwork}' detected on ${name}:\n${addresses.join('\n')}\nuse 'mon-address' to specify one of them.`,
    )
  }
  return addresses[0]!
}

function checkIsNew({ monitors }: Ceph, { name, address }: Monitor): void {
  if (monitors.some((other) => other.address === address)) throw fail(`monitor address '${address}' already in use`)
  if (monitors.some((other) => other.name === name)) throw fail(`monitor '${name}' already exists`)
}

async function destroyMonitor(ctx: Context): Promise<string> {
  const ceph = await connect(ctx)
  const name = ctx.str('monid')
  const monitor = findOnThisNode(ctx, ceph.monitors, name)
  if (!monitor) throw fail(`monitor filesystem '/var/lib/ceph/mon/ceph-${name}' does not exist on this node`)

  const members = ceph.monitors.filter(({ membership }) => membership === 'member')
  if (members.length === 1) throw fail("can't remove last monitor")

  return ctx.task('cephdestroymon', `mon.${name}`, async (task) => {
    await withCfsLock(ctx, 'file-ceph_conf', '', () => {
      ceph.monitors = ceph.monitors.filter((other) => other !== monitor)
    })
    updateCeph(ctx.sim, ceph)
    await task.sleep(ELECTION_SECONDS)
  })
}

async function listManagers(ctx: Context): Promise<Json> {
  const ceph = await connect(ctx)
  const listed = listedManagers(ceph)
  return ceph.managers.map((manager) => {
    if (!listed.includes(manager)) return { ...serviceKeys(manager), state: 'stopped' }
    return {
      ...serviceKeys(manager),
      ...versionKeys(ctx.sim, manager),
      state: manager === listed[0] ? 'active' : 'standby',
    }
  })
}

const managerDirectory = (name: string): string => `manager directory '/var/lib/ceph/mgr/ceph-${name}'`

function createManager(ctx: Context, name: string): string {
  checkInstalled(ctx, 'ceph-mgr')
  configuredCeph(ctx)

  return ctx.task('cephcreatemgr', `mgr.${name}`, async (task) => {
    const ceph = await connect(ctx)
    await task.sleep(1)
    if (findOnThisNode(ctx, ceph.managers, name)) throw fail(`ceph ${managerDirectory(name)} already exists`)

    task.log(`creating ${managerDirectory(name)}`)
    task.log(`starting service 'ceph-mgr@${name}.service'`)
    ceph.managers.push(newDaemon(ctx, name))
  })
}

function destroyManager(ctx: Context): string {
  const ceph = configuredCeph(ctx)
  const name = ctx.str('id')

  return ctx.task('cephdestroymgr', `mgr.${name}`, (task) => {
    const manager = findOnThisNode(ctx, ceph.managers, name)
    if (!manager) throw fail(`ceph ${managerDirectory(name)} not found`)
    task.log(`removing ${managerDirectory(name)}`)
    ceph.managers = ceph.managers.filter((other) => other !== manager)
  })
}

/**
 * Starts a task that starts, stops or restarts daemons on this node. The `service` parameter selects one daemon
 * (`osd.2`), all daemons of a kind (`osd`), or all of them (`ceph`, the default).
 */
function controlService(ctx: Context, verb: 'start' | 'stop' | 'restart'): string {
  const ceph = configuredCeph(ctx)
  const service = ctx.optStr('service') ?? 'ceph'
  const [kind, name] = service.replace(/\.target$/, '').split('.')

  return ctx.task(`srv${verb}`, service, async (task) => {
    await task.sleep(1)

    const daemons = Object.entries<CephDaemon[]>({ mon: ceph.monitors, mgr: ceph.managers, osd: ceph.osds })
      .filter(([key]) => kind === 'ceph' || kind === key)
      .flatMap(([, daemonsOfKind]) => daemonsOfKind)
      .filter((daemon) => daemon.node === ctx.node.name && (name === undefined || daemon.name === name))
    if (name !== undefined && daemons.length === 0 && verb !== 'stop') {
      throw fail(`command '/bin/systemctl ${verb} ceph-${kind}@${name}' failed: exit code 1`)
    }

    for (const daemon of daemons) {
      // Starting a daemon that is already running does nothing. For the others, record the command for `updateCeph`.
      if (verb === 'start' && isAnswering(ctx.sim, daemon)) continue
      daemon.command = verb === 'stop' ? 'stop' : 'start'
      daemon.commandAt = ctx.sim.clock.now()
    }
    updateCeph(ctx.sim, ceph)
  })
}
