/**
 * The guard for taking a node down, with the real job runner on a simulated cluster: it waits for running tasks, brings
 * replicas up to date, and refuses what would make HA reset another node.
 */
import { describe, expect, test } from 'vitest'
import { cutPower } from '../../src/simulator/endpoints/nodes/node-power.ts'
import { addGuest } from '../../src/simulator/odd/add-guest.ts'
import type { SimOptions } from '../../src/simulator/sim.ts'
import { wrapClient } from '../commands/fixtures/read-each-once.ts'
import { SteppedDrill } from '../features/drills/stepped-drill.ts'
import { onBattery, textOf } from '../features/power/shutdown/site.ts'
import { expectHarm } from '../harm.ts'
import { until } from '../until.ts'
import { expectRefusal } from './guard-case.ts'
import { open, openPair } from './node-guard-site.ts'

describe('running tasks', () => {
  test('a shutdown names a backup and a migration to its node, waits for both, and ignores other tasks', async () => {
    const { node, beginTask, plan, carryOut } = await open()
    const endBackup = beginTask(3, 'vzdump', '100')
    beginTask(3, 'vncproxy', '100')
    beginTask(1, 'vzdump', '101')
    beginTask(1, 'qmigrate', '102', "starting migration of VM 102 to node 'pve2' (10.0.0.2)")

    const card = await plan('node shutdown pve3')
    expect(textOf(card)).toContain('The job waits until these have ended: vzdump 100 (pve3).')
    // A task that begins after the plan doesn't make it ask again.
    const endMigration = beginTask(1, 'qmigrate', '103', "starting migration of VM 103 to node 'pve3' (10.0.0.3)")
    const { end, waitForText } = await carryOut(card)
    await waitForText('vzdump 100 (pve3), qmigrate 103 (pve1).')
    endBackup()
    await waitForText('have ended: qmigrate 103 (pve1).')
    expect(node(3).power).toBe('on')
    endMigration()

    expect((await end).card.state).toBe('ok')
    expect(node(3).power).toBe('off')
  })

  test('a clone on another node only counts if it could lead to this node', async () => {
    const { cluster, beginTask, plan } = await open()
    addGuest(cluster, {
      vmid: 100,
      name: 'a',
      node: 'pve1',
      state: 'stopped',
      keys: { scsi0: 'Storage:vm-100-disk-0,size=1G' },
    })
    addGuest(cluster, {
      vmid: 101,
      name: 'b',
      node: 'pve1',
      state: 'stopped',
      keys: { scsi0: 'local-lvm:vm-101-disk-0,size=1G' },
    })
    beginTask(1, 'qmclone', '100')
    beginTask(1, 'qmclone', '101')

    expect(textOf(await plan('node shutdown pve3'))).toContain('have ended: qmclone 100 (pve1).')
  })

  test('a reboot waits for a task of an unknown type, and can be cancelled meanwhile', async () => {
    const { node, beginTask, plan, carryOut, installation } = await open()
    beginTask(3, 'newtask', '')
    const { job, end, waitForText } = await carryOut(await plan('node reboot pve3'))
    await waitForText('newtask (pve3)')

    await installation.jobService.cancel(job.id, 'web:admin')

    expect(await end).toMatchObject({ card: { title: expect.stringMatching(/cancelled/i) }, calls: [] })
    expect(node(3).power).toBe('on')
  })

  test('a node whose tasks cannot be read stays on', async () => {
    const { harness, plan, carryOut } = await open()
    const card = await plan('node shutdown pve3')
    const { tasks } = harness.proxmox
    harness.proxmox.tasks = (_node, ...rest) => tasks('pve9', ...rest)

    const { end } = await carryOut(card)

    expect(await end).toMatchObject({ card: { error: { code: 'node-tasks-unread' } }, calls: [] })
  })

  test('a reboot gives up its wait on battery, so that it does not hold up the shutdown of the cluster', async () => {
    const { harness, beginTask, plan, carryOut } = await open()
    beginTask(3, 'vzdump', '100')
    const { end, waitForText } = await carryOut(await plan('node reboot pve3'))
    await waitForText('vzdump 100 (pve3)')

    harness.power.ups = onBattery()

    expect(await end).toMatchObject({ card: { error: { code: 'node-busy' } }, calls: [] })
  })

  test('a cluster shutdown waits for a restore before the guests, and for a new task before the nodes', async () => {
    const { cluster, node, beginTask, plan, carryOut, afterShutdownOf } = await open()
    addGuest(cluster, { vmid: 100, name: 'web', node: 'pve1', state: 'running', keys: { agent: '1' } })
    const endRestore = beginTask(2, 'qmrestore', '101')
    let endDownload = (): void => {}
    afterShutdownOf(100, () => {
      endDownload = beginTask(3, 'download', 'a.iso')
    })

    const card = await plan('cluster shutdown')
    expect(textOf(card)).toContain('qmrestore 101 (pve2)')
    const { end, waitForText } = await carryOut(card)
    await waitForText('qmrestore 101 (pve2)')
    expect(node(1).processes.has(100)).toBe(true)
    endRestore()
    await waitForText('have ended: download a.iso (pve3)')
    expect(cluster.nodes.map(({ power }) => power)).toEqual(['on', 'on', 'on'])
    endDownload()

    expect((await end).card.title).toBe('Cluster main is shut down')
  })

  test('on battery a cluster shutdown stops waiting, and does not record a stopped VM under backup', async () => {
    expectHarm('task-killed')
    const { harness, cluster, node, plan, carryOut, readRecord } = await open()
    const keys = { scsi0: 'Storage:vm-100-disk-0,size=32G' }
    addGuest(cluster, { vmid: 100, name: 'cold', node: 'pve1', state: 'stopped', keys })
    cluster.clock.setSpeed(0)
    await harness.proxmox.backUp({ node: 'pve1', kind: 'qemu', vmid: 100 }, { storage: 'local' })
    await cluster.clock.advance(3)
    expect(node(1).processes.has(100)).toBe(true)
    const { end, waitForText } = await carryOut(await plan('cluster shutdown'))
    await waitForText('vzdump 100 (pve1)')

    harness.power.ups = onBattery()
    await until(() => cluster.nodes.every(({ power }) => power !== 'on'), 'the commands')
    cluster.clock.setSpeed(100)

    expect(textOf((await end).card)).toContain('The UPS is on battery, so Quorum did not wait for: vzdump 100 (pve1).')
    expect(await readRecord()).toMatchObject({ guests: [], offVmids: [100] })
  })
})

