import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { layOutUsageChart } from '../../../src/cluster/guests/usage-chart.ts'
import type { Message } from '../../../src/core/message.ts'
import { formatDuration, timestampsAsText } from '../../../src/core/time.ts'
import { openCounterStore, takeReading } from '../../../src/features/usage/counters.ts'
import { MIB } from '../../../src/simulator/base/sizes.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { type Load, setLoad } from '../../../src/simulator/model/load.ts'
import { addGuest } from '../../../src/simulator/odd/add-guest.ts'
import { startTask } from '../../../src/simulator/system/tasks.ts'
import { en } from '../../../src/text/en.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'
import { inWholeRun } from '../../sample.ts'
import { warmUpCharts } from '../charts/warm-up.ts'
import { answerWith } from '../health/healthy-cluster.ts'

/** Each node has 24 cores and 64 GiB. */
const guests = [
  { vmid: 100, name: 'web', node: 'pve1', state: 'running', keys: { cores: 2, memory: '4096' } },
  { vmid: 101, name: 'db', node: 'pve1', state: 'running', keys: { cores: 24, memory: '61440' } },
  { vmid: 102, name: 'files', node: 'pve2', state: 'running', keys: { cores: 4, memory: '8192' } },
  { vmid: 103, name: 'old', node: 'pve2', state: 'stopped', keys: {} },
  {
    vmid: 104,
    name: 'dns',
    node: 'pve3',
    state: 'running',
    keys: { cores: 1, rootfs: 'Storage:vm-104-disk-0,size=8G' },
  },
] as const
const [web, db, files] = [100, 101, 102]

const linesOf = ({ actions = [] }: Message) => actions.map(({ line }) => line)
const fieldOf = ({ fields = [] }: Message, name: string) => fields.find((field) => field.name === name)?.value
const rowsOf = ({ table }: Message, resource: string) =>
  table!.rows.filter(([name]) => name === resource).map(([, guest, use]) => `${guest} ${use}`)

