/** Moves of HA guests that a user asks for, and the migrations that HA then makes by itself. */
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { visibleText } from '../../card-text.ts'
import { done, fieldOf, openHaHarness, warningsOf } from '../../commands/fixtures/ha-harness.ts'
import { makeResolvedIncident } from '../../features/incidents/failback-incident.ts'

type Keys = Record<string, string | number>

/** Starts a cluster in which web (100) and db (101) run under HA on pve1. */
async function openSite(pve: '8.4' | '9.2' = '9.2') {
  const harness = await openHaHarness({ pve })
  onTestFinished(() => harness.close())
  const { cluster } = harness.sim
  const { config } = cluster.nodes[0]!
  for (const sid of ['vm:100', 'vm:101']) await harness.proxmox.createHaResource({ sid })
  await cluster.clock.advance(60)

  return {
    harness,
    settle: () => cluster.clock.advance(120),
    nodeOf: (vmid: number) => config.guests.get(vmid)!.node,
    setResource: (sid: string, keys: Keys) => Object.assign(config.ha.resources.get(sid)!.keys, keys),
    addGroup(keys: Keys) {
      config.ha.groups.set('front', keys)
      config.ha.resources.get('vm:100')!.keys.group = 'front'
    },
    addRule(rule: string, keys: Keys) {
      const type = 'nodes' in keys ? 'node-affinity' : 'resource-affinity'
      config.ha.rules.set(rule, { rule, type, order: config.ha.rules.size + 1, keys: { resources: 'vm:100', ...keys } })
    },
    /** Gives a VM the CPU type `host`, and one node a CPU feature that the others lack. */
    useHostCpu(vmid: number, newerNode: string) {
      config.guests.get(vmid)!.keys.cpu = 'host'
      cluster.nodes.find(({ name }) => name === newerNode)!.hardware.cpuFlags += ' amx_tile'
    },
    /** Makes `ha failback` believe that these guests ran on pve3 before a failure. */
    async recordFailure(sids: string[]) {
      const recovered = Object.fromEntries(sids.map((sid) => [sid, 'pve1']))
      const incident = makeResolvedIncident({ id: 'i-a0', node: 'pve3', atSeconds: cluster.clock.now(), recovered })
      vi.spyOn(harness.incidents, 'list').mockResolvedValue([incident])
      await cluster.clock.advance(5)
    },
  }
}

const together = { affinity: 'positive', resources: 'vm:100,vm:101' }

describe('the advice to keep a guest on its new node', () => {
  test.each([
    ['8.4', 'ha group set front failback:false'],
    ['9.2', 'ha set 100 failback:false'],
  ] as const)('is in the plan and on the finished card of %s, and works', async (pve, advice) => {
    const site = await openSite(pve)
    const { harness } = site
    if (pve === '8.4') site.addGroup({ nodes: 'pve1:2,pve2:1' })
    else site.addRule('front', { nodes: 'pve1:2,pve2:1' })

    const card = await done(harness, 'vm migrate web pve2')
    expect(warningsOf(card)).toEqual([expect.stringContaining(advice)])
    expect(card.outcome?.warnings).toEqual([expect.stringContaining(advice)])
    expect(site.nodeOf(100)).toBe('pve1')

    await done(harness, advice)
    expect(warningsOf(await done(harness, 'vm migrate web pve2'))).toEqual([])
    await site.settle()
    expect(site.nodeOf(100)).toBe('pve2')
  })

  test('speaks of groups on version 8, in both languages', async () => {
    const { harness, addGroup } = await openSite('8.4')
    addGroup({ nodes: 'pve1:2,pve2:1', restricted: 1 })

    expect(visibleText(await harness.say('ha migrate web pve2 --explain'))).toContain('HA group front prefers pve1')
    expect((await harness.say('vm migrate web pve3')).error).toMatchObject({
      code: 'ha-group-restricted',
      says: 'HA group front is restricted and does not allow web on pve3.',
    })
    expect(visibleText(await harness.say('ha migrar web pve2 --explain', 'admin', 'es'))).toContain(
      'El grupo de HA front prefiere pve1',
    )
  })

  test('names the companion whose failback brings both back', async () => {
    const site = await openSite()
    site.addRule('pair', together)
    site.addRule('home', { nodes: 'pve1', resources: 'vm:101' })
    site.setResource('vm:100', { failback: 0 })

    expect(warningsOf(await site.harness.say('ha migrate web pve2 --explain'))).toEqual([
      'HA group home prefers pve1: HA fails it back there at once. To keep it on pve2: ha set 101 failback:false',
    ])
  })

  test('says of a stopped guest that it returns when it is started', async () => {
    const site = await openSite()
    site.addRule('home', { nodes: 'pve1' })
    site.setResource('vm:100', { state: 'stopped' })
    await site.settle()

    const card = await done(site.harness, 'ha migrate web pve2')
    expect(warningsOf(card)).toEqual([expect.stringContaining('once it is started')])
    await site.settle()
    expect(site.nodeOf(100)).toBe('pve2')
  })
})

