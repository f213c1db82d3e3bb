import { describe, expect, test } from 'vitest'
import { cutPower, powerOn } from '../../../../src/simulator/endpoints/nodes/node-power.ts'
import { nodeByName } from '../../../../src/simulator/model/model.ts'
import { until } from '../../../until.ts'
import { onBattery, onMains, openSite, textOf } from './site.ts'

describe('on battery', () => {
  test.each([
    { pve: '9.2', guest: 'app' },
    { pve: '8.4', guest: 'web' },
  ] as const)('$guest, which ignores the shutdown on $pve, is forced and named', async ({ pve, guest }) => {
    const { harness, site, shutDown, waitUntilOff } = await openSite(pve)
    harness.power.ups = onBattery()
    site.ignoreShutdown(guest)

    const { card } = await shutDown('ups')
    await waitUntilOff()

    expect(textOf(card)).toContain('stopped by force after 2 min')
    expect(textOf(card)).toContain(`unsaved data is lost: ${guest}.`)
    expect([site.listKilled(), site.resetNodes]).toEqual([[guest], []])
  })

  test("a person's shutdown forces too, and with a low battery no group waits for another", async () => {
    const { harness, site, shutDown } = await openSite()
    harness.power.ups = onBattery({ isBatteryLow: true })
    site.ignoreShutdown('build')

    const { card } = await shutDown('person')

    expect(site.listNames('shut-down', 'killed').at(-1)).toBe('build')
    expect(textOf(card)).toContain('shut down together')
  })

  test('HA that is frozen is changed to ignore, so its guests are not killed', async () => {
    const { harness, site, installation, order, waitUntilOff } = await openSite()
    const job = await order('ups')
    await harness.proxmox.disarmHa('freeze')
    await until(() => site.describe().armedState === 'disarmed', 'HA to be disarmed')
    expect(await harness.say('cluster shutdown', 'admin')).toMatchObject({ error: { code: 'ha-frozen' } })
    harness.power.ups = onBattery()

    const { card } = await installation.runToEnd(job, { crashes: false })
    await waitUntilOff()

    expect(textOf(card)).toContain('changed to ignore')
    expect([site.listKilled(), site.resetNodes]).toEqual([[], []])
  })

  test('a running backup is aborted, and its guest shuts down', async () => {
    const { harness, cluster, site, shutDown } = await openSite()
    harness.power.ups = onBattery({ isBatteryLow: true })
    await harness.proxmox.disarmHa('ignore')
    await cluster.clock.advance(40)
    const build = { node: 'pve3', kind: 'qemu', vmid: 108 } as const
    // The backup begins right before the guests get their turn, and lasts until it is aborted.
    const { haResources, stopTask } = harness.proxmox
    let surveyCount = 0
    harness.proxmox.haResources = async (options) => {
      if (++surveyCount === 2) {
        cluster.clock.setSpeed(1)
        await harness.proxmox.backUp(build, { storage: 'local' })
        await cluster.clock.advance(3)
      }
      return haResources(options)
    }
    harness.proxmox.stopTask = (upid) => stopTask(upid).finally(() => cluster.clock.setSpeed(100))

    const { card } = await shutDown('ups')

    expect(textOf(card)).toContain('The backup that ran on pve3 was aborted')
    expect(site.listKilled()).toEqual([])
  })

  test('a node without quorum is refused to a person on mains, and shut down for the UPS', async () => {
    const { harness, cluster, site, installation, order, waitUntilOff } = await openSite()
    const job = await order('ups')
    await harness.proxmox.disarmHa('ignore')
    await cluster.clock.advance(40)
    for (const name of ['pve2', 'pve3']) cutPower(cluster, nodeByName(cluster, name)!)
    await cluster.clock.advance(30)
    expect(await harness.say('cluster shutdown', 'admin')).toMatchObject({ error: { code: 'no-quorum' } })
    harness.power.ups = onBattery()

    const { card } = await installation.runToEnd(job, { crashes: false })
    await waitUntilOff()

    expect(textOf(card)).toContain('Without quorum HA takes no requests')
    expect(site.listNames('shut-down')).toContain('dns')
    expect(site.resetNodes).toEqual([])
  })
})