describe('replicated guests', () => {
  test('a shutdown stops and replicates them first', async () => {
    const { node, plan, carryOut, listHaStates } = await openPair()
    const card = await plan('node shutdown pve1')
    expect(textOf(card)).toMatch(/so no writes are lost: (?:web, dns|dns, web)\./)
    expect(textOf(card)).not.toContain('since the last sync')

    const { card: result, calls } = await (await carryOut(card)).end

    expect(result.state, textOf(result)).toBe('ok')
    expect(calls.filter((call) => call === 'hostPower')).toHaveLength(1)
    expect([[...node(2).processes.keys()].sort(), listHaStates()]).toEqual([
      [100, 101, 102, 103],
      ['started', 'started'],
    ])
  })

  test('if the last replication fails, the node stays on and its guests start again', async () => {
    const { node, config, plan, carryOut, afterShutdownOf, listHaStates } = await openPair()
    afterShutdownOf(100, () => Object.assign(config.replication!.get('100-0')!, { error: 'full', keepsFailing: true }))

    const { card } = await (await carryOut(await plan('node shutdown pve1'))).end

    expect(card.error).toMatchObject({ code: 'replication-broken', hint: expect.stringContaining('vm replicate 100') })
    expect([node(1).power, listHaStates()]).toEqual(['on', ['started', 'started']])
    expect((await plan('node shutdown pve1')).error?.code).toBe('replication-broken')
  })

  test('a guest that is started again after its last replication keeps the node on', () =>
    expectRefusal({
      code: 'replica-behind',
      line: 'node shutdown pve1',
      scenario: 'pair',
      given: (site) => site.wait(60),
      meanwhile: (site) =>
        site.rewrite(/qemu\/100\/status\/current/, (data: object) => ({
          ...data,
          status: 'running',
          qmpstatus: 'running',
        })),
      mayWrite: /replication|ha\/resources/,
    }))

  test('if Quorum goes down with the node, it advises a drain, after which the shutdown is possible', async () => {
    const { harness, plan, carryOut } = await openPair()
    harness.power.ownPlace = { kind: 'node', node: 'pve1' }

    const { error } = await plan('node shutdown pve1')
    expect(error).toMatchObject({
      code: 'replicas-need-drain',
      hint: expect.stringContaining('node drain pve1 local:true'),
    })

    await harness.sim.cluster.clock.advance(1)
    await (await carryOut(await plan('node drain pve1 local:true'))).end
    expect((await plan('node shutdown pve1')).state).toBe('waiting')
  })

  test.each([
    ['shutdown', 'so no writes are lost', 2],
    ['power', 'They lose what they write between that and the fault', 1],
  ])('a drill of the kind %s says so, replicates and passes', async (kind, sentence, syncCount) => {
    const drill = await SteppedDrill.open(({ site }) => site.wait(60), 'pair')
    const line = `drill run pve1 kind:${kind}`
    expect(textOf(await drill.site.harness.say(line, 'admin'))).toContain(sentence)

    const { outcome } = await drill.run(line)

    expect(outcome?.title ?? outcome?.values?.title).toContain('Drill passed')
    expect(drill.audited.filter((call) => call.endsWith('100-0/schedule_now'))).toHaveLength(syncCount)
  })

  test('a drill that is aborted while its guests are off starts them again, and leaves the node on', async () => {
    const drill = await SteppedDrill.open(({ site }) => site.wait(60), 'pair')
    drill.site.beforeStep.set('replicate#guests-off', () => {
      drill.stopRequest = { by: 'web:admin' }
    })

    await drill.run('drill run pve1')
    await drill.site.wait(60)

    const pve1 = drill.site.node(1)
    expect([pve1.power, [...pve1.processes.keys()].sort()]).toEqual(['on', [100, 102]])
  })
})

