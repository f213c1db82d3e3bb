import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { strings } from '../../../src/app/runtime.ts'
import { timestampMarkup } from '../../../src/core/time.ts'
import { GiB } from '../../../src/core/values/args.ts'
import { suggestFailback } from '../../../src/features/incidents/failback/displaced-guests.ts'
import type { Incident } from '../../../src/features/incidents/incidents.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { done, fieldOf } from '../../commands/fixtures/ha-harness.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { simInstallation } from '../../fixtures/sim-installation.ts'
import { makeResolvedIncident } from './failback-incident.ts'

// The guests are on pve1, and the incidents say that they ran on pve3 before.
let harness: CommandHarness
let incidents: Incident[] = []
const cluster = () => harness.sim.cluster
const advance = (seconds: number) => cluster().clock.advance(seconds)
const nodeOf = (vmid: number) => cluster().nodes[0]!.config.guests.get(vmid)?.node

async function recordFailure(node: string, recovered: Record<string, string>): Promise<void> {
  await advance(5)
  incidents.unshift(
    makeResolvedIncident({ id: `i-a${incidents.length}`, node, atSeconds: cluster().clock.now(), recovered }),
  )
  await advance(5)
}

function ask(line: string, who = 'operator') {
  harness.forgetLanguages()
  return harness.say(line, who)
}

async function addRule(type: 'node-affinity' | 'resource-affinity', keys: Record<string, string | number>) {
  const { rules } = cluster().nodes[0]!.config.ha
  rules.set('rule', { rule: 'rule', type, order: 1, keys })
  onTestFinished(() => void rules.delete('rule'))
}

beforeAll(async () => {
  harness = await CommandHarness.open()
  const config = { scsi0: 'Storage:1', memory: 4096 }
  for (const [index, name] of ['web', 'db', 'plain', 'old', 'roamer', 'crash'].entries()) {
    await harness.machine(100 + index, name, { running: name !== 'old', config })
  }
  await harness.machine(110, 'local', { running: true })
  await harness.machine(111, 'native', { node: 'pve3', running: true, config })

  cluster().clock.setSpeed(0)
  for (const sid of ['vm:100', 'vm:101', 'vm:111']) await harness.proxmox.createHaResource({ sid })
  await advance(60)
  vi.spyOn(harness.incidents, 'list').mockImplementation(async () => incidents)
  vi.spyOn(harness.incidents, 'get').mockImplementation(async (id) => incidents.find((one) => one.id === id))
})
beforeEach(() => {
  incidents = []
})
afterAll(() => harness.close())

test('with nothing to move back, a drained node is pointed to', async () => {
  await harness.drains.save('main', { node: 'pve2', drainedAtMs: 0, guests: [] })
  onTestFinished(() => harness.drains.delete('main', 'pve2'))

  expect(await ask('ha failback')).toMatchObject({
    title: 'Nothing to move back',
    actions: [{ line: 'node undrain pve2' }],
  })
  expect((await ask('ha regresar pve3')).text).toBe(
    'Ningún incidente dejó un guest de pve3 en otro nodo, o ya volvieron todos.',
  )

  await recordFailure('pve2', { 'vm:100': 'pve1' })
  expect(fieldOf(await ask('ha failback'), 'web (vm:100)')).toMatch(/^stays: pve2 is drained/)
})

test('the plan names each move and each guest that is left, and waits for a confirmation', async () => {
  await recordFailure('pve3', { 'vm:100': 'pve1', 'vm:102': 'pve1', 'vm:110': 'pve1', 'vm:999': 'pve1' })
  const card = await ask('ha failback')

  expect(card).toMatchObject({ state: 'waiting', title: expect.stringContaining('Move 2 guests back to pve3') })
  expect(fieldOf(card, 'web (vm:100)')).toBe('→ pve3, live, by HA')
  expect(fieldOf(card, 'plain (vm:102)')).toBe('→ pve3, live')
  expect(fieldOf(card, 'local (vm:110)')).toMatch(/^stays: it has a disk on local storage/)
  expect(fieldOf(card, 'vm:999 (vm:999)')).toBe('it no longer exists')
  expect((await ask('ha failback', 'viewer')).error?.code).toBe('not-allowed')
})

test('a node or an incident chooses the guests, and incidents of days ago are left alone', async () => {
  await recordFailure('pve2', { 'vm:101': 'pve1' })
  await recordFailure('pve3', { 'vm:100': 'pve1' })
  expect((await ask('ha failback')).title).toContain('2 guests back to pve3, pve2')
  expect((await ask('ha failback pve2')).title).toContain('1 guest back to pve2')
  expect((await ask('ha failback i-a1')).title).toContain('1 guest back to pve3')
  expect((await ask('ha failback i-ffff')).error?.code).toBe('unknown-incident')

  incidents[0]!.openedAt = new Date((cluster().clock.now() + 3 * 86_400) * 1000).toISOString()
  expect((await ask('ha failback')).title).toContain('1 guest back to pve3')
})

test('the plan says how old the incident is', async () => {
  await recordFailure('pve3', { 'vm:100': 'pve1' })
  const openedAtMs = (cluster().clock.now() - 90 * 86_400) * 1000
  incidents[0]!.openedAt = new Date(openedAtMs).toISOString()
  // Guests that were created after an incident are not the ones that it has moved.
  incidents[0]!.affected[0]!.createdAtMs = cluster().clock.now() * 1000

  const expected = timestampMarkup(openedAtMs, { language: 'en', tz: 'UTC' }, 'minute')
  expect(fieldOf(await ask('ha failback'), 'Displaced since')).toBe(expected)
})

