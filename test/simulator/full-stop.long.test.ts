/** A whole cluster goes down and comes up again. */
import { once } from 'node:events'
import { connect } from 'node:net'
import { describe, expect, onTestFinished, test } from 'vitest'
import { cutPower, powerOn, shutDown } from '../../src/simulator/endpoints/nodes/node-power.ts'
import { isIdle, restoreCluster, saveCluster } from '../../src/simulator/saved-cluster.ts'
import type { SchemaVersion } from '../../src/simulator/schema/load.ts'
import { TwelveGuests } from '../features/power/twelve-guests.ts'
import { until } from '../until.ts'
import { readRecordings } from './replay.ts'
import { StillLab } from './still-lab.ts'

async function openSite(pve: SchemaVersion = '9.2') {
  const lab = await StillLab.start(pve)
  onTestFinished(() => lab.close())
  const site = await TwelveGuests.addTo(lab.cluster, { cephFlag: 'noscrub' })
  const node = (name: string) => lab.place(name).node

  /** Switches the nodes on, lets the time pass, and waits until their ports are open. */
  async function boot(names: string[], seconds: number) {
    for (const name of names) powerOn(lab.cluster, node(name))
    await lab.pass(seconds)
    for (const name of names) await until(() => answers(name), `the API of ${name}`)
  }

  const answers = (name: string) =>
    lab.call('GET', '/version', {}, name).then(
      () => true,
      () => false,
    )

  async function shutDownAll(seconds = 120) {
    for (const each of lab.cluster.nodes) shutDown(lab.cluster, each, 'shutdown')
    await lab.pass(seconds)
  }

  async function disarm(mode: 'freeze' | 'ignore') {
    await lab.call('POST', '/cluster/ha/status/disarm-ha', { 'resource-mode': mode })
    await lab.pass(40)
  }

  const lastTask = (name: string, type: string) => node(name).tasks.findLast((task) => task.type === type)!

  return { lab, site, node, boot, answers, shutDownAll, disarm, lastTask }
}

const allNodes = ['pve1', 'pve2', 'pve3']
const haGuests = ['db', 'ldap', 'proxy', 'web']

describe('HA that is disarmed', () => {
  test('with ignore, a shutdown and a start of an HA guest act directly', async () => {
    const { lab, site, disarm } = await openSite()
    await disarm('ignore')

    expect(await lab.run('POST', '/nodes/pve2/qemu/101/status/shutdown')).toMatchObject({ type: 'qmshutdown' })
    await lab.pass(60)
    expect(site.describe().running.ldap).toBeUndefined()
    expect(site.describe().ha['vm:101']?.requested).toBe('started')

    expect(await lab.run('POST', '/nodes/pve2/qemu/101/status/start')).toMatchObject({ type: 'qmstart' })
    expect(site.listNames('shut-down', 'started')).toEqual(['ldap', 'ldap'])
  })

  test('with ignore, it stays so over a full stop, and arm-ha starts the HA guests that are still off', async () => {
    const { lab, site, boot, shutDownAll, disarm } = await openSite()
    const before = site.describe()
    await disarm('ignore')
    await shutDownAll()
    expect(site.describe().nodesOn).toEqual([])
    expect([site.listKilled(), site.resetNodes]).toEqual([[], []])

    await boot(allNodes, 200)
    expect(site.describe().armedState).toBe('disarmed')
    expect(site.listNames('started').sort()).toEqual(['dns', 'files', 'metrics', 'old-crm', 'web'])

    await lab.call('POST', '/cluster/ha/status/arm-ha')
    await lab.pass(60)
    expect(site.describe()).toMatchObject({ armedState: 'armed', ha: before.ha, cephFlags: ['noscrub'] })
    expect(site.describe().running).toMatchObject({ db: 'pve3', ldap: 'pve2', proxy: 'pve3', web: 'pve1' })
  })

  test('with freeze, the HA guests are killed when their nodes go off', async () => {
    const { site, shutDownAll, disarm } = await openSite()
    await disarm('freeze')
    await shutDownAll()

    expect(site.describe().nodesOn).toEqual([])
    expect(site.listKilled().sort()).toEqual(haGuests)
  })

  test('with ignore and the shutdown policy freeze, the LRMs wait for services that nobody freezes', async () => {
    const { lab, shutDownAll, disarm } = await openSite()
    await lab.call('PUT', '/cluster/options', { ha: 'shutdown_policy=freeze' })
    await disarm('ignore')
    await shutDownAll(600)

    expect(lab.cluster.nodes.map(({ power }) => power)).toEqual(['stopping', 'stopping', 'stopping'])
  })
})

