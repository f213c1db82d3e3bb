import { expect, test } from 'vitest'
import { bootLimitMs } from '../../../src/core/evidence/node-boot.ts'
import { visibleText } from '../../card-text.ts'
import { drawBootGaps } from '../../fixtures/boot-gaps.ts'
import { inWholeRun, isWholeRun } from '../../sample.ts'
import { cutAndAcknowledge, expectPowerCutToPageOnce, listAlerts, openSite } from './booting-site.ts'

const seeds = Array.from({ length: isWholeRun ? 12 : 1 }, (_, index) => index + 3)

test.each([0, 2, ...seeds])(
  'a power cut pages once, and the guests end as they began (seed %i)',
  expectPowerCutToPageOnce,
)

test.each(seeds.slice(0, 5))('a power cut of all nodes pages once (seed %i)', async (seed) => {
  const lab = await openSite('pve3')
  for (const [index, node] of lab.sim.nodes.entries()) node.bootGaps = drawBootGaps(3 * seed + index)
  await cutAndAcknowledge(lab, 'pve1', 'pve2', 'pve3')
  lab.afterPoll = () => {
    expect(lab.incidents.filter(({ state }) => state === 'open').map(({ subject }) => subject)).toEqual([])
    expect(visibleText(lab.card())).not.toMatch(/[Nn]othing starts|Start lin/)
  }

  lab.apply('powerOn', 'pve1', 'pve2', 'pve3')
  await lab.pass(1200)
  for (const incident of lab.incidents) expect(incident).toMatchObject({ state: 'resolved', alerts: 1 })
})

test('a node that stays off after an acknowledged power cut of all nodes pages', async () => {
  const lab = await openSite('pve3')
  await cutAndAcknowledge(lab, 'pve1', 'pve2', 'pve3')

  lab.apply('powerOn', 'pve1', 'pve2')
  await lab.pass(1020)
  expect(listAlerts(lab)).toContain('node pve3: open, 2')
})

test('a start of the guests that hangs is reported', async () => {
  const lab = await openSite('pve3')
  lab.configOf(101).keys.startup = 'order=1,up=86400'
  await cutAndAcknowledge(lab, 'pve3')

  lab.apply('powerOn', 'pve3')
  await lab.pass(1020)
  expect(listAlerts(lab)).toEqual(['node pve3: open, 2'])
  expect(lab.card().actions?.map(({ label }) => label)).toContain('Start lin2')
})

test('a node that loses only its network soon after a boot is not expected to boot again', async () => {
  const lab = await openSite('pve3')
  await cutAndAcknowledge(lab, 'pve2')
  lab.apply('powerOn', 'pve2')
  await lab.pass(200)

  lab.apply('cutNetwork', 'pve2')
  await lab.pass(30)
  lab.apply('healNetwork', 'pve2')
  await lab.pass(40)
  expect(listAlerts(lab)).toEqual(['node pve2: resolved, 1', 'node pve2: resolved, 1'])
})

test('a boot that loses power while it starts the guests does not count as the end of the next', async () => {
  const lab = await openSite('pve3')
  lab.configOf(101).keys.startup = 'order=1,up=60'
  await cutAndAcknowledge(lab, 'pve3')
  lab.afterPoll = () => expect(visibleText(lab.card())).not.toMatch(/[Nn]othing starts|Start lin/)
  lab.apply('powerOn', 'pve3')
  await lab.pass(70)

  lab.apply('cutPower', 'pve3')
  await lab.pass(30)
  lab.sim.bootGaps = { startall: 180 }
  lab.apply('powerOn', 'pve3')
  await lab.pass(480)
  expect(listAlerts(lab)).toEqual(['node pve3: resolved, 1'])
})

test.each([...inWholeRun('api'), ...inWholeRun('ha'), 'startall'])(
  'a boot that never reaches its stage %s pages again',
  async (stage) => {
    const lab = await openSite('pve3', 15)
    lab.sim.bootGaps = { [stage]: Number.POSITIVE_INFINITY }
    await cutAndAcknowledge(lab, 'pve3')
    lab.apply('powerOn', 'pve3')

    await lab.pass(bootLimitMs / 1000)
    expect(listAlerts(lab)).toEqual(['node pve3: acknowledged, 1'])
    expect(visibleText(lab.card())).toContain('pve3 is still booting.')

    await lab.pass(120)
    expect(listAlerts(lab)).toEqual(['node pve3: open, 2'])
    expect(visibleText(lab.card())).toContain('pve3 has not finished booting')

    lab.sim.bootGaps = {}
    await lab.pass(300)
    expect(listAlerts(lab)).toEqual(['node pve3: resolved, 2'])
  },
)

test('a VM that fails back to a node whose API is not up yet is not called down', async () => {
  const lab = await openSite('pve3')
  await cutAndAcknowledge(lab, 'pve3')
  await lab.pass(300)

  const states = new Set<string | undefined>()
  lab.afterPoll = () => void states.add(lab.incidents[0]!.affected.find(({ guest }) => guest === 'vm:100')?.state)
  lab.sim.bootGaps = { api: 180 }
  lab.apply('powerOn', 'pve3')
  await lab.pass(400)

  expect(lab.runningOn(100)?.name).toBe('pve3')
  expect([...states]).toEqual(['running'])
})
