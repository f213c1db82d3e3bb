/** A drain disables failback for its duration. That must never be mixed up with what the owner has set. */
import { describe, expect, onTestFinished, test } from 'vitest'
import { visibleText } from '../../card-text.ts'
import { done, fieldOf, openHaHarness } from '../../commands/fixtures/ha-harness.ts'
import type { CommandHarness } from '../../commands/fixtures/harness.ts'
import { inWholeRun } from '../../sample.ts'
import { openUpgradingCluster } from './upgrading-cluster.ts'

/** web runs on pve1, in the group shop. */
async function openWithGroup(pve: '8.4' | '9.2', nodes = 'pve1:3,pve2:2,pve3:1'): Promise<CommandHarness> {
  const harness = await openHaHarness({ pve })
  onTestFinished(() => harness.close())
  await done(harness, `ha group create shop nodes:${nodes} guests:web`)
  return harness
}

async function nodeOfWeb({ sim }: CommandHarness): Promise<string | undefined> {
  await sim.cluster.clock.advance(90)
  return sim.cluster.nodes[0]!.config.guests.get(100)?.node
}

/** The setting that applies to web, from its group or its resource. */
async function readFailback({ proxmox }: CommandHarness): Promise<{ isOn: boolean; comment: string | undefined }> {
  const [group] = (await proxmox.haAffinities()).groups ?? []
  if (group) return { isOn: !group.nofailback, comment: group.comment }

  const { failback, comment } = (await proxmox.haResources()).find(({ sid }) => sid === 'vm:100')!
  return { isOn: failback, comment }
}

describe.each(['8.4', ...inWholeRun('9.2')] as const)('on Proxmox VE %s', (pve) => {
  test('ha groups and ha status name the drain that has disabled failback', async () => {
    const harness = await openWithGroup(pve)
    await done(harness, 'node drain pve1')

    const groups = await harness.say('ha groups')
    expect(groups.table?.rows[0]?.[3]).toMatch(/^no \(drain of pve\d\)$/)
    expect(visibleText(groups)).toContain('no (drain of pve1)')
    for (const card of [groups, await harness.say('ha status')]) {
      expect(fieldOf(card, 'Drain of pve1')).toMatch(/for (shop|web)\. .*node undrain pve1/)
    }

    await done(harness, 'node undrain pve1')
    expect(visibleText(await harness.say('ha groups'))).not.toMatch(/drain/i)
  })

  test('enabling failback by hand names the drain, and a second drain disables it again', async () => {
    const harness = await openWithGroup(pve)
    await done(harness, 'node drain pve1')

    const card = await done(harness, 'ha group set shop nofailback:false')
    expect(fieldOf(card, 'Drain of pve1')).toContain('HA can migrate guests there')
    expect(await nodeOfWeb(harness)).toBe('pve1')

    expect((await done(harness, 'node drain pve1')).outcome?.values).toMatchObject({ moved: 1 })
    expect(await nodeOfWeb(harness)).toBe('pve2')
  })

  test('a second drain disables a failback that was enabled in Proxmox, and marks it once', async () => {
    const harness = await openWithGroup(pve)
    await done(harness, 'node drain pve1')
    if (pve === '8.4') await harness.proxmox.updateHaGroup('shop', { nofailback: false })
    else await harness.proxmox.updateHaResource('vm:100', { failback: true })
    expect(await nodeOfWeb(harness)).toBe('pve1')
    expect(fieldOf(await harness.say('ha groups'), 'Drain of pve1')).toBeUndefined()

    await done(harness, 'node drain pve1')
    expect(await nodeOfWeb(harness)).toBe('pve2')
    expect(await readFailback(harness)).toEqual({
      isOn: false,
      comment: '[quorum: failback off while pve1 is drained]',
    })
  })

  test("the owner's nofailback, set before a drain, survives its end", async () => {
    const harness = await openWithGroup(pve)
    await done(harness, 'ha group set shop nofailback:true')
    expect(fieldOf(await done(harness, 'node drain pve1'), 'Failback disabled')).toBeUndefined()

    await done(harness, 'node undrain pve1')
    expect(await readFailback(harness)).toEqual({ isOn: false, comment: undefined })
  })

  test('the failback that the drain of a removed node has left off is shown with a line that enables it', async () => {
    const harness = await openWithGroup(pve)
    const comment = '[quorum: failback off while pve9 is drained]'
    if (pve === '8.4') await harness.proxmox.updateHaGroup('shop', { nofailback: true, comment })
    else await harness.proxmox.updateHaResource('vm:100', { failback: false, comment })

    const advice = fieldOf(await harness.say('ha groups'), 'Drain of a removed node')!
    expect(visibleText(await done(harness, advice.split('To enable it: ')[1]!))).not.toContain('pve9')
    expect(await readFailback(harness)).toEqual({ isOn: true, comment: undefined })
  })

  test.each([
    ['pve1:3,pve2:2,pve3:1', 'pve1', 'pve2'],
    ['pve1:3,pve2:2,pve3:1', 'pve2', 'pve1'],
    ['pve1:2,pve2:2,pve3:1', 'pve2', 'pve1'],
  ])('with %s and two drains, ending that of %s sends no guest to %s', async (nodes, first, second) => {
    const harness = await openWithGroup(pve, nodes)
    await done(harness, 'node drain pve1')
    await done(harness, 'node drain pve2')
    expect(await nodeOfWeb(harness)).toBe('pve3')

    expect((await done(harness, `node undrain ${first}`)).outcome?.warnings).toEqual([])
    expect(await nodeOfWeb(harness)).toBe(first)

    await done(harness, `node undrain ${second}`)
    expect(await readFailback(harness)).toEqual({ isOn: true, comment: undefined })
    expect(await nodeOfWeb(harness)).toBe('pve1')
  })
})