describe('resets of other nodes', () => {
  async function openWithoutPve3(options: SimOptions = {}) {
    const site = await open(options)
    const keys = { scsi0: 'Storage:vm-100-disk-0,size=1G' }
    addGuest(site.cluster, { vmid: 100, name: 'web', node: 'pve2', state: 'ha', keys })
    cutPower(site.cluster, site.node(3))
    await site.cluster.clock.advance(200)
    return site
  }

  test('a shutdown that would reset another node is refused, and works after the advised disarm', async () => {
    const { cluster, node, plan, carryOut } = await openWithoutPve3()
    const { error } = await plan('node shutdown pve1')
    expect(error).toMatchObject({ code: 'resets-other-node', says: expect.stringContaining('reset pve2') })
    expect(error?.hint).toMatch(/cluster shutdown.*ha disarm mode:ignore/)

    await (await carryOut(await plan('ha disarm mode:ignore'))).end
    await (await carryOut(await plan('node shutdown pve1'))).end
    await cluster.clock.advance(120)

    expect([node(1).power, node(2).processes.has(100)]).toEqual(['off', true])
  })

  test('a version that cannot disarm HA is only offered the shutdown of the cluster', async () => {
    const { plan } = await openWithoutPve3({ pve: '8.4' })
    const { error } = await plan('node reboot pve1')
    expect(error?.code).toBe('resets-other-node')
    expect(error?.hint).not.toContain('disarm')
  })

  test('a refusal that rests on unread votes says so, and does not advise disarming HA', async () => {
    const { cluster, harness, plan } = await open()
    const keys = { scsi0: 'Storage:vm-100-disk-0,size=1G' }
    addGuest(cluster, { vmid: 100, name: 'web', node: 'pve2', state: 'ha', keys })
    await cluster.clock.advance(60)
    wrapClient(harness, (name, call) => (name === 'votes' ? () => Promise.reject(new Error('lost')) : call))

    const { error } = await plan('node shutdown pve1')
    expect(error).toMatchObject({ code: 'node-votes-unread', hint: 'quorum' })
    expect(error?.says).toMatch(/reset pve2.*votes cannot be read: no usable answer/)
  })

  test('the job refuses if a node has failed since the plan', () =>
    expectRefusal({
      code: 'resets-other-node',
      line: 'node reboot pve1',
      given: (site) => {
        site.addVm({ node: 'pve2', state: 'ha' })
        return site.wait(60)
      },
      meanwhile: (site) => site.powerOff(3),
      atStep: 'predict',
    }))
})
