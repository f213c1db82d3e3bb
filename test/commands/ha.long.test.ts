import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { cutPower, powerOn } from '../../src/simulator/endpoints/nodes/node-power.ts'
import { done, fieldOf, openHaHarness, runJob, warningsOf } from './fixtures/ha-harness.ts'
import type { CommandHarness } from './fixtures/harness.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await openHaHarness()
})
afterAll(() => harness.close())

const ha = () => harness.sim.cluster.nodes[0]!.config.ha
const rule = (name: string) => ha().rules.get(name)?.keys
const refused = async (line: string, who = 'operator') => (await harness.say(line, who)).error
const nodeOf = (vmid: number) => harness.sim.cluster.nodes[0]!.config.guests.get(vmid)?.node

/** Each test goes on where the one before it ended, as a session does. */
describe('a session', () => {
  test('without HA guests the status card says how to begin', async () => {
    const card = await harness.say('ha status', 'viewer')
    expect(card).toMatchObject({ state: 'info', text: expect.stringContaining('ha group create') })
    expect(fieldOf(card, 'Fencing')).toContain('standby: HA manages no guests')
    expect(fieldOf(card, 'HA manager')).toContain('none yet')
  })

  test('a rule without guests stays a draft until the first guest is added to HA', async () => {
    const kept = await harness.say('ha prefer grupoHA pve1:3 pve2:2 pve3:1')
    expect(kept).toMatchObject({
      state: 'ok',
      title: 'HA group grupoHA saved: pve1:3 pve2:2 pve3:1',
    })
    expect(kept.text).toContain('ha add GUEST group:grupoHA')
    expect(ha().rules.size).toBe(0)
    expect((await harness.say('ha rules')).table?.rows).toEqual([
      ['grupoHA', 'pve1:3 pve2:2 pve3:1', 'no', 'yes', 'none'],
    ])

    const added = await done(harness, 'ha add 100 prefer:grupoHA restart:1 relocate:1')
    expect(added.outcome).toMatchObject({ values: { now: 'started' }, fields: [{ name: 'node', value: 'pve1' }] })
    expect(ha().resources.get('vm:100')?.keys).toMatchObject({ state: 'started', max_restart: 1, max_relocate: 1 })
    expect(rule('grupoHA')).toMatchObject({ resources: 'vm:100', nodes: 'pve1:3,pve2:2,pve3:1' })

    const card = await harness.say('ha status')
    expect(card.state).toBe('ok')
    expect(card.table?.rows).toEqual([['web (vm:100)', 'running', 'pve1', 'started', 'grupoHA']])
    expect(fieldOf(card, 'Fencing')).toContain('armed')
  })

  test('separate nodes are refused while the HA manager knows too few nodes', async () => {
    const { manager } = ha()
    const before = manager.node_status
    manager.node_status = {}
    expect((await refused('ha apart 100 101'))?.code).toBe('too-early')
    manager.node_status = before
  })

  test('why names the rule that prefers the node', async () => {
    const card = await harness.say('why web', 'viewer')
    expect(card).toMatchObject({ state: 'info', text: 'It is on pve1 because group grupoHA prefers that node.' })
    expect((await harness.say('why db')).text).toContain('not managed by HA')
  })

  test('--explain shows the shell commands and changes nothing', async () => {
    const card = await harness.say('ha add 101 prefer:grupoHA restart:2 --explain')
    expect(fieldOf(card, 'By hand, in a shell')).toBe(
      'ha-manager add vm:101 --state ignored --max_restart 2 --max_relocate 1\n' +
        'ha-manager rules set node-affinity grupoHA --resources vm:100,vm:101 --nodes pve1:3,pve2:2,pve3:1\n' +
        'ha-manager set vm:101 --state started',
    )
    expect(ha().resources.has('vm:101')).toBe(false)
  })

  test('a change shows only the settings that change, before and after', async () => {
    const set = await done(harness, 'ha set web restart:3')
    expect(fieldOf(set, 'Max. restarts')).toBe('1 → 3')
    expect(fieldOf(set, 'Requested state')).toBeUndefined()
    expect(ha().resources.get('vm:100')?.keys.max_restart).toBe(3)
    expect((await refused('ha set web restart:3'))?.code).toBe('ha-nothing-to-change')
  })

  test('a guest that migrates against its rule fails back at once, unless failback is off', async () => {
    expect(warningsOf(await harness.say('ha migrate web pve2 --explain')).join()).toContain('fails it back')
    const { outcome } = await done(harness, 'ha migrate web pve2')
    expect(outcome?.values).toMatchObject({ node: 'pve1' })
    expect(outcome?.warnings).toEqual([
      expect.stringMatching(/^web was migrated to pve2, and HA failed it back to pve1/),
    ])
    await done(harness, 'ha set web failback:false')
    const moved = await done(harness, 'ha migrate web pve2')
    expect(fieldOf(moved, 'Node')).toBe('pve1 → pve2')
    expect(moved.outcome?.values).toMatchObject({ name: 'web', target: 'pve2' })
    expect(moved.expected).toEqual([{ kinds: ['guest.moved'], guests: ['vm:100'] }])
    expect(nodeOf(100)).toBe('pve2')
    const [newest] = (await harness.proxmox.tasks('pve2', { vmid: 100 }))
      .concat(await harness.proxmox.tasks('pve1', { vmid: 100 }))
      .sort((a, b) => b.starttime - a.starttime)
    expect(newest).toMatchObject({ type: 'qmigrate', exit: 'OK' })
    expect((await harness.say('why web')).text).toContain('failback')
  })

  test('guests that are kept together migrate together', async () => {
    await done(harness, 'ha add db')
    await done(harness, 'ha add mail')
    expect(await refused('ha together web db')).toMatchObject({
      code: 'ha-several-priorities',
      says: expect.stringContaining('grupoHA'),
    })
    const together = await done(harness, 'ha together db mail name:pair')
    expect(together.outcome?.values).toMatchObject({ now: 'written' })
    expect(rule('pair')).toMatchObject({ resources: 'vm:101,vm:102', affinity: 'positive' })
    expect(await refused('ha apart db mail')).toMatchObject({ code: 'ha-together-and-apart', hint: 'ha unrule pair' })
    const plan = await harness.say('ha migrate db pve3 --explain')
    expect(fieldOf(plan, 'Moves with it')).toBe('vm:102')
    const { expected } = await done(harness, 'ha migrate db pve3')
    expect(expected).toEqual([{ kinds: ['guest.moved'], guests: ['vm:101', 'vm:102'] }])
    await harness.sim.cluster.clock.advance(60)
    expect([nodeOf(101), nodeOf(102)]).toEqual(['pve3', 'pve3'])
  })

  test('a migration that a rule forbids is refused with the guest in the way', async () => {
    await done(harness, 'ha unrule pair')
    expect(rule('pair')).toBeUndefined()
    await done(harness, 'ha apart db mail')
    await harness.sim.cluster.clock.advance(60)
    const [db, mail] = [nodeOf(101)!, nodeOf(102)!]
    expect(db).not.toBe(mail)
    expect(await refused(`ha migrate db ${mail}`)).toMatchObject({ code: 'ha-is-blocked' })
    expect((await refused(`ha relocate db ${db}`))?.code).toBe('ha-already-there')
  })

  test('HA is disarmed after a confirmation, every card shows it, and it can be armed again', async () => {
    const card = await harness.say('ha disarm', 'admin')
    expect(card.state).toBe('waiting')
    expect(warningsOf(card).join()).toContain('its guests stay down')
    const disarmed = await done(harness, 'ha disarm', 'admin')
    expect(disarmed.outcome?.values).toEqual({ now: 'disarmed' })
    expect(disarmed.expected).toEqual([{ kinds: ['ha.disarmed', 'ha.armed'], remains: true }])
    expect(fieldOf(await harness.say('ha status'), 'Fencing')).toContain('DISARMED')
    expect((await harness.say('why web')).text).toContain('disarmed')
    expect((await refused('ha migrate web pve3'))?.code).toBe('ha-is-disarmed')
    expect((await refused('ha disarm', 'admin'))?.code).toBe('is-disarmed')
    const armed = await done(harness, 'ha arm', 'admin')
    expect(armed.outcome?.values).toEqual({ now: 'armed' })
  })

  test('the shutdown policy is explained and can be changed', async () => {
    const rows = (await harness.say('ha policy')).table?.rows ?? []
    expect(rows.map(([name]) => name)).toEqual(['conditional (current)', 'freeze', 'failover', 'migrate'])
    const set = await done(harness, 'ha policy migrate')
    expect(fieldOf(set, 'Shutdown policy')).toBe('conditional → migrate')
    expect((await harness.proxmox.clusterOptions()).shutdownPolicy).toBe('migrate')
    expect(fieldOf(await harness.say('ha status'), 'Shutdown policy')).toBe('migrate')
  })

  test('a guest is stopped and started by its requested state; what stops a running one must be confirmed', async () => {
    await harness.sim.cluster.clock.advance(30)
    expect(await harness.say('ha relocate web pve3')).toMatchObject({ state: 'waiting' })
    expect(await harness.say('ha set mail state:stopped')).toMatchObject({ state: 'waiting' })
    expect((await done(harness, 'ha set mail state:stopped')).outcome?.values).toMatchObject({ now: 'stopped' })
    expect((await harness.say('why mail')).text).toContain('ha set 102 state:started')
    // It is stopped already, so there is nothing to confirm.
    expect((await harness.say('ha set mail state:disabled')).state).not.toBe('waiting')
    await runJob(harness, harness.enqueued.at(-1)!)
    expect((await done(harness, 'ha set mail state:started')).outcome?.values).toMatchObject({ now: 'started' })
  })

  test('a guest that is removed from HA also leaves its rules, and empty rules are deleted', async () => {
    const removed = await done(harness, 'ha remove mail')
    expect(warningsOf(removed).join()).toContain('apart-101-102')
    expect(removed.outcome?.values).toMatchObject({ now: 'gone' })
    expect(ha().resources.has('vm:102')).toBe(false)
    expect(await harness.say('ha add mail state:stopped')).toMatchObject({ state: 'waiting' })
    expect(rule('apart-101-102')).toBeUndefined()
    await done(harness, 'ha remove web')
    expect(rule('grupoHA')).toBeUndefined()
  })

  test('a node loses power: nothing on it is called running, and why, impact and status tell the same', async () => {
    const { nodes, clock } = harness.sim.cluster
    const node = nodes.find(({ name }) => name === nodeOf(101))!
    await harness.machine(103, 'cache', { node: node.name, running: true })
    // Pause the clock, or the real seconds that `why` waits for the dead node would count as time offline.
    clock.setSpeed(0)
    cutPower(harness.sim.cluster, node)
    expect(await harness.say('why db')).toMatchObject({
      title: 'VM 101 (db): state unknown',
      text: `Its node ${node.name} did not answer in time. The cluster lists it as online.`,
    })

    await clock.advance(15)
    const db = await harness.say('why db')
    expect(db).toMatchObject({ state: 'failed', title: 'VM 101 (db): state unknown' })
    // No worker has read db before the failure.
    expect(fieldOf(db, 'What happens next')).toMatch(
      /^HA tries to restart db on another node in [23] to 4 minutes\. Whether that works is unknown/,
    )
    expect(fieldOf(db, 'What to do')).toMatch(/^Power on pve\d, or check its network/)
    const cache = await harness.say('why cache')
    expect(fieldOf(cache, 'What to do')).toBe(fieldOf(db, 'What to do'))
    expect(cache.actions?.at(-1)?.line).toBe(`node recover ${node.name}`)
    const both = await harness.say(`why ${node.name}`)
    expect(both).toMatchObject({
      state: 'failed',
      text: expect.stringContaining('\ndb and cache are down or unreachable: their state is unknown.'),
    })
    expect(fieldOf(both, 'What happens next')).toContain(fieldOf(db, 'What happens next'))
    expect(fieldOf(both, 'What happens next')).toContain(fieldOf(cache, 'What happens next'))
    expect(await refused(`impact ${node.name}`)).toMatchObject({ code: 'already-offline', hint: `why ${node.name}` })

    await clock.advance(240)
    expect((await harness.say('why db')).title).toBe(`VM 101 (db) is running on ${nodeOf(101)}`)
    powerOn(harness.sim.cluster, node)
    await clock.advance(200)
    const stopped = await harness.say('why cache')
    expect(stopped).toMatchObject({ state: 'failed', text: expect.stringContaining('its node failed or restarted') })
    expect(fieldOf(stopped, 'What to do')).toBe('Start cache.\n`/pve vm start 103`')
  })
})