test.each([
  ['9.2', 'ha set web failback:'],
  ['8.4', 'ha prefer shop pve1:3 pve2:2 pve3:1 failback:'],
] as const)('on %s, "%s" during a drain is the choice of the owner', async (pve, line) => {
  const harness = await openWithGroup(pve)
  await done(harness, 'node drain pve1')
  expect(fieldOf(await done(harness, `${line}true`), 'Drain of pve1')).toContain('HA can migrate guests there')
  expect(await readFailback(harness)).toEqual({ isOn: true, comment: undefined })
  expect(await nodeOfWeb(harness)).toBe('pve1')

  await done(harness, 'node drain pve1')
  expect(fieldOf(await done(harness, `${line}false`), 'Drain of pve1')).toContain('stays off')
  await done(harness, 'node undrain pve1')
  expect(await readFailback(harness)).toEqual({ isOn: false, comment: undefined })
})

test.each([
  ['shop', 'shop'],
  ['none', undefined],
])('comment:%s during a drain does not keep failback off after it', async (typed, comment) => {
  const harness = await openWithGroup('9.2')
  await done(harness, 'ha set web comment:old')
  await done(harness, 'node drain pve1')
  await done(harness, `ha set web comment:${typed}`)

  await done(harness, 'node undrain pve1')
  expect(await readFailback(harness)).toEqual({ isOn: true, comment })
})

test.each(['ha set web group:calm', 'ha add db guests:web group:calm'])(
  'after %s during a drain, the guest keeps the nofailback of that group',
  async (line) => {
    const harness = await openWithGroup('9.2')
    await done(harness, 'ha group create calm nodes:pve1 nofailback:true')
    await done(harness, 'node drain pve1')
    await done(harness, line)

    await done(harness, 'node undrain pve1')
    expect(await readFailback(harness)).toEqual({ isOn: false, comment: undefined })
  },
)

test("the owner's nofailback survives a drain whose group Proxmox has turned into a rule", async () => {
  const { harness, ha, finishUpgrade } = await openUpgradingCluster('pve1')
  await done(harness, 'node drain pve1')
  await finishUpgrade()
  expect(fieldOf(await harness.say('ha groups'), 'Drain of pve1')).toContain('for web.')

  await done(harness, 'ha group set prod nofailback:true')
  await done(harness, 'node undrain pve1')
  expect(await readFailback(harness)).toEqual({ isOn: false, comment: undefined })
  expect(JSON.stringify([...ha.rules])).not.toContain('quorum')
})

test('a choice for one guest of such a rule leaves the others to the drain', async () => {
  const { harness, ha, finishUpgrade } = await openUpgradingCluster('pve1')
  await done(harness, 'ha set db group:prod')
  await done(harness, 'node drain pve1')
  await finishUpgrade()

  await done(harness, 'ha set web failback:false')
  expect(fieldOf(await harness.say('ha groups'), 'Drain of pve1')).toContain('for db.')
  await done(harness, 'node undrain pve1')
  expect((await harness.proxmox.haResources()).map(({ failback }) => failback)).toEqual([false, true])
  expect(JSON.stringify([...ha.rules, ...ha.resources])).not.toContain('quorum')
})
