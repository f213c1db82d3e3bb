import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { inWholeRun } from '../sample.ts'
import { done, fieldOf, openHaHarness } from './fixtures/ha-harness.ts'
import type { CommandHarness } from './fixtures/harness.ts'

/** The same lines on clusters that have groups instead of rules. */
describe.each([...inWholeRun('8.4'), '7.2'] as const)('Proxmox VE %s', (pve) => {
  let harness: CommandHarness

  beforeAll(async () => {
    harness = await openHaHarness({ pve })
  })
  afterAll(() => harness.close())

  const ha = () => harness.sim.cluster.nodes[0]!.config.ha
  const refused = async (line: string, who = 'operator') => (await harness.say(line, who)).error

  test('the three lines make a group of all nodes and a machine in it', async () => {
    const group = await done(harness, 'ha prefer grupoHA pve1:3 pve2:2 pve3:1')
    expect(group.outcome?.values).toMatchObject({ now: 'written' })
    expect(ha().groups.get('grupoHA')).toMatchObject({ nodes: 'pve1:3,pve2:2,pve3:1' })
    const added = await done(harness, 'ha add 100 prefer:grupoHA restart:1 relocate:1')
    expect(added.outcome?.values).toMatchObject({ now: 'started' })
    expect(ha().resources.get('vm:100')?.keys).toMatchObject({ group: 'grupoHA', state: 'started' })
    const card = await harness.say('ha status')
    expect(card.table?.rows).toEqual([['web (vm:100)', 'running', 'pve1', 'started', 'grupoHA']])
    expect(fieldOf(card, 'Fencing')).toContain('armed while HA manages guests')
    expect((await harness.say('why web')).text).toContain('grupoHA prefers that node')
  })

  test('failback is changed for the group, with the line that `ha set` suggests', async () => {
    const line = 'ha group set grupoHA failback'
    expect((await refused('ha set web failback:false'))?.commands).toEqual([`${line}:false`])
    expect(fieldOf(await done(harness, `${line}:false`), 'Failback')).toBe('yes → no')
    expect(await harness.proxmox.haGroups()).toMatchObject([{ nofailback: true }])
    await done(harness, `${line}:true`)
    expect(await harness.proxmox.haGroups()).toMatchObject([{ nofailback: false }])
  })

  test('changed, moved, left and taken away by the same words', async () => {
    const changed = await done(harness, 'ha prefer grupoHA pve1:2 pve2:2 strict:true')
    expect(fieldOf(changed, 'Restricted')).toBe('no → yes')
    expect(ha().groups.get('grupoHA')).toMatchObject({ nodes: 'pve1:2,pve2:2', restricted: 1 })
    expect((await refused('ha migrate web pve3'))?.code).toBe('ha-group-restricted')
    const moved = await done(harness, 'ha migrate web pve2')
    expect(moved.outcome?.values).toMatchObject({ target: 'pve2' })
    await done(harness, 'ha set web prefer:none')
    expect(ha().resources.get('vm:100')?.keys.group).toBeUndefined()
    await done(harness, 'ha unrule grupoHA')
    expect(ha().groups.size).toBe(0)
    expect((await done(harness, 'ha remove web')).outcome?.values).toMatchObject({ now: 'gone' })
  })

  test('what came later is refused with the nearest thing', async () => {
    expect(await refused('ha together web db')).toMatchObject({
      code: 'ha-since-nine',
      says: expect.stringContaining(pve),
    })
    expect((await refused('ha disarm', 'admin'))?.code).toBe('cannot-disarm')
    expect((await refused('ha arm', 'admin'))?.code).toBe('cannot-disarm')
  })
})
