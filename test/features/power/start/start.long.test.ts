/** `cluster start` with the real job runner, on a simulated cluster that was shut down. */
import { expect, test } from 'vitest'
import { cutNetwork } from '../../../../src/simulator/endpoints/nodes/node-power.ts'
import { haltVm } from '../../../../src/simulator/faults/guest-faults.ts'
import { inWholeRun, isWholeRun } from '../../../sample.ts'
import { until } from '../../../until.ts'
import { listFields, StoppedSite } from './stopped-site.ts'

const wholeRunTest = test.runIf(isWholeRun)

async function expectAsBefore({ site, before }: StoppedSite): Promise<void> {
  await until(() => Object.values(site.describe().ha).every(({ state }) => state === 'started') || undefined, 'HA')
  expect(site.describe()).toEqual(before)
  expect(site.listKilled()).toEqual([])
}

test.each([...inWholeRun('8.4'), '9.2'] as const)('on %s, a cluster that is off comes back as it was', async (pve) => {
  const stopped = await StoppedSite.open({ pve })
  const { start } = await stopped.install()

  const { card } = await start()

  expect(card).toMatchObject({ state: 'ok', title: 'Cluster main is up again: 10 guests are back' })
  expect(listFields(card)).toContain('Shut down again (off before, started at boot): old-crm')
  expect(card.table?.rows.map(([, downtime]) => downtime)).toEqual(Array(10).fill(expect.stringMatching(/^\d+ min/)))
  await expectAsBefore(stopped)
  expect(stopped.record).toMatchObject({ phase: 'started', guests: [], cephFlags: [], haChange: 'none' })

  // Guests with onboot are left out, since their nodes start them.
  const startedAt = (name: string) => stopped.site.history.findLast((event) => event.name === name)!.atSeconds
  expect(startedAt('db')).toBeGreaterThan(startedAt('ldap'))
  expect(Math.min(startedAt('app'), startedAt('proxy'))).toBeGreaterThanOrEqual(startedAt('db') + 9)
  expect(Math.min(startedAt('wiki'), startedAt('build'))).toBeGreaterThan(startedAt('proxy'))
})

wholeRunTest('a node whose boot is slow at every stage gets its guests as they were', async () => {
  const stopped = await StoppedSite.open()
  const pve3 = stopped.harness.sim.cluster.nodes[2]!
  pve3.bootGaps = { vote: 180, api: 180, ha: 180, startall: 180 }
  const { start } = await stopped.install()

  const { card } = await start()

  expect(card).toMatchObject({ state: 'ok', title: 'Cluster main is up again: 10 guests are back' })
  await stopped.waitForBoot()
  await expectAsBefore(stopped)
})

test('a VM that halts after its start is not back', async () => {
  const stopped = await StoppedSite.open({ upTo: 'guests' })
  const { cluster } = stopped.harness.sim
  cluster.listeners.add((event) => {
    if (event.kind === 'guest' && event.vmid === 108 && event.change === 'started') haltVm(cluster, 108)
  })
  const { start } = await stopped.install()

  const { card } = await start()

  expect(card.state).toBe('warning')
  expect(listFields(card).join()).toMatch(/build.*the state is "internal-error"/)
})

/** The third node boots so late that HA, which stays armed on 8.4, has given its guests to the others. */
async function bootOneNodeLate(): Promise<StoppedSite> {
  const stopped = await StoppedSite.open({ pve: '8.4' })
  stopped.pressPower('pve1', 'pve2')
  await stopped.pass(600)

  const { guests } = stopped.harness.sim.cluster.nodes[0]!.config
  expect([guests.get(102)!.node, guests.get(106)!.node]).not.toContain('pve3')
  return stopped
}

test('on 8.4, the guests that HA has taken from a late node go back to it', async () => {
  const stopped = await bootOneNodeLate()
  const { start } = await stopped.install()

  const { card } = await start()

  expect(card.state).toBe('ok')
  expect(listFields(card).join()).not.toContain('another node')
  await expectAsBefore(stopped)
})