describe('a VM with the CPU type host', () => {
  test('that HA ignores does not move along, and stops nothing', async () => {
    const site = await openSite()
    site.addRule('pair', together)
    site.useHostCpu(101, 'pve1')
    site.setResource('vm:101', { state: 'ignored' })
    await site.settle()

    const card = await done(site.harness, 'ha migrate web pve2')
    expect(fieldOf(card, 'Moves with it')).toBeUndefined()
    expect([site.nodeOf(100), site.nodeOf(101)]).toEqual(['pve2', 'pve1'])
  })

  test.each(['ha relocate', 'vm migrate'])(
    'that would fail back to an older CPU makes `%s` ask first',
    async (command) => {
      const site = await openSite()
      site.addRule('pair', together)
      site.addRule('home', { nodes: 'pve1' })
      site.useHostCpu(101, 'pve2')

      const card = await site.harness.say(`${command} web pve2`)
      expect(card.state).toBe('waiting')
      expect(visibleText(card)).toMatch(/When HA then migrates db to pve1, that can fail or crash it: its CPU type/)
    },
  )
})

describe('a rule that avoids pve3', () => {
  const avoid = { nodes: 'pve3', affinity: 'negative' }

  test('refuses only pve3 if it is strict', async () => {
    const site = await openSite()
    const { harness } = site
    site.addRule('not3', { ...avoid, strict: 1 })
    await site.recordFailure(['vm:100'])

    for (const command of ['ha migrate', 'ha relocate', 'vm migrate']) {
      expect((await harness.say(`${command} web pve3`)).error?.code).toBe('ha-not-allowed')
    }
    expect(fieldOf(await harness.say('ha failback'), 'web (vm:100)')).toContain('does not allow pve3')

    expect(warningsOf(await done(harness, 'vm migrate web'))).toEqual([])
    await site.settle()
    expect(site.nodeOf(100)).toBe('pve2')
  })

  test('otherwise makes HA move the guest away from pve3 again', async () => {
    const site = await openSite()
    site.addRule('not3', avoid)
    await site.recordFailure(['vm:100'])
    expect(fieldOf(await site.harness.say('ha failback'), 'web (vm:100)')).toContain('move it straight back')
    expect(warningsOf(await site.harness.say('ha migrate web pve2 --explain'))).toEqual([])

    const card = await done(site.harness, 'ha migrate web pve3')
    expect(warningsOf(card)).toEqual([expect.stringMatching(/^HA group not3 avoids pve3: HA moves it away/)])
    expect(card.outcome?.warnings).toEqual([expect.stringContaining('which its HA group avoids')])
    expect(site.nodeOf(100)).not.toBe('pve3')
  })
})

test('a rule with an unknown key leaves open whether the guest stays', async () => {
  const site = await openSite()
  site.addRule('home', { nodes: 'pve1', weight: 3 })

  expect(warningsOf(await site.harness.say('ha migrate web pve2 --explain'))).toEqual([
    expect.stringMatching(/does not know \(weight\), so it is unknown whether HA leaves the guest on pve2/),
  ])
})

test.each([
  [{ restricted: 1 }, 'its HA group is restricted and does not allow pve3'],
  [{}, 'its HA group prefers other nodes to pve3'],
])('`ha failback` on version 8 names the group as the reason: %o', async (keys, reason) => {
  const site = await openSite('8.4')
  site.addGroup({ nodes: 'pve1', ...keys })
  await site.recordFailure(['vm:100'])

  expect(fieldOf(await site.harness.say('ha failback'), 'web (vm:100)')).toContain(reason)
})
