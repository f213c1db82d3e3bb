import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { timeCells } from '../../src/core/cards/marks.ts'
import { interpolateUnchecked } from '../../src/core/language.ts'
import type { Message } from '../../src/core/message.ts'
import { timestampsAsText } from '../../src/core/time.ts'
import { cutPower } from '../../src/simulator/endpoints/nodes/node-power.ts'
import { CommandHarness } from './fixtures/harness.ts'

let harness: CommandHarness
const say = (line: string, language = 'en') => harness.say(line, 'viewer', language)
const fieldNamed = ({ fields }: Message, wanted: string) => fields?.find(({ name }) => name === wanted)

beforeAll(async () => {
  harness = await CommandHarness.open()
  await harness.machine(100, 'web1', { running: true, config: { ostype: 'l26' } })
  await harness.machine(101, 'db1', { node: 'pve2', running: true })
  await harness.machine(102, 'spare')
  harness.sim.cluster.clock.setSpeed(0)
  await harness.sim.cluster.clock.advance(20)
})

afterAll(() => harness.close())

describe('while all is well', () => {
  test('a guest is muted until a time, listed, muted again for less, and unmuted by its name', async () => {
    const muted = await harness.say('oncall maintenance guest:web1 until:"in 3d" why:flaky')
    expect(muted.title).toBe('VM 100 (web1) is muted (maintenance window w-1)')
    expect(muted.actions).toMatchObject([{ line: 'oncall maintenance end:w-1' }])
    const [window] = await harness.oncall.windows()
    expect(window!.until - window!.from).toBe(3 * 86_400_000)
    expect(fieldNamed(await say('vm show web1'), 'Alerts')?.value).toMatch(/^muted until /)
    expect(fieldNamed(await say('why db1'), 'Alerts')).toBeUndefined()
    expect(fieldNamed(await say('oncall who'), 'Maintenance windows')?.value).toMatch(/^w-1: VM 100 \(web1\) until/)

    await harness.say('oncall maintenance 100 for:1h')
    const { table } = await harness.say('oncall maintenance')
    expect(table?.rows).toEqual([['w-2', 'VM 100 (web1)', '', expect.any(String), '']])

    expect((await harness.say('oncall maintenance end:db1')).error?.code).toBe('unknown-window')
    expect((await harness.say('oncall maintenance web1 until:"in 40d"')).error?.code).toBe('bad-window-end')
    expect((await harness.say('oncall maintenance end:web1')).title).toBe('VM 100 (web1) is no longer muted')
    expect(fieldNamed(await say('why web1'), 'Alerts')).toBeUndefined()
  })

  test.each([
    ['status', 'en', 'Cluster main is healthy: 3 nodes, 2 guests running'],
    ['vm list', 'en', '4 VMs in main: 2 running, 1 stopped, 1 template'],
    ['vm list', 'es', '4 VM en main: 2 en ejecución, 1 detenida, 1 plantilla'],
    ['vm list template:yes', 'en', '1 template in main'],
    ['vm list template:no', 'en', '3 VMs in main: 2 running, 1 stopped'],
    ['vm list ha:no', 'es', '3 VM sin HA en main: 2 en ejecución, 1 detenida'],
    ['vm list ha:no node:pve2', 'en', '1 VM without HA in main: 1 running'],
    ['vm list ha:yes', 'en', '0 VMs with HA in main'],
    ['vm list node:pve2', 'en', '1 VM in main: 1 running'],
    ['vm show web1', 'en', 'VM 100 (web1): running on pve1'],
    ['node status pve1', 'en', 'Node pve1: online, 1 of 2 guests running'],
    ['ha status', 'en', 'HA of main: not in use'],
    ['backup list', 'en', '0 of 3 guests in main with a backup'],
    ['backup list web1', 'en', 'No backup of VM 100 (web1) was found'],
    ['impact pve2', 'en', 'If node pve2 loses power, db1 would stay down'],
    ['task list', 'en', '5 recent tasks in main: none failed'],
  ])('the title of "%s" (%s) is its verdict', async (line, language, title) => {
    expect((await say(line, language)).title).toBe(title)
  })

  test('a list of guests begins with name and state', async () => {
    const { table } = await say('vm list')
    expect(table!.rows[0]!.slice(2, 6)).toEqual(['pve1', '100', '1', expect.stringMatching(/ MiB \/ 64 MiB$/)])
    expect(table!.rows.map(([name, state], row) => [name, state, table!.marks![row]![1]!.tone])).toEqual([
      ['web1', 'running', 'good'],
      ['db1', 'running', 'good'],
      ['spare', 'stopped', 'off'],
      ['debian-12-template', 'template', 'off'],
    ])
  })

  test('a running VM shows its present load, and its hardware as details in plain words', async () => {
    const card = await say('vm show web1')
    const { memory, maxMemory } = (await harness.proxmox.resources()).guests[0]!
    expect(fieldNamed(card, 'Memory usage')?.percent).toBe(Math.round((memory! / maxMemory) * 100))
    expect(fieldNamed(card, 'CPU usage')?.value).toMatch(/^\d+ % of 1 core$/)
    expect(fieldNamed(card, 'CPU')).toBeUndefined()
    expect(fieldNamed(card, 'OS type')).toEqual({ name: 'OS type', value: 'Linux', weight: 'detail' })
  })

  test('a stopped VM shows its sizes, and no load', async () => {
    const card = await say('vm show spare')
    expect(fieldNamed(card, 'CPU')).toMatchObject({ value: '1 core', weight: 'detail' })
    expect(fieldNamed(card, 'Memory usage')).toBeUndefined()
  })

  test('a task is shown by what it does and to which guest', async () => {
    const { table } = await say('task list db1')
    expect(table!.rows[0]!.slice(0, 2)).toEqual(['Start db1 (101)', 'OK'])
    expect(table!.marks![0]!.slice(0, 2)).toEqual([{}, { tone: 'good' }])
  })
})

