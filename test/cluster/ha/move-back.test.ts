/**
 * Moves of HA guests that could crash a VM or break a rule, including those that HA then makes by itself.
 * `move-back.long.test.ts` has the advice about failback, and the further commands.
 */
import { describe, expect, test, vi } from 'vitest'
import { visibleText } from '../../card-text.ts'
import { fieldOf, warningsOf } from '../../commands/fixtures/ha-harness.ts'
import { makeResolvedIncident } from '../../features/incidents/failback-incident.ts'
import { openSite, type SiteSetup, versions } from './groups/group-site.ts'

const pair: SiteSetup = { managed: ['web', 'db'], together: ['web', 'db'] }

/** Gives a VM the CPU type `host`, and one node a CPU feature that the others lack. */
async function openWithHostCpu(guest: 'web' | 'db', newerNode: string, setup: SiteSetup) {
  const site = await openSite('9.2', setup)
  site.guest(guest).keys.cpu = 'host'
  site.cluster.nodes.find(({ name }) => name === newerNode)!.hardware.cpuFlags += ' amx_tile'
  return site
}

describe('a VM with the CPU type host', () => {
  test('that would move along to an older CPU stops the migration, but not the relocation', async () => {
    const site = await openWithHostCpu('db', 'pve1', pair)
    for (const line of ['ha migrate web pve2', 'vm migrate web pve2']) {
      expect((await site.say(line)).error?.says).toMatch(/^db cannot move to pve2: .*pve2 lacks features/)
    }
    expect((await site.say('ha relocate web pve2')).state).toBe('waiting')
  })

  test('that would fail back to an older CPU makes `ha migrate` ask first', async () => {
    const site = await openWithHostCpu('db', 'pve2', { ...pair, groups: { home: { nodes: 'pve1', guests: ['web'] } } })

    const card = await site.say('ha migrate web pve2')
    expect(card.state).toBe('waiting')
    expect(visibleText(card)).toMatch(/When HA then migrates db to pve1, that can fail or crash it: its CPU type/)
  })

  test('that stays on the newer CPU migrates at once', async () => {
    const site = await openWithHostCpu('web', 'pve2', {
      groups: { home: { nodes: 'pve1', guests: ['web'], nofailback: true } },
    })
    await site.say('ha migrate web pve2')
    expect(site.harness.enqueued).toHaveLength(1)
  })

  test('keeps itself and its companion from `ha failback` to an older CPU', async () => {
    const site = await openWithHostCpu('db', 'pve1', pair)
    const recovered = { 'vm:100': 'pve1', 'vm:101': 'pve1' }
    const incident = makeResolvedIncident({ id: 'i-a0', node: 'pve3', atSeconds: site.cluster.clock.now(), recovered })
    vi.spyOn(site.harness.incidents, 'list').mockResolvedValue([incident])
    await site.pass(5)

    const card = await site.say('ha failback')
    expect(card.title).toBe('No guest can be moved back')
    expect(fieldOf(card, 'db (vm:101)')).toBe('stays: its CPU type is host, and pve3 lacks features of its present CPU')
    expect(fieldOf(card, 'web (vm:100)')).toContain('together with vm:101')
  })

  test('makes the question before a shutdown say that a failback can crash it', async () => {
    const site = await openWithHostCpu('web', 'pve2', {
      groups: { front: { nodes: 'pve1:2,pve2:1', guests: ['web'] } },
    })

    const question = await site.say('node shutdown pve1', 'admin')
    expect(visibleText(question)).toContain('The failback can fail or crash it')
  })
})

test.each(versions)('on %s, a migration out of a restricted group is refused, and one within it warns', async (pve) => {
  const site = await openSite(pve, { groups: { front: { nodes: 'pve1:2,pve2:1', guests: ['web'], restricted: true } } })

  expect((await site.say('vm migrate web pve3')).error?.code).toBe(
    pve === '8.4' ? 'ha-group-restricted' : 'ha-not-allowed',
  )
  expect(warningsOf(await site.say('ha migrate web pve2 --explain'))).toEqual([
    expect.stringContaining('front prefers pve1'),
  ])
})
