/** The simulated Ceph through the real client, on a clock that only the test moves. */
import { afterEach, expect, test } from 'vitest'
import { createProxmoxRoot } from '../../../src/proxmox/client.ts'
import { isLocated } from '../../../src/proxmox/replies/ceph.ts'
import { isBlockedByStorage } from '../../../src/simulator/model/storages.ts'
import { restoreCluster, saveCluster } from '../../../src/simulator/saved-cluster.ts'
import type { RunningSim, SimOptions } from '../../../src/simulator/sim.ts'
import { findTask } from '../../../src/simulator/system/tasks.ts'
import { callNode } from '../../features/incidents/direct-client.ts'
import { startTestSim } from '../test-sim.ts'

const opened: { close(): Promise<void> }[] = []
afterEach(() => Promise.all(opened.splice(0).map((one) => one.close())))

const start = async (o: SimOptions = {}) =>
  open(await startTestSim({ scenario: 'ceph', port: 0, seed: 1, speed: 0, ...o }))

function open(sim: RunningSim) {
  const auth = { root: { password: sim.root.password } }
  const pve = createProxmoxRoot({ cluster: 'lab', endpoints: sim.endpoints, auth, tls: { ca: sim.ca } })
  opened.push(pve, sim)
  const { cluster } = sim
  const { advance } = cluster.clock
  cluster.clock.pause = advance
  const node = cluster.nodes[0]!
  async function status() {
    const ceph = await pve.cephState('pve1')
    if (ceph.state !== 'running') throw new Error(ceph.state)
    return ceph.status
  }
  async function finish(call: Promise<string>) {
    const upid = await call
    await advance(15)
    return cluster.nodes.flatMap((one) => findTask(one, upid) ?? [])[0]!.exitstatus
  }
  async function control(path: string, body: object) {
    const headers = { 'content-type': 'application/json' }
    return (await fetch(`${sim.control}/api/lab/${path}`, { method: 'POST', headers, body: JSON.stringify(body) }))
      .status
  }
  return {
    sim,
    cluster,
    node,
    pve,
    advance,
    status,
    finish,
    control,
    disk: (action: string, name: string, disk = '/dev/sdb') => control(`nodes/${name}/disks`, { action, disk }),
    codes: async () => (await status()).checks.map(({ code }) => code),
    isGuestBlocked: () => isBlockedByStorage({ sim: cluster, node }, node.processes.get(100)!),
    canDestroy: async (id: number) => (await pve.cephSafety('pve1', { service: 'osd', id, action: 'destroy' })).isSafe,
  }
}

test.each(['7.2', '9.2'] as const)('the scenario is healthy and offers a third of its space on %s', async (version) => {
  const { pve, status, isGuestBlocked, cluster } = await start({ pve: version })
  expect(await status()).toMatchObject({
    health: 'HEALTH_OK',
    upOsdCount: 6,
    pgStates: [{ states: ['active', 'clean'], count: 33 }],
  })
  expect(cluster.shared.get('ceph:vms')!.total / (await status()).rawTotalBytes).toBeCloseTo(0.95 / 3)
  expect(await pve.cephPools('pve2')).toMatchObject([{ name: '.mgr' }, { name: 'vms', size: 3, minSize: 2 }])
  expect(await pve.cephConfig('pve2')).toMatchObject({ public_network: '172.16.1.0/24' })
  expect(await pve.cephNodes()).toEqual(['pve1', 'pve2', 'pve3'])
  expect(isGuestBlocked()).toBe(false)
})

test('a pulled disk is given up after ten minutes, its data recovers, and a new disk takes its place', async () => {
  const { pve, disk, advance, status, codes, canDestroy, finish, isGuestBlocked } = await start()
  await disk('pull', 'pve2')
  await advance(590)
  expect(await codes()).toEqual(['OSD_DOWN', 'PG_DEGRADED'])
  expect(isGuestBlocked()).toBe(false)
  await expect(pve.destroyOsd('pve2', 2)).rejects.toThrow('osd is in use (in == 1)')
  await advance(160)
  expect(await status()).toMatchObject({
    inOsdCount: 5,
    degradedRatio: expect.closeTo(1 / 12, 1),
    recoveryObjectsPerSecond: 50,
  })
  expect(await canDestroy(2)).toBe(false)
  await advance(200)
  expect(await status()).toMatchObject({ health: 'HEALTH_OK', upOsdCount: 5 })
  expect(await canDestroy(2)).toBe(true)
  expect(await finish(pve.destroyOsd('pve2', 2))).toBe('OK')
  await disk('insert', 'pve2')
  expect(await finish(pve.createOsd('pve2', { dev: '/dev/sdb' }))).toBe('OK')
  expect((await status()).misplacedCopyCount).toBeGreaterThan(0)
  await advance(400)
  expect(await status()).toMatchObject({ health: 'HEALTH_OK', upOsdCount: 6, misplacedCopyCount: 0 })
})

test.each([
  [false, 4],
  [true, 6],
])('a lost node leaves the data degraded until it returns; noout %s leaves %i OSDs in', async (noout, inOsdCount) => {
  const { pve, control, advance, status, cluster } = await start()
  await pve.setCephFlag('noout', noout)
  await advance(60)
  await control('nodes/pve3', { power: 'off' })
  await advance(900)
  expect(await status()).toMatchObject({ upOsdCount: 4, inOsdCount, degradedRatio: 1 / 3 })
  expect(cluster.nodes.slice(0, 2).some(({ processes }) => processes.has(102))).toBe(true)
  await control('nodes/pve3', { power: 'on' })
  await advance(90)
  expect(await status()).toMatchObject({ upOsdCount: 6, inOsdCount: 6, degradedRatio: 0, misplacedRatio: 0 })
})