describe('no healthy cluster is shut down', () => {
  test('an order of the UPS changes nothing unless the UPS says battery', async () => {
    const { harness, shutDown } = await openSite()

    for (const reading of [
      onMains,
      { state: 'unknown', fault: 'stale' },
      onBattery({ source: 'calibration' }),
    ] as const) {
      harness.power.ups = reading
      const { card, calls } = await shutDown('ups')

      expect(card.title).toContain('ends here')
      expect(calls).toEqual([])
    }
    expect(harness.power.shutdowns.size).toBe(0)
  })

  test('when the mains return halfway, the nodes stay on', async () => {
    const { harness, site, shutDown, afterShutdownOf, readRecord } = await openSite()
    harness.power.ups = onBattery()
    afterShutdownOf(108, () => {
      harness.power.ups = onMains
    })

    const { card, calls } = await shutDown('ups')

    expect(card).toMatchObject({ state: 'warning', actions: [{ line: 'cluster start' }] })
    expect(calls).not.toContain('hostPower')
    expect(site.describe().running).toHaveProperty('dns')
    expect((await readRecord()).phase).toBe('stopping')
  })

  test('an order that has waited through a boot sends nothing', async () => {
    const { cluster, installation, order } = await openSite()
    const job = await order()
    await cluster.clock.advance(10)
    for (const node of cluster.nodes) cutPower(cluster, node)
    for (const node of cluster.nodes) powerOn(cluster, node)
    await cluster.clock.advance(200)

    const { card, calls } = await installation.runToEnd(job, { crashes: false })

    expect(card.title).toContain('does not go on')
    expect(calls).toEqual([])
  })

  test('a job that finds a node booted before it sends its command leaves the nodes on', async () => {
    const { harness, cluster, shutDown } = await openSite()
    const { setCephFlag } = harness.proxmox
    harness.proxmox.setCephFlag = async (...args) => {
      await setCephFlag(...args)
      for (const node of cluster.nodes) cutPower(cluster, node)
      for (const node of cluster.nodes) powerOn(cluster, node)
      await cluster.clock.advance(200)
    }

    const { card, calls } = await shutDown()

    expect(card.title).toContain('does not go on')
    expect(calls).not.toContain('hostPower')
  })

  test('a job that is resumed with its nodes booted names them, and fails on battery so that it is ordered again', async () => {
    const { harness, cluster, installation, order, shutDown, waitUntilOff, readRecord } = await openSite()
    const jobs = [await order('ups'), await order('ups')]
    await shutDown()
    await waitUntilOff()
    for (const node of cluster.nodes) powerOn(cluster, node)
    await until(async () => (await harness.proxmox.reachableNodes().catch(() => [])).length === 3, 'the nodes')

    async function resume(job: (typeof jobs)[number]) {
      const record = await readRecord()
      record.shown.job = job.id
      await harness.power.saveShutdown('main', record)
      return installation.runToEnd(job, { crashes: false })
    }

    harness.power.ups = onMains
    const onMainsEnd = await resume(jobs[0]!)
    harness.power.ups = onBattery()
    const onBatteryEnd = await resume(jobs[1]!)

    expect(onMainsEnd.card.state).toBe('warning')
    expect(textOf(onMainsEnd.card)).toContain('Running now: pve1, pve2, pve3.')
    expect(onBatteryEnd.card.error?.code).toBe('shutdown-interrupted')
    expect([...onMainsEnd.calls, ...onBatteryEnd.calls]).toEqual([])
  })

  test('a job that is resumed after a long interruption sends nothing', async () => {
    const { harness, installation, order, afterShutdownOf, shutDown, readRecord } = await openSite()
    harness.power.ups = onBattery()
    afterShutdownOf(108, () => {
      harness.power.ups = onMains
    })
    await shutDown('ups')

    const job = await order()
    const record = await readRecord()
    record.shown.job = job.id
    record.updatedAtMs = Date.now() - 3600_000
    await harness.power.saveShutdown('main', record)
    const { card, calls } = await installation.runToEnd(job, { crashes: false })

    expect(card.title).toContain('does not go on')
    expect(calls).toEqual([])
  })
})
