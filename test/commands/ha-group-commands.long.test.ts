import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { visibleText } from '../card-text.ts'
import { inWholeRun } from '../sample.ts'
import { done, openHaHarness, warningsOf } from './fixtures/ha-harness.ts'
import { CommandHarness } from './fixtures/harness.ts'

describe.each([...inWholeRun('7.2'), '8.4', '9.2'] as const)('HA groups on Proxmox VE %s', (pve) => {
  let harness: CommandHarness
  beforeAll(async () => {
    harness = await openHaHarness({ pve })
  })
  afterAll(() => harness.close())

  const listed = async () => (await harness.say('ha groups', 'viewer')).table?.rows ?? []
  async function nodeAfterHaActed(vmid: number) {
    await harness.sim.cluster.clock.advance(90)
    return harness.sim.cluster.nodes.find(({ processes }) => processes.has(vmid))?.name
  }

  test('a group is created and changed before it has guests', async () => {
    await done(harness, 'ha group create shop nodes:PVE2:2,pve1:1 nofailback:true')
    await done(harness, 'ha group set shop restricted:true')
    expect(await listed()).toEqual([['shop', 'pve2:2 pve1:1', 'yes', 'no', 'none']])
  })

  test('guests that join later get its settings', async () => {
    await done(harness, 'ha add web group:shop')
    await done(harness, 'ha add db')
    await done(harness, 'ha set db group:shop')
    expect(await listed()).toEqual([['shop', 'pve2:2 pve1:1', 'yes', 'no', 'web (vm:100), db (vm:101)']])
    expect([await nodeAfterHaActed(100), await nodeAfterHaActed(101)]).toEqual(['pve1', 'pve1'])
    expect((await harness.say('ha migrate web pve3')).error?.code).toBe(
      pve === '9.2' ? 'ha-not-allowed' : 'ha-group-restricted',
    )
  })

  test('a guest that changes its group follows the new one', async () => {
    await done(harness, 'ha group create data pve3 guests:db')
    expect(await nodeAfterHaActed(101)).toBe('pve3')
  })

  test('with failback enabled HA migrates to the preferred node', async () => {
    await done(harness, 'ha group set shop nofailback:false')
    expect(await nodeAfterHaActed(100)).toBe('pve2')
  })

  test.each([
    ['ha group create shop pve1', 'ha-group-exists'],
    ['ha group create none pve1', 'ha-group-reserved'],
    ['ha group create other pve1,PVE1', 'ha-bad-group-nodes'],
    ['ha group create other pve9', 'unknown-node'],
    ['ha group set shop guests:9000', 'ha-template'],
    ['ha group set shop', 'ha-nothing-to-change'],
    ['ha group set SHOP', 'ha-nothing-to-change'],
    ['ha add mail group:other', 'ha-no-group'],
  ])('%s is refused', async (line, code) => {
    expect((await harness.say(line)).error?.code).toBe(code)
  })

  test('a group outlives its last guest, and is then deleted without a question', async () => {
    await done(harness, 'ha remove db')
    expect((await listed())[0]).toEqual(['data', 'pve3', 'no', 'yes', 'none'])
    await done(harness, 'ha add db group:data')
    await done(harness, 'ha set db group:none')
    expect(visibleText(await done(harness, 'ha group delete data'))).not.toMatch(/confirmed/i)
    expect((await listed()).map(([name]) => name)).toEqual(['shop'])
  })

  test('deleting a group in use asks, and leaves its guests in HA', async () => {
    for (const line of ['ha group delete shop', 'ha unrule shop']) {
      const card = await harness.say(line)
      expect(card.state).toBe('waiting')
      expect(warningsOf(card).join()).toContain('in use by web (vm:100)')
    }
    expect(visibleText(await done(harness, 'ha group delete shop'))).toMatch(/confirmed/i)
    expect(await listed()).toEqual([])
    expect(await harness.proxmox.haResources()).toHaveLength(2)
  })
})

test('a group that the upgrade to 9 has renamed keeps its name and its nofailback', async () => {
  const harness = await CommandHarness.open({ scenario: 'odd' })
  onTestFinished(() => harness.close())
  const card = visibleText(await harness.say('ha add replicated-no-ha group:licensed --explain'))
  expect(card).toContain('--failback 0')
  expect(card).toContain('ha-group-licensed --resources vm:301,vm:360')
})