describe('HA that is armed', () => {
  test('a node with active services resets itself when the others have gone', async () => {
    const { lab, site, node } = await openSite('8.4')
    for (const name of ['pve2', 'pve3']) shutDown(lab.cluster, node(name), 'shutdown')
    await lab.pass(200)

    expect(site.resetNodes).toEqual(['pve1'])
    expect(site.listKilled()).toContain('web')
  })

  test('stopped services keep the watchdog, and the last node still goes off if it is told in time', async () => {
    const { lab, site, node, boot } = await openSite('8.4')
    site.ignoreShutdown('db')
    for (const path of ['pve2/qemu/101', 'pve3/qemu/102', 'pve1/qemu/105', 'pve3/lxc/106']) {
      const task = await lab.run('POST', `/nodes/${path}/status/shutdown`, { timeout: 20 })
      expect(task.type).toBe('hastop')
    }
    for (const name of allNodes) await lab.run('POST', `/nodes/${name}/stopall`)
    await lab.pass(700)
    expect(site.listKilled()).toEqual(['db'])
    expect(site.describe().ha['vm:102']).toEqual({ requested: 'stopped', state: 'stopped' })
    expect(node('pve1').config.ha.lrm.get('pve1')?.state).toBe('active')

    for (const name of ['pve2', 'pve3']) shutDown(lab.cluster, node(name), 'shutdown')
    await lab.pass(40)
    expect((await lab.call('PUT', '/nodes/pve1/qemu/103/config', { onboot: 0 })).status).toBe(500)
    expect(await lab.call('GET', '/nodes/pve2/status')).toMatchObject({ status: 595 })
    expect((await lab.call('POST', '/nodes/pve1/status', { command: 'shutdown' })).status).toBe(200)
    await lab.pass(120)
    expect([site.describe().nodesOn, site.resetNodes]).toEqual([[], []])

    await boot(allNodes, 200)
    expect(site.listNames('started')).not.toContain('web')
    await lab.run('POST', '/nodes/pve1/qemu/105/status/start')
    await lab.pass(40)
    expect(site.describe().running.web).toBe('pve1')
  })

  test('after a power cut of all nodes, HA starts its guests again', async () => {
    const { lab, site, boot } = await openSite()
    for (const node of lab.cluster.nodes) cutPower(lab.cluster, node)
    await lab.pass(900)
    expect(site.listKilled()).toHaveLength(10)

    await boot(allNodes, 300)
    expect(Object.keys(site.describe().running)).toEqual(expect.arrayContaining(haGuests))
    expect(site.resetNodes).toEqual([])
  })
})

describe('a node that boots', () => {
  test('alone has no API for 84 seconds, wakes another node, and starts its guests with quorum', async () => {
    const { lab, site, node, boot, answers, shutDownAll, disarm, lastTask } = await openSite()
    await disarm('ignore')
    await shutDownAll()

    powerOn(lab.cluster, node('pve1'))
    await lab.pass(90)
    expect(await answers('pve1')).toBe(false)
    await boot(['pve1'], 10)
    await lab.pass(15)
    expect(lastTask('pve1', 'startall').lines).toEqual(['waiting for quorum ...'])

    site.keepOff('pve3')
    for (const name of ['pve2', 'pve3']) expect((await lab.call('POST', `/nodes/${name}/wakeonlan`)).status).toBe(200)
    await lab.pass(90)
    expect(site.describe().nodesOn).toEqual(['pve1', 'pve2'])
    expect(lastTask('pve1', 'startall')).toMatchObject({
      user: 'root@pam',
      lines: [
        'waiting for quorum ...',
        'got quorum',
        'Starting CT 100',
        'Waiting for 5 seconds (startup delay)',
        'Starting VM 103',
        'Starting VM 105',
        'TASK OK',
      ],
    })
  })

  test('can be saved while it waits for quorum, and starts its guests after the restore', async () => {
    const { lab, boot, shutDownAll, disarm } = await openSite()
    await disarm('ignore')
    await shutDownAll()
    await boot(['pve1'], 115)
    expect(isIdle(lab.cluster)).toBe(true)

    const restored = await restoreCluster(saveCluster(lab.sim))
    onTestFinished(() => restored.close())
    const { nodes, clock } = restored.cluster
    powerOn(restored.cluster, nodes[1]!)
    await clock.advance(90)
    expect([...nodes[0]!.processes.keys()]).toEqual([100, 103, 105])
  })
})