describe.each([...inWholeRun('8.4'), '9.2'] as const)('top on Proxmox VE %s', (pve) => {
  const isPve9 = pve === '9.2'
  let harness: CommandHarness

  const advance = (seconds: number) => harness.sim.cluster.clock.advance(seconds)
  const ask = async (line: string, who = 'viewer', language = 'en'): Promise<Message> => {
    const card = await harness.say(line, who, language)
    return { ...card, title: timestampsAsText(card.title), text: timestampsAsText(card.text ?? '') }
  }

  /** Lets the history catch up, and keeps a reading as the watcher does. */
  async function settle(): Promise<void> {
    await advance(150)
    await harness.services.counters.save('main', takeReading((await harness.proxmox.resources()).guests))
    await advance(30)
  }

  async function plant(vmid: number, load: Load): Promise<void> {
    setLoad(harness.sim.cluster, vmid, load)
    await settle()
  }

  function startBackup(vmid: number, seconds: number): void {
    const { cluster } = harness.sim
    startTask(cluster, cluster.nodes[0]!, { type: 'vzdump', id: String(vmid), user: 'root@pam' }, (task) =>
      task.sleep(seconds),
    )
  }

  beforeAll(async () => {
    harness = await CommandHarness.open({ pve, speed: 0 })
    for (const guest of guests) addGuest(harness.sim.cluster, guest)
    harness.sim.cluster.nodes[0]!.config.access.pools.set('shop', {
      poolid: 'shop',
      vmids: new Set([web]),
      storages: new Set(),
    })
    harness.grants.push({ role: 'viewer', who: ['web:tenant'], pools: ['shop'] })
  })
  afterAll(async () => {
    await harness.close()
    expect(harness.reported).toEqual([])
  })

  // Each test begins after a calm hour.
  beforeEach(async () => {
    delete harness.sim.cluster.intercept
    for (const { vmid } of guests) setLoad(harness.sim.cluster, vmid, {})
    await advance(3700)
    await settle()
  })

  test('a calm cluster, node and guest get no verdict', async () => {
    const [cluster, node, guest] = [await ask('top'), await ask('top pve1'), await ask('top web')]

    expect(cluster).toMatchObject({ title: 'main: nothing stands out', state: 'info' })
    expect(fieldOf(cluster, 'Measured')).toContain('over the last 30 s')
    expect(node.title).toBe('Node pve1: nothing stands out')
    expect(rowsOf(node, 'Memory')).toEqual([expect.stringMatching(/^db /), expect.stringMatching(/^web /)])
    expect(guest.title).toBe('VM 100 (web): nothing stands out')
    expect(fieldOf(guest, 'Waiting time')).toContain(isPve9 ? 'cannot see inside a VM' : 'only from version 9')
  })

  test('a guest at its CPU limit is named, and CPU is ranked in cores', async () => {
    setLoad(harness.sim.cluster, db, { cpu: 0.25 })
    await plant(web, { cpu: 0.98 })
    const [cluster, guest] = [await ask('top'), await ask('top web')]

    expect(cluster.title).toBe('VM 100 (web) is at its CPU limit')
    expect(rowsOf(cluster, 'CPU').slice(0, 2)).toEqual(['db 6 cores', 'web 2 cores'])
    expect(guest.text).toBe('web uses 98 % of its CPU. To give it more: `/pve vm set 100 cores:4`')
  })

  test('a neighbour that takes all CPU of the node is named, with a button', async () => {
    await plant(db, { cpu: 1 })
    const [cluster, guest] = [await ask('top'), await ask('top web')]

    expect(cluster.title).toBe('Node pve1 is short of CPU')
    expect(guest.title).toBe(isPve9 ? 'VM 100 (web) waits for CPU' : 'VM 100 (web): its node pve1 is short of CPU')
    expect(guest.text).toContain('The busiest neighbour of web is db, with 23.9 cores.')
    expect(linesOf(guest)[0]).toBe('top 101')
    expect((await ask('top files')).title).toContain('nothing stands out')
  })

  test('a neighbour that keeps the disk busy is named, in Spanish too', async () => {
    await plant(db, { diskwrite: 400 * MIB })
    const [node, guest] = [await ask('top pve1', 'viewer', 'es'), await ask('top web', 'viewer', 'es')]

    expect(node.title).toBe('Nodo pve1 espera por el disco')
    expect(rowsOf(node, 'Disco')[0]).toBe('db 400 MiB/s')
    expect(guest.title).toBe(`VM 100 (web)${isPve9 ? '' : ': su nodo pve1'} espera por el disco`)
    expect(guest.text).toContain('El vecino más activo de web es db, con 400 MiB/s.')
  })

  test('a node without free memory is named, and a figure above the size of a VM is not held against it', async () => {
    await plant(db, { memory: 1.02 })
    const [cluster, guest] = [await ask('top'), await ask('top db')]

    expect(cluster.title).toBe(isPve9 ? 'Node pve1 waits for memory' : 'Node pve1 is short of memory')
    expect(cluster.text).toContain('db uses the most')
    expect(guest.text).not.toMatch(/db uses \d+ %/)
    expect(guest.fields).toContainEqual(expect.objectContaining({ value: expect.stringContaining('balloon') }))
  })

  test('the full memory of a VM may be its cache, and that of a container is a shortage', async () => {
    setLoad(harness.sim.cluster, 104, { memory: 0.97 })
    await plant(files, { memory: 0.97 })

    expect(await ask('top files')).toMatchObject({ state: 'info', text: expect.stringContaining('cache') })
    expect(await ask('top dns')).toMatchObject({ state: 'warning', title: 'CT 104 (dns) has little free memory' })
  })

  test('the network is ranked by what guests do now, not since their start', async () => {
    await plant(db, { netout: 110 * MIB })
    await advance(1800)
    setLoad(harness.sim.cluster, db, {})
    await plant(files, { netin: 60 * MIB })
    const card = await ask('top')

    expect(card.title).toBe('VM 102 (files) makes heavy use of the network')
    expect(rowsOf(card, 'Network')[0]).toBe('files 60 MiB/s')
  })

  test('a running backup is named, and afterwards found at the worst minute, with a chart', async () => {
    startBackup(db, 600)
    await settle()
    const [node, during] = [await ask('top pve1'), await ask('top web')]
    await advance(1200)
    await settle()
    await warmUpCharts()
    const after = await ask('top web')

    expect(node.text).toMatch(/No single guest uses much of it.\nRunning on pve1: Backup db \(101\) since/)
    expect(during.title).toContain('waits for the disk')
    expect(during.text).toMatch(/At the same time: Backup db \(101\) since/)
    expect(linesOf(during)[0]).toBe('task list node:pve1')
    expect(after.title).toContain('nothing stands out now, but it did at')
    expect(after.text).toMatch(/In the worst minute .* waiting for the disk.\nAt the same time: Backup db \(101\) from/)
    expect(after.image?.url).toMatch(/^data:image\/png/)
  })

  test('without an earlier reading the ranking of disks is unknown, and a guest has the rate of its history', async () => {
    await plant(files, { diskread: 20 * MIB })
    await harness.services.counters.save('main', { rows: [] })
    const [cluster, guest] = [await ask('top'), await ask('top files')]

    expect(rowsOf(cluster, 'Disk')).toEqual(['– unknown'])
    expect(cluster.title).toBe('main: nothing stands out, but not all is measured')
    expect(fieldOf(guest, 'Disk')).toBe('20 MiB/s')
  })

  test('a role that is limited to a pool learns nothing of other guests, their tasks or the node', async () => {
    startBackup(db, 600)
    await plant(db, { cpu: 1, diskwrite: 100 * MIB })
    const cards = [await ask('top', 'tenant'), await ask('top pve1', 'tenant'), await ask('top web', 'tenant')]

    for (const { image: _, ...card } of cards) {
      expect(JSON.stringify(card)).toContain('web')
      expect(JSON.stringify([card.title, card.text, card.fields, card.table, card.actions])).not.toMatch(
        /db|101|files|Backup|IO delay|short of/,
      )
    }
    expect((await ask('top db', 'tenant')).error?.code).toMatch(/^unknown-guest/)
    await advance(600)
  })

  test('figures that pvestatd no longer renews are unknown', async () => {
    await plant(web, { cpu: 1 })
    answerWith(harness.sim.cluster, /nodes\/pve1\/rrddata/, [{ time: 60, cpu: 0.1 }, { time: 120 }, { time: 180 }])
    const [cluster, guest] = [await ask('top'), await ask('top web')]

    expect(cluster.title).toBe('main: nothing stands out, but not all is measured')
    expect(cluster.text).toContain('Without statistics: 2 guests.')
    expect(JSON.stringify(cluster.table)).not.toContain('web')
    expect(guest).toMatchObject({ title: 'VM 100 (web): load unknown', text: expect.stringContaining('pvestatd') })
  })

  test.each([
    ['week', isPve9 ? '30 min' : '3 h'],
    ['month', isPve9 ? '30 min' : '12 h'],
    ['year', isPve9 ? '6 h' : '7 d'],
  ] as const)('a %s has the steps of this version, and fills its axis', async (period, step) => {
    const samples = await harness.proxmox.guestUsage({ vmid: web, node: 'pve1', kind: 'qemu' }, period)
    const { option } = layOutUsageChart({ kind: 'usage', period, samples, labels: en.guests.chart })
    const { min } = option.xAxis[0]!
    const [firstX, firstValue] = option.series[0]!.data[0]!
    expect(firstX! / min).toBeGreaterThan(0.98)
    expect(firstX).toBeGreaterThanOrEqual(min)
    expect([firstValue, formatDuration(samples[1]!.time - samples[0]!.time)]).toEqual([null, step])
  })

  test('the history of a guest that is stopped now leaves its gaps out of the averages', async () => {
    const rows = [{ cpu: 0.2, mem: MIB }, {}, {}, { cpu: 0.6, mem: 3 * MIB }]
    const history = rows.map((row, index) => ({ time: index * 1800, ...row }))
    answerWith(harness.sim.cluster, /qemu\/103\/rrddata/, history)
    const card = await ask('top old period:week')

    expect(card).toMatchObject({ title: 'VM 103 (old): load in the last week', text: expect.stringContaining('gap') })
    expect(fieldOf(card, 'CPU')).toBe('average 40 %, highest 60 %')
    expect(fieldOf(card, 'Measured')).toContain('average of 30 min')
    expect(linesOf(card)).toContain('top 103 period:year')

    delete harness.sim.cluster.intercept
    const empty = await ask('top old period:week')
    expect([empty.text, empty.image]).toEqual([expect.stringContaining('no data'), undefined])
  })

  test('a guest without a history is not called calm', async () => {
    answerWith(harness.sim.cluster, /qemu\/100\/rrddata/, [{ time: 60 }])
    const card = await ask('top web')

    expect(card.title).toBe('VM 100 (web): nothing stands out, but not all is measured')
    expect(card.text).toContain('how long it waits is unknown')
  })

  test('a migration to the node is named, although it is a task of the node that the guest has left', async () => {
    const { cluster } = harness.sim
    const spec = { type: 'qmigrate', id: String(files), user: 'root@pam' }
    startTask(cluster, cluster.nodes[0]!, spec, (task) => task.sleep(300))
    await settle()

    expect((await ask('top files')).text).toContain('At the same time: Migrate files (102) since')
    expect((await ask('top dns')).text).not.toContain('Migrate')
  })

  test('a stopped or frozen guest leads to why, and why of a healthy one leads here', async () => {
    const process = harness.sim.cluster.nodes[1]!.processes.get(files)!
    process.qmpstatus = 'io-error'
    const [stopped, frozen] = [await ask('top old'), await ask('top files')]
    process.qmpstatus = 'running'

    expect([stopped.title, linesOf(stopped)]).toEqual(['VM 103 (old) is not running', ['why 103']])
    expect([frozen.title, linesOf(frozen)]).toEqual(['VM 102 (files): frozen (I/O error)', ['why 102']])
    expect(linesOf(await ask('why web'))).toContain('top 100')
  })

  test.runIf(isPve9).each([
    ['why is web slow', 'VM 100 (web): nothing stands out'],
    ['web is super slow', 'VM 100 (web): nothing stands out'],
    ['db anda lentísima', 'VM 101 (db): nada llama la atención'],
    ['por qué está lento pve2', 'Nodo pve2: nada llama la atención'],
    ['por qué web está tan lenta', 'VM 100 (web): nada llama la atención'],
    ['everything is so slow', 'main: nothing stands out'],
    ['todo está lentísimo', 'main: nada llama la atención'],
    ['which vm is eating all the cpu', 'main: nothing stands out'],
    ['qué vm consume más memoria', 'main: nada llama la atención'],
    ['vm top', 'main: nothing stands out'],
  ])('"%s" is answered at the first try', async (line, title) => {
    expect((await ask(line)).title).toBe(title)
  })

  test('a thousand more guests cost no request and no row', async () => {
    const { cluster } = harness.sim
    const measure = async () => {
      let requestCount = 0
      cluster.intercept = (_, carryOut) => {
        requestCount += 1
        return carryOut()
      }
      const cards = [await ask('top'), await ask('top pve3'), await ask('top dns')]
      return { requestCount, rowCount: cards[0]!.table!.rows.length }
    }

    const few = await measure()
    const vmids = Array.from({ length: 1000 }, (_, index) => 1000 + index)
    for (const vmid of vmids) addGuest(cluster, { vmid, name: `g${vmid}`, node: 'pve3', state: 'running', keys: {} })
    await settle()

    expect(await measure()).toEqual(few)
  })

  test('a guest that has just started, and a node that is offline, are unknown and not idle', async () => {
    const { cluster } = harness.sim
    addGuest(cluster, { vmid: 105, name: 'new', node: 'pve1', state: 'running', keys: {} })
    expect((await ask('top new')).title).toBe('VM 105 (new): load unknown')

    cutPower(cluster, cluster.nodes[2]!)
    await advance(30)
    const [node, guest] = [await ask('top pve3'), await ask('top dns')]

    expect([node.title, node.table, linesOf(node)[0]]).toEqual(['Node pve3: load unknown', undefined, 'why pve3'])
    expect(guest).toMatchObject({ title: 'CT 104 (dns): load unknown', text: 'Node pve3 is offline.' })
  })
})

test('the bot has rates from the reading that the watcher keeps in Redis', async () => {
  const installation = await TestInstallation.start({ speed: 0 })
  onTestFinished(() => installation.close())
  const { cluster } = installation.sim
  addGuest(cluster, guests[0])
  setLoad(cluster, web, { diskwrite: 80 * MIB })
  await cluster.clock.advance(60)
  const chat = await installation.both(await installation.environment('top'))

  const counters = openCounterStore(installation.openKeyspace('top'))
  await until(() => counters.read('main'), 'the first reading')
  await cluster.clock.advance(30)

  const message = await chat.answerTo('operator', 'top')
  expect(rowsOf(message, 'Disk').find((row) => row.startsWith('web '))).toBe('web 80 MiB/s')
})