test('two disks lost in different nodes block the guests until one is back', async () => {
  const { disk, advance, codes, isGuestBlocked } = await start()
  await disk('pull', 'pve2')
  await disk('pull', 'pve3')
  expect(await codes()).toContain('PG_AVAILABILITY')
  expect(isGuestBlocked()).toBe(true)
  await disk('reinsert', 'pve2')
  await advance(60)
  expect(isGuestBlocked()).toBe(false)
})

test('Proxmox destroys the last copy when it is told to, and the data is gone', async () => {
  const { pve, finish, status, canDestroy, disk } = await start()
  for (const name of ['pve1', 'pve2', 'pve3']) await disk('pull', name)
  for (const { id, node } of (await pve.cephOsds('pve1')).filter(isLocated).filter(({ isUp }) => !isUp)) {
    await pve.markOsdOut(node, id)
    expect(await canDestroy(id)).toBe(false)
    expect(await finish(pve.destroyOsd(node, id))).toBe('OK')
  }
  expect((await status()).pgStates.flatMap(({ states }) => states)).toContain('incomplete')
})

test('a pool warns, has no room to recover, and blocks the guests when it is full', async () => {
  const { pve, control, codes, isGuestBlocked, advance, cluster, node } = await start()
  await control('ceph/pools/vms', { usedRatio: 0.91 })
  expect(await codes()).toEqual(['OSD_NEARFULL', 'POOL_NEARFULL'])
  await control('ceph/pools/vms', { usedRatio: 1 })
  expect(await codes()).toEqual(['OSD_FULL', 'POOL_FULL'])
  expect(isGuestBlocked()).toBe(true)
  const image = { vmid: 200, filename: 'vm-200-disk-0', size: '1G' }
  await expect(callNode(cluster, node, 'POST', '/nodes/pve1/storage/vms/content', image)).rejects.toThrow(
    'No space left',
  )
  await control('ceph/pools/vms', { usedRatio: 0.8 })
  await pve.markOsdOut('pve1', 0)
  await advance(900)
  expect(await codes()).toContain('PG_BACKFILL_FULL')
  expect(isGuestBlocked()).toBe(false)
})

test('the task of a blocked monitor ends OK, but it joins only when it can be reached', async () => {
  const { pve, control, finish, advance, cluster, node, isGuestBlocked } = await start()
  await callNode(cluster, node, 'DELETE', '/nodes/pve3/ceph/mon/pve3')
  await advance(15)
  await control('ceph/monitors/pve3', { network: 'cut' })
  expect(await finish(pve.createCephMonitor('pve3', {}))).toBe('OK')
  expect((await pve.cephMonitors('pve1'))[2]).toMatchObject({ state: 'stopped', isInQuorum: false })
  await control('ceph/monitors/pve3', { network: 'up' })
  await advance(10)
  expect((await pve.cephMonitors('pve1'))[2]).toMatchObject({ isInQuorum: true })
  for (const name of ['pve2', 'pve3']) await control(`ceph/monitors/${name}`, { network: 'cut' })
  expect(await pve.clusterCephState()).toEqual({ state: 'no-quorum' })
  expect(isGuestBlocked()).toBe(true)
})

test('a destroyed OSD whose disk could not be wiped ends OK and leaves the disk in use', async () => {
  const { pve, node, finish } = await start()
  node.hardware.disks[1]!.failsWipe = true
  await pve.markOsdOut('pve1', 0)
  await expect(pve.destroyOsd('pve1', 0)).rejects.toThrow('osd is still running (up == 1)')
  await finish(pve.stopCephService('pve1', 'osd.0'))
  expect(await finish(pve.destroyOsd('pve1', 0))).toBe('OK')
  expect((await pve.hostDisks('pve1', false))[1]).toMatchObject({ used: 'LVM', osdIds: [0] })
})

test('a disk with partitions becomes an OSD only after a wipe, and the system disk cannot be wiped', async () => {
  const { pve, node, finish, disk } = await start()
  await disk('insert', 'pve1', '/dev/sdd')
  node.hardware.disks[3]!.used = 'partitions'
  await expect(pve.createOsd('pve1', { dev: '/dev/sdd' })).rejects.toThrow('already in use')
  await finish(pve.wipeDisk('pve1', '/dev/sdd'))
  expect(await finish(pve.createOsd('pve1', { dev: '/dev/sdd' }))).toBe('OK')
  await expect(pve.wipeDisk('pve1', '/dev/sda')).rejects.toThrow('has a holder')
})

test('a saved cluster goes on recovering', async () => {
  const before = await start()
  await before.disk('pull', 'pve2')
  await before.advance(700)
  const { codes, advance } = open(await restoreCluster(saveCluster(before.sim)))
  expect(await codes()).toEqual(['PG_DEGRADED'])
  await advance(300)
  expect(await codes()).toEqual([])
})

test('the control API refuses what the lab does not have', async () => {
  const { disk, control } = await start()
  const missing = [
    disk('pull', 'pve9'),
    disk('pull', 'pve1', '/dev/sda'),
    disk('reinsert', 'pve1'),
    disk('insert', 'pve1'),
    control('ceph/pools/none', { usedRatio: 1 }),
  ]
  expect(await Promise.all(missing)).toEqual([404, 404, 404, 404, 404])
  expect(await control('ceph/pools/vms', { usedRatio: 2 })).toBe(400)
})