test('a node stops its guests by descending order, and kills one after its own time limit', async () => {
  const { lab, site, node, disarm, lastTask } = await openSite()
  await disarm('ignore')
  site.ignoreShutdown('app')
  shutDown(lab.cluster, node('pve2'), 'shutdown')
  await lab.pass(120)

  expect(lastTask('pve2', 'stopall').lines).toEqual([
    'Stopping CT 107 (timeout = 180 seconds)',
    'Stopping VM 104 (timeout = 30 seconds)',
    'Stopping VM 101 (timeout = 180 seconds)',
    'TASK OK',
  ])
  expect(site.listKilled()).toEqual(['app'])
})

test('after a full stop Ceph has its flags, peers for a while, and only then lets a guest start', async () => {
  const { lab, site, node, boot, disarm } = await openSite()
  await disarm('ignore')
  const task = await lab.run('PUT', '/cluster/ceph/flags', { noout: 1, norecover: 1 })
  expect(task).toMatchObject({ type: 'cephsetflags', exitstatus: 'OK' })
  for (const name of allNodes) await lab.run('POST', `/nodes/${name}/stopall`)
  for (const name of allNodes) {
    shutDown(lab.cluster, node(name), 'shutdown')
    await lab.pass(30)
  }

  const readGroups = async () => (await lab.call('GET', '/cluster/ceph/status')).data
  // Only an API that comes early can show the peering.
  lab.cluster.bootGaps = { api: 0 }
  await boot(allNodes, 22)
  expect(await readGroups()).toMatchObject({ pgmap: { pgs_by_state: [{ state_name: 'peering' }] } })

  const start = await lab.begin('POST', '/nodes/pve2/qemu/104/status/start')
  await lab.pass(8)
  expect(site.describe().running.app).toBeUndefined()
  expect(await lab.end(start)).toMatchObject({ exitstatus: 'OK' })
  expect(await readGroups()).toMatchObject({ pgmap: { pgs_by_state: [{ state_name: 'active+clean' }] } })
  expect(site.describe().cephFlags).toEqual(['noout', 'norecover', 'noscrub'])
})

test('stopall, startall and a frozen HA guest answer as recorded', async () => {
  const lab = await StillLab.start()
  onTestFinished(() => lab.close())

  // The recording does not have the configurations. These are the simplest that fit its logs.
  const configs = { 102: { startup: 'order=1,up=5' }, 103: { startup: 'order=2' }, 131: {} }
  for (const [vmid, config] of Object.entries(configs)) {
    await lab.addRunningGuest('pve2', 'qemu', Number(vmid))
    await lab.call('PUT', `/nodes/pve2/qemu/${vmid}/config`, { onboot: 1, ...config })
  }
  await lab.run('POST', '/nodes/pve2/qemu', { vmid: 130 })
  await lab.addRunningGuest('pve1', 'qemu', 100)
  await lab.call('POST', '/cluster/ha/resources', { sid: 'vm:100' })
  await lab.pass(60)

  const recordings = readRecordings('maintenance/shutdown.jsonl.gz').filter(({ name }) => name.startsWith('shutdown.'))
  const comparedTasks: string[] = []
  for (const { name, path, params, status } of recordings.filter(({ method }) => method === 'POST')) {
    const log = recordings.find((other) => other.name === `${name}.task-log`)?.body as { data: { t: string }[] }
    if (log) {
      const task = await lab.run('POST', path, params ?? {})
      expect(task.lines, name).toEqual(log.data.map(({ t }) => t))
      comparedTasks.push(task.type)
    } else {
      expect((await lab.call('POST', path, params ?? {})).status, name).toBe(status)
    }
    await lab.pass(30)
  }

  expect(comparedTasks).toEqual(['stopall', 'stopall', 'hastop', 'startall', 'startall'])
  await lab.pass(60)
  expect(lab.place('pve1').node.processes.has(100)).toBe(true)
})

test('a node that loses its power also drops a connection that has not finished its handshake', async () => {
  const lab = await StillLab.start('9.2')
  onTestFinished(() => lab.close())
  const { hostname, port } = new URL(lab.sim.endpoints[0]!)
  const socket = connect(Number(port), hostname).on('error', () => {})
  onTestFinished(() => void socket.destroy())
  await once(socket.resume(), 'connect')
  // The server has accepted the first connection once it has answered on a later one.
  await lab.call('GET', '/version', {}, 'pve1')

  cutPower(lab.cluster, lab.place('pve1').node)

  expect(await until(() => socket.destroyed, 'the end of the connection')).toBe(true)
})