describe('six minutes after a node has failed', () => {
  beforeAll(async () => {
    cutPower(harness.sim.cluster, harness.sim.cluster.nodes[1]!)
    await harness.sim.cluster.clock.advance(360)
  })

  test.each([
    ['status', 'Cluster main: pve2 offline, state of 1 guest unknown'],
    ['vm list', '4 VMs in main: 1 running, 1 stopped, 1 unknown, 1 template'],
    ['task list', '3 recent tasks in main: those of 1 node unknown'],
  ])('the title of "%s" says what is unknown', async (line, title) => {
    expect((await say(line)).title).toBe(title)
  })

  test('the node is red and has no bars', async () => {
    const { table } = await say('node list')
    expect(table!.rows[1]!.slice(1, 5)).toEqual(['offline', '1', 'unknown', 'unknown'])
    expect(table!.marks![1]!.slice(1, 5)).toEqual([{ tone: 'bad' }, {}, {}, {}])
  })

  test('"Power on" is offered only where Quorum can do it', async () => {
    const lines = async () => (await say('node status pve2')).actions!.map(({ line }) => line)
    expect(await lines()).toEqual(['node wake pve2', 'node recover pve2'])
    harness.powerDevices.manualPowerNodes = ['pve2']
    expect(await lines()).toEqual(['node recover pve2'])
  })

  test('a guest that no watcher has seen is called by its VMID', async () => {
    expect((await say('vm list node:pve2')).table!.rows[0]![0]).toBe('VM 101')
  })
})

test.each([
  ['{count} warnings, {total} checks', '1 warning, 2 checks'],
  ['{count} more HA groups were not tested', '1 more HA group was not tested'],
  ['{count} pasos no son posibles', '1 paso no es posible'],
  ['{count} of {total} nodes', '1 of 2 nodes'],
  ['{count} {name}', '1 warnings'],
])('"%s" agrees with its numbers, and leaves names alone', (template, text) => {
  expect(interpolateUnchecked(template, { count: 1, total: 2, name: 'warnings' })).toBe(text)
})

test('rows show their date only when the day changes in the zone of the reader', () => {
  const times = [4, 6, 7].map((hour) => Date.UTC(2025, 0, 2, hour))
  const cells = timeCells(times, { language: 'en', tz: 'America/Guayaquil' })
  expect(cells.map(({ text, short }) => timestampsAsText(short ?? text))).toEqual([
    '1 Jan, 23:00 GMT-5',
    '2 Jan, 01:00 GMT-5',
    '02:00 GMT-5',
  ])
})
