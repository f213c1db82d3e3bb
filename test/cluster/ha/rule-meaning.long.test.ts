/** Rules that were made in Proxmox and that Quorum's own commands could not have made. */
import { describe, expect, onTestFinished, test } from 'vitest'
import type { ConfigKeys } from '../../../src/simulator/model/guests.ts'
import { visibleText } from '../../card-text.ts'
import { done, openHaHarness, warningsOf } from '../../commands/fixtures/ha-harness.ts'

/** web and db are in HA, and web is in the rule not3. */
async function openWithRule(keys: ConfigKeys) {
  const harness = await openHaHarness()
  onTestFinished(() => harness.close())
  await done(harness, 'ha add web guests:db')

  const { rules } = harness.sim.cluster.nodes[0]!.config.ha
  rules.set('not3', { rule: 'not3', type: 'node-affinity', order: 1, keys: { resources: 'vm:100', ...keys } })
  return { harness, readKeys: () => rules.get('not3')?.keys }
}

describe('a rule that avoids a node', () => {
  const avoiding = { affinity: 'negative', nodes: 'pve3', strict: 1 }

  test('is shown as such', async () => {
    const { harness } = await openWithRule(avoiding)
    expect((await harness.say('ha rules')).table?.rows).toEqual([
      ['not3', 'all except pve3', 'yes', 'yes', expect.stringMatching(/^\w+ \(vm:100\)$/)],
    ])
    expect(visibleText(await harness.say('ha status'))).toContain('not3 (never on pve3)')
    expect(visibleText(await harness.say('ha set db group:not3 --explain'))).toContain(
      '--nodes pve3 --affinity negative',
    )

    await done(harness, 'ha group set not3 restricted:false')
    expect((await harness.say('ha rules')).table?.rows).toEqual([
      ['not3', 'all except pve3', 'no', 'yes', expect.stringMatching(/^\w+ \(vm:100\)$/)],
    ])
  })

  test('keeps its meaning while guests join and leave, and moves none to that node', async () => {
    const { harness, readKeys } = await openWithRule(avoiding)
    for (const line of [
      'ha set db group:not3',
      'ha group set not3 guests:mail',
      'ha remove web',
      'ha set db group:none',
    ]) {
      expect(warningsOf(await done(harness, line)).join(), line).not.toContain('to pve3')
      expect(readKeys(), line).toMatchObject(avoiding)
    }
    expect(readKeys()?.resources).toBe('vm:102')
  })

  test.each(['ha remove web', 'ha set web group:none', 'ha group create other pve1 guests:web'])(
    'returns with its meaning after %s has taken its last guest',
    async (line) => {
      const { harness, readKeys } = await openWithRule(avoiding)
      await done(harness, line)
      expect(readKeys()).toBeUndefined()
      expect(visibleText(await harness.say('ha rules'))).toContain('all except pve3\tyes')
      expect((await harness.say('ha group set not3 nodes:pve2')).error?.code).toBe('ha-avoids-nodes')
      expect((await done(harness, 'ha group set not3 nofailback:true')).title).toContain('all except pve3')

      await done(harness, 'ha set db group:not3')
      expect(readKeys()).toMatchObject({ ...avoiding, resources: 'vm:101' })
    },
  )

  test('gets no list of preferred nodes, but can be deleted', async () => {
    const { harness, readKeys } = await openWithRule(avoiding)
    for (const line of [
      'ha group set not3 nodes:pve2',
      'ha group set not3 nodes:pve3',
      'ha prefer not3 pve3 guests:db',
    ]) {
      const { error } = await harness.say(line)
      expect(error, line).toMatchObject({ code: 'ha-avoids-nodes', hint: expect.stringContaining('ha unrule not3') })
    }

    await done(harness, 'ha unrule not3')
    expect(readKeys()).toBeUndefined()
  })

  test('has a node in common with a rule for another node, and none with a rule for the avoided one', async () => {
    const { harness } = await openWithRule(avoiding)
    await done(harness, 'ha group create other pve3 guests:db')
    expect((await harness.say('ha together web db')).error?.code).toBe('ha-no-common-node')

    await done(harness, 'ha group set other pve1')
    // Proxmox rejects two node affinity rules for such guests even then, so only the reason changes.
    expect((await harness.say('ha together web db')).error?.code).toBe('ha-together-two-rules')
  })
})

describe('a rule with a key that Quorum does not know', () => {
  const unknown = { nodes: 'pve1', weight: 5 }

  test.each(['ha rules', 'ha groups', 'ha status'])('is pointed out by %s', async (line) => {
    const { harness } = await openWithRule(unknown)
    const card = await harness.say(line)
    expect(card.state).toBe('warning')
    expect(warningsOf(card).join()).toContain('not3 has settings that Quorum does not know (weight)')
  })

  test('is never rewritten, and deleted only on request', async () => {
    const { harness, readKeys } = await openWithRule(unknown)
    const lines = [
      'ha remove web',
      'ha set web group:none',
      'ha group set not3 restricted:true',
      'ha group set not3 guests:db',
      'ha set db group:not3',
      'ha add mail group:not3',
      'ha prefer not3 pve2',
      'ha group create other pve1 guests:web',
    ]
    for (const line of lines) expect((await harness.say(line)).error?.code, line).toBe('ha-unknown-keys')

    await done(harness, 'ha set web restart:3')
    await done(harness, 'ha group set not3 nofailback:true')
    expect(readKeys()).toEqual({ ...unknown, resources: 'vm:100' })

    await done(harness, 'ha unrule not3')
    expect(readKeys()).toBeUndefined()
  })
})