wholeRunTest('on 8.4, such a guest moves once, also if the worker is killed at each step', async () => {
  const stopped = await bootOneNodeLate()
  stopped.record.guests = stopped.record.guests.filter(({ name }) => name === 'db')
  const { start } = await stopped.install()

  const { card, calls } = await start({ crashes: true })

  expect(card.state).toBe('ok')
  expect(calls.filter((call) => call === 'moveHaResource')).toHaveLength(1)
  expect(stopped.site.describe().running.db).toBe('pve3')
})

test('a guest that people may have moved stays where it is, and the card names its node', async () => {
  const stopped = await bootOneNodeLate()
  stopped.record.backByHandAtMs = Date.now()
  const { start } = await stopped.install()

  const { card, calls } = await start()

  const { db, proxy } = stopped.site.describe().running
  expect(calls).not.toContain('moveHaResource')
  expect(listFields(card)).toContain(`Now on another node: db (${db}), proxy (${proxy})`)
})

test('a worker that is killed at each step makes each change once', async () => {
  const stopped = await StoppedSite.open()
  stopped.record.guests = stopped.record.guests.filter(({ name }) => ['ldap', 'app'].includes(name))
  const { start } = await stopped.install()

  const { card, calls, processCount } = await start({ crashes: true })

  expect(card).toMatchObject({ state: 'ok', title: 'Cluster main is up again: 2 guests are back' })
  expect(processCount).toBeGreaterThan(30)
  expect(calls).toEqual(['setCephFlag', 'setCephFlag', 'guestPower', 'guestPower', 'guestPower', 'armHa'])
})

test.each([...inWholeRun('8.4'), '9.2'] as const)(
  'on %s, a node that stays off is named, and a second start finishes',
  async (pve) => {
    const stopped = await StoppedSite.open({ pve })
    stopped.site.keepOff('pve3')
    const { start } = await stopped.install()

    const { card } = await start()

    expect(card.state).toBe('warning')
    expect(card.title).toMatch(/^Cluster main is up without pve3: \d of 10 guests are back$/)
    expect(listFields(card)).toContain('Warning: Not running: build, metrics. Reason: node pve3 is off.')
    expect(card.actions).toMatchObject([{ line: 'cluster start' }])
    expect(stopped.site.describe()).toMatchObject({ cephFlags: ['noout', 'noscrub'], armedState: 'armed' })
    await until(() => stopped.site.describe().running.db, 'the recovery of db by HA')

    // A guest that somebody stops after the first start is no longer owed.
    await stopped.harness.proxmox.guestPower({ node: 'pve2', kind: 'qemu', vmid: 104 }, 'shutdown')
    stopped.site.repair('pve3')
    const second = await start()

    const { running, cephFlags } = stopped.site.describe()
    expect(second.card.state).toBe('ok')
    expect(running).toMatchObject({ build: 'pve3', metrics: 'pve3' })
    expect(running.app).toBeUndefined()
    expect([cephFlags, stopped.record.phase]).toEqual([['noscrub'], 'started'])
  },
)

test('a first node that boots without its cluster network does not hide the quorum of the others', async () => {
  const stopped = await StoppedSite.open()
  const { cluster } = stopped.harness.sim
  cutNetwork(cluster, cluster.nodes[0]!)
  stopped.pressPower('pve1')
  await stopped.waitForBoot()
  const { start } = await stopped.install()

  const { card } = await start()

  expect(card.title).toContain('is up without pve1')
  expect(stopped.site.describe().running).toMatchObject({ app: 'pve2', build: 'pve3' })
})

test('without quorum it starts nothing, and names the nodes that are missing', async () => {
  const stopped = await StoppedSite.open()
  stopped.site.keepOff('pve2')
  stopped.site.keepOff('pve3')
  const { start, readRequest } = await stopped.install()

  const { card, calls } = await start()

  expect(card.error).toMatchObject({ code: 'no-quorum-yet', commands: ['cluster start'] })
  expect(card.error?.says).toContain('pve2, pve3')
  expect(await readRequest()).toMatchObject({ title: 'Please power on pve2, pve3', state: 'waiting' })
  expect(calls).toEqual([])
  expect(stopped.record.guests).toHaveLength(10)
})

