import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { GiB } from '../../../src/core/values/args.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { fieldOf, warningsOf } from '../../commands/fixtures/ha-harness.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'

// A simulated node uses 1.6 GiB for itself and about 60 % of the memory of its guests. So pve1 has 19.6 GiB of 32 free,
// and pve2 and pve3 have 14.4 GiB of 16 each.
describe.each(['9.2', '8.4'] as const)('on Proxmox VE %s', (pve) => {
  let harness: CommandHarness
  const advance = (seconds: number) => harness.sim.cluster.clock.advance(seconds)
  const ask = (line: string, who = 'operator') => {
    harness.forgetLanguages()
    return harness.say(line, who, 'en')
  }

  beforeAll(async () => {
    harness = await CommandHarness.open({ pve })
    for (const node of harness.sim.cluster.nodes) node.hardware.memory = (node.name === 'pve1' ? 32 : 16) * GiB
    await harness.machine(100, 'web', { running: true, config: { scsi0: 'Storage:1', memory: 10_240 } })
    await harness.machine(101, 'db', { running: true, config: { scsi0: 'Storage:1', memory: 8192 } })
    await harness.machine(102, 'parked', { node: 'pve2', config: { scsi0: 'Storage:1', memory: 15_360 } })
    harness.sim.cluster.clock.setSpeed(0)
    await harness.proxmox.createHaResource({ sid: 'vm:100' })
    await advance(300)
    harness.grants.push({ role: 'operator', who: ['web:pat'], pools: ['web'] })
  })
  afterAll(() => harness.close())

  test('capacity says how full the cluster is, and leaves the template out', async () => {
    const card = await ask('capacity', 'viewer')
    expect(card.title).toMatch(/^main uses 2[45] % of its memory; there is enough even without pve1$/)
    expect(card.text).toContain('the memory for its 2 guests. HA would not restart 1 of them.')
    expect(card.table?.rows.map((row) => row[3])).toEqual(['18 GiB, 2 cores', '-', '-'])
    expect(fieldOf(card, 'Stopped guests')).toMatch(/^Not counted: 1 guest with 15 GiB\. .* free on: pve2\.$/)
    expect((await ask('capacidad', 'viewer')).title).toMatch(/de su memoria; alcanza aunque falle pve1$/)
  })

  test('a VM that fits gets the node and the storage that vm create chooses', async () => {
    const card = await ask('capacity memory:6G cores:2')
    expect(card).toMatchObject({ title: 'Yes: a VM with 6 GiB of memory and 2 cores fits on pve1', state: 'ok' })
    // 13.6 GiB are left on pve1, so each node takes two more.
    expect(card.text).toContain('room for 6 more')

    const plan = await ask('vm create new memory:6G cores:2 --explain')
    const storage = fieldOf(plan, 'Disk')?.split(',')[0]
    expect(fieldOf(card, 'Where')).toBe(`On ${fieldOf(plan, 'Node')}, with its disk on ${storage}`)
    expect(card.actions?.[0]?.line).toBe(`vm create memory:6G cores:2 disk:32G node:pve1 storage:${storage}`)

    const { reply } = await harness.click(card.key, card.actions![0]!.id)
    expect(reply?.form?.fields.map(({ name }) => name)).toContain('name')
    expect((await ask('capacity 6G', 'viewer')).actions?.map(({ line }) => line)).toEqual(['impact pve1'])
  })

  test('a VM can fit today and not with the largest node lost', async () => {
    expect((await ask('capacity memory:16G')).title).toBe(
      'Yes: a VM with 16 GiB of memory fits on pve1, but not if pve1 fails',
    )
    expect((await ask('capacidad memoria:16G')).title).toBe(
      'Sí: una VM con 16 GiB de memoria cabe en pve1, pero no si falla pve1',
    )
  })

  test('vm create warns of a VM that does not fit, and asks for no confirmation', async () => {
    expect((await ask('capacity memory:24G')).text).toMatch(/^Memory runs out: .* on pve1\.$/)

    const card = await ask('vm create big memory:24G')
    expect(warningsOf(card)).toEqual(['Node pve1 has less free memory than this guest may use.'])
    expect(card.state).toBe((await ask('vm create small memory:1G')).state)
    expect(card.state).not.toBe('waiting')
  })

  test.each([
    ['capacity disk:20G', 'Yes: a VM with 20 GiB of disk fits on pve1'],
    ['capacity cores:2', 'Yes: a VM with 2 cores fits on pve1'],
    ['capacity 6G', 'Yes: a VM with 6 GiB of memory fits on pve1'],
    ['capacity cores:500', 'No: a VM with 2 GiB of memory, 500 cores and 32 GiB of disk does not fit'],
  ])('the title of "%s" names the size that decides', async (line, title) => {
    expect((await ask(line)).title).toBe(title)
  })

  test('top shows the same figures for a node', async () => {
    const [, memory, cpu] = (await ask('capacity')).table!.rows[0]!
    const top = await ask('top pve1')
    expect([fieldOf(top, 'Memory'), fieldOf(top, 'CPU')]).toEqual([memory, cpu])
  })

  test.each([
    ['do we have room for another 16GB vm?', /^Yes: a VM with 16 GiB of memory fits/],
    ['is there room for a 32gb vm', /^No: a VM with 32 GiB of memory/],
    ['can we fit 3 more vms with 8gb each', /^Yes: there is room for 3 VMs with 8 GiB of memory each/],
    ['can we fit 5 more vms with 8gb each', /^No: there is room for 4 of 5 VMs/],
    ['how full is the cluster', /^main uses/],
    ['alcanza la memoria para otra vm de 32gb?', /^No: no cabe una VM con 32 GiB de memoria/],
    ['caben 3 vms más de 8gb?', /^Sí: caben 3 VM con 8 GiB/],
  ])('"%s" is answered', async (line, title) => {
    expect((await ask(line)).title).toMatch(title)
  })

  test.each([
    ['capacity memory:16384G', 'too-much-memory'],
    ['capacity memory:8', 'too-little-memory'],
    ['capacity memory:-4G', 'bad-argument'],
    ['capacity count:0', 'bad-argument'],
    ['capacity disk:nowhere:8G', 'no-storage'],
  ])('%s is refused', async (line, code) => {
    expect((await ask(line)).error?.code).toBe(code)
  })

  test('a role that is limited to pools learns whether a VM fits, and nothing of other guests', async () => {
    expect((await ask('capacity', 'pat')).error?.code).toBe('needs-size')

    const card = await ask('capacity memory:16G', 'pat')
    expect(card.title).toBe('Yes: a VM with 16 GiB of memory fits on pve1')
    expect(card.text).toBeUndefined()
    expect(card.fields?.map(({ name }) => name)).toEqual(['Size', 'Where'])
    expect(card.actions?.[0]?.line).toMatch(/ pool:web$/)
  })

  test('no guest is asked for its configuration', async () => {
    const guestConfig = vi.spyOn(harness.reader, 'guestConfig')
    await harness.say('capacity memory:4G')
    expect(guestConfig).not.toHaveBeenCalled()
  })

  test('capacity and impact agree on the node that HA would overfill', async () => {
    harness.sim.cluster.nodes[1]!.hardware.memory = 8 * GiB
    await advance(20)

    // 10 GiB arrive on a node with 6.4 GiB free.
    expect((await ask('capacity')).text).toMatch(/HA puts 3\.6\d? GiB more on pve2 than it has free/)
    expect(fieldOf(await ask('impact pve1'), 'Memory on pve2')).toMatch(/11\.[67] GiB/)
  })

  test('with a node offline, the next loss costs quorum', async () => {
    cutPower(harness.sim.cluster, harness.sim.cluster.nodes[2]!)
    await advance(30)

    const card = await ask('capacity')
    expect(card.text).toContain('the cluster has no quorum')
    expect(card.text).toContain('Offline, so not counted with its guests: pve3.')
    expect(fieldOf(card, 'Memory')).toMatch(/ \/ 40 GiB$/)
  })
})