test('after two failures in a row a guest returns to its first node', async () => {
  await recordFailure('pve3', { 'vm:100': 'pve2' })
  await recordFailure('pve2', { 'vm:100': 'pve1' })
  expect((await ask('ha failback')).title).toContain('1 guest back to pve3')
})

test.each([
  ['node-affinity', { resources: 'vm:100', nodes: 'pve1:2,pve3:1' }, /HA would move it straight back/],
  ['node-affinity', { resources: 'vm:100', nodes: 'pve1', strict: 1 }, /restricted and does not allow pve3/],
  ['node-affinity', { resources: 'vm:100', nodes: 'pve3' }, /^HA moves it back to pve3 by itself$/],
  ['resource-affinity', { resources: 'vm:100,vm:111', affinity: 'negative' }, /apart from vm:111/],
  ['resource-affinity', { resources: 'vm:100,vm:101', affinity: 'positive' }, /together with vm:101/],
] as const)('a guest is left to the %s rule %j', async (type, keys, reason) => {
  await recordFailure('pve3', { 'vm:100': 'pve1' })
  await addRule(type, keys)

  const card = await ask('ha failback')
  expect(card.title).toBe('No guest can be moved back')
  expect(card.fields?.[0]?.value).toMatch(reason)
})

test('only as many guests return as the node has memory for', async () => {
  const { hardware } = cluster().nodes[2]!
  const { memory } = hardware
  onTestFinished(() => {
    hardware.memory = memory
  })
  // The node and its guest use 4 GiB, so one more guest of 4 GiB fits.
  hardware.memory = 10 * GiB
  await recordFailure('pve3', { 'vm:100': 'pve1', 'vm:101': 'pve1' })

  const card = await ask('ha failback')
  expect(card.title).toContain('1 guest back')
  expect(fieldOf(card, 'db (vm:101)')).toBe('stays: pve3 has too little free memory')
})

test('a guest that was moved back and then away on purpose stays', async () => {
  await recordFailure('pve3', { 'vm:104': 'pve1' })
  const { outcome, expected } = await done(harness, 'ha failback')
  expect(outcome).toMatchObject({ values: { count: 1, total: 1 }, warnings: [] })
  expect(expected).toEqual([{ kinds: ['guest.moved'], guests: ['vm:104'] }])
  expect((await ask('ha failback')).title).toBe('Nothing to move back')

  await advance(20)
  await done(harness, 'vm migrate 104 pve1')
  expect(nodeOf(104)).toBe('pve1')
  expect((await ask('ha failback')).fields?.[0]?.value).toMatch(/^stays: it was migrated after the failure/)
})

describe('with a running clock', () => {
  beforeAll(() => cluster().clock.setSpeed(20))
  afterAll(() => cluster().clock.setSpeed(0))

  test('a new guest with the same VMID is not moved', async () => {
    await recordFailure('pve3', { 'vm:103': 'pve1' })
    await harness.ended(await harness.proxmox.deleteGuest({ node: 'pve1', kind: 'qemu', vmid: 103 }))
    await harness.machine(103, 'new', { config: { scsi0: 'Storage:1' } })
    expect((await ask('ha failback')).fields?.[0]?.value).toBe('it no longer exists, and another guest has its VMID')
  })

  test('a worker that crashes at every step migrates once', async () => {
    const installation = await simInstallation(harness)
    onTestFinished(() => installation.close())
    await recordFailure('pve3', { 'vm:105': 'pve1' })

    const { card, calls } = await installation.carryOut('ha failback')
    expect(card).toMatchObject({ state: 'ok', title: 'Moved back: 1 of 1 guest' })
    expect(calls).toEqual(['migrateGuest'])
    expect(nodeOf(105)).toBe('pve3')
  })
})

test.each([
  'move everything back',
  'pve3 is fixed, put its vms back',
  'regresar las vms a su nodo original',
  'ya quedo pve3, devuelvele sus maquinas',
  'move the vms back to pve3',
])('"%s" leads to it', async (line) => {
  await recordFailure('pve3', { 'vm:100': 'pve1' })
  const { actions = [] } = await ask(line)
  expect(actions[0]?.line).toMatch(/^ha failback/)
})

test('a resolved card has the button only while a guest is elsewhere and its node is back', async () => {
  await recordFailure('pve3', { 'vm:100': 'pve1', 'vm:101': 'pve3' })
  const incident = incidents[0]!
  expect(suggestFailback(incident, strings.es)).toEqual({
    line: 'ha failback i-a0',
    label: 'Regresar 1 guest a pve3',
  })
  expect(suggestFailback({ ...incident, affected: incident.affected.slice(1) }, strings.en)).toBeUndefined()

  delete incident.problems[0]!.over
  expect(suggestFailback(incident, strings.en)).toBeUndefined()
})

test('no guest returns to a node that is offline', async () => {
  cutPower(cluster(), cluster().nodes[1]!)
  await advance(20)
  await recordFailure('pve2', { 'vm:100': 'pve1' })
  expect((await ask('ha failback')).fields?.[0]?.value).toBe('stays: pve2 is offline')
})