test.each([...inWholeRun('8.4'), '9.2'] as const)(
  'on %s, a shutdown that ended before the nodes is undone',
  async (pve) => {
    const stopped = await StoppedSite.open({ pve, upTo: 'guests' })
    const { start } = await stopped.install()

    expect((await start()).card.state).toBe('ok')

    expect(stopped.switched).toEqual([])
    await expectAsBefore(stopped)
  },
)

test('guests that fail, were replaced or were started by a person are told apart', async () => {
  const stopped = await StoppedSite.open()
  const { proxmox } = stopped.harness
  stopped.record.guests.find(({ name }) => name === 'db')!.wasForced = true
  delete stopped.record.guests.find(({ name }) => name === 'dns')!.stoppedAtSeconds
  stopped.pressPower('pve1', 'pve2', 'pve3')
  await stopped.waitForBoot()

  const oldCrm = { node: 'pve2', kind: 'qemu', vmid: 110 } as const
  await proxmox.guestPower(oldCrm, 'shutdown')
  await proxmox.deleteGuest({ node: 'pve3', kind: 'qemu', vmid: 108 }, {})
  await stopped.pass(60)
  await proxmox.guestPower(oldCrm, 'start')
  await proxmox.createGuest('pve3', 'qemu', { vmid: 108, name: 'build' })
  stopped.harness.sim.cluster.nodes[0]!.config.guests.get(104)!.lock = 'snapshot'
  await stopped.pass(60)

  const { card } = await (await stopped.install()).start()

  expect(card.title).toBe('Cluster main is only partly up: 8 of 9 guests are back')
  expect(listFields(card)).toEqual(
    expect.arrayContaining([
      'Stopped by force at the shutdown: db',
      'Warning: Not running: app. Reason: VM is locked (snapshot)',
      'Warning: Not started, because deleted or replaced since the shutdown: build.',
    ]),
  )
  expect(card.table?.rows.at(-1)).toEqual(['dns (100)', 'unknown'])
  const { running } = stopped.site.describe()
  expect([running['old-crm'], running.wiki, running.build]).toEqual(['pve2', 'pve2', undefined])
  expect(stopped.record.guests.map(({ name }) => name)).toEqual(['app'])
})

test('a start that waits for its nodes ends when the battery needs the cluster down', async () => {
  const stopped = await StoppedSite.open()
  const { power } = stopped.harness
  power.rule = { runtimeLeftMs: 600_000, countdownMs: 60_000, forceAfterMs: 120_000, stableForMs: 300_000 }
  const { start } = await stopped.install({
    async switchPower() {
      power.ups = { state: 'read', source: 'battery', isBatteryLow: false, runtimeSeconds: 500 }
    },
  })

  const { card, calls } = await start()

  expect(card.error?.code).toBe('on-battery')
  expect(calls).toEqual([])
  expect(stopped.record).toMatchObject({ phase: 'starting', haChange: 'disarmed' })
})

test('the UPS rule does not start a cluster that a person has shut down', async () => {
  const stopped = await StoppedSite.open()
  const { services, enqueued } = stopped.harness
  services.enqueue = async (job) => ({
    added: true,
    position: enqueued.push({ ...job, payload: { orderedBy: 'ups' } }),
  })

  const { card } = await (await stopped.install()).start()

  expect(card.title).toBe('Cluster main was shut down by a person, so the UPS rule does not start it')
  expect([stopped.switched, stopped.record.phase]).toEqual([[], 'down'])
})

test('while Ceph does not serve its data, only guests on other storages start, and HA and the flags stay', async () => {
  const stopped = await StoppedSite.open({ upTo: 'guests' })
  for (const node of ['pve2', 'pve3']) await stopped.harness.proxmox.stopCephService(node, `mon.${node}`)
  await stopped.pass(120)

  const { card } = await (await stopped.install()).start()

  expect(card.title).toBe('Cluster main is only partly up: 3 of 10 guests are back')
  expect(listFields(card).join()).toContain('Reason: storage vms is not available.')
  expect(stopped.site.describe()).toMatchObject({
    armedState: 'disarmed',
    cephFlags: ['noout', 'norebalance', 'noscrub'],
  })
  expect(stopped.record).toMatchObject({ phase: 'starting', haChange: 'disarmed', cephFlags: ['noout', 'norebalance'] })
})
