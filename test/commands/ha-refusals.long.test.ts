import { afterAll, beforeAll, expect, test } from 'vitest'
import { cutPower } from '../../src/simulator/endpoints/nodes/node-power.ts'
import { fieldOf, openHaHarness } from './fixtures/ha-harness.ts'
import type { CommandHarness } from './fixtures/harness.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await openHaHarness()
  await harness.machine(103, 'local1')
  await harness.machine(104, 'cd1', { config: { scsi0: 'Storage:1', ide2: 'NASAccess:iso/debian-12.iso,media=cdrom' } })
  await harness.machine(105, 'gpu1', { config: { scsi0: 'Storage:1' } })
  config().guests.get(105)!.keys.hostpci0 = '0000:01:00.0'
})
afterAll(() => harness.close())

const config = () => harness.sim.cluster.nodes[0]!.config
const refused = async (line: string, who = 'operator') => (await harness.say(line, who)).error

test.each([
  ['ha add local1', 'ha-local-disk', 'local-lvm', 'anyway:true'],
  ['ha add gpu1', 'ha-passthrough', 'hostpci0', 'vm device remove 105 hostpci0'],
  ['ha add 9000', 'ha-template', 'template', 'vm clone 9000'],
  ['ha add web prefer:nothing', 'ha-no-group', 'nothing', 'ha groups'],
  ['ha set web restart:2', 'ha-not-under', 'web', 'ha add 100'],
  ['ha prefer x pve1:3', 'ha-bad-name', 'x', 'ha rules'],
  ['ha prefer grupo pve1:3 pve1:2', 'ha-bad-group-nodes', 'pve1:3 pve1:2', 'node list'],
  ['ha prefer grupo pve7:3', 'unknown-node', 'pve7', 'node list'],
  ['ha together web db', 'ha-not-managed', 'vm:100', 'ha add 100'],
  ['ha remove web', 'ha-not-under', 'web', 'ha status'],
  ['ha together web', 'ha-needs-two', 'two guests', 'help ha together'],
  ['ha unrule nothing', 'ha-no-rule', 'nothing', 'ha rules'],
  ['ha migrate web pve2', 'ha-not-under', 'web', 'ha add 100'],
])('%s is refused: %s', async (line, code, says, hint) => {
  expect(await refused(line)).toMatchObject({
    code,
    says: expect.stringContaining(says),
    hint: expect.stringContaining(hint),
  })
})

test('an ISO on a storage that one node lacks is named, with what empties the drive', async () => {
  const nas = config().storages.get('NASAccess')!
  expect((await harness.say('ha add cd1 --explain')).state).toBe('info')
  nas.nodes = ['pve1', 'pve3']
  expect(await refused('ha add cd1')).toMatchObject({
    code: 'ha-cdrom',
    says: expect.stringContaining('NASAccess'),
    hint: 'vm cdrom 104 eject drive:ide2',
  })
  expect(fieldOf(await harness.say('why cd1'), 'What happens next')).toContain('Nothing starts cd1 automatically')
  delete nas.nodes
})

test('a preference that is strict asks only of its own nodes what the machine needs', async () => {
  const nas = config().storages.get('NASAccess')!
  nas.nodes = ['pve1', 'pve3']
  await harness.say('ha prefer without2 pve1:2 pve3:1 strict:true')
  expect((await harness.say('ha add cd1 prefer:without2 --explain')).state).toBe('info')
  expect((await refused('ha add cd1'))?.code).toBe('ha-cdrom')
  delete nas.nodes
})

test('who may what: a viewer looks, an operator changes, an administrator disarms', async () => {
  expect((await refused('ha add web', 'viewer'))?.code).toBe('not-allowed')
  expect((await refused('ha disarm', 'operator'))?.code).toBe('not-allowed')
  expect((await harness.say('ha status', 'viewer')).state).toBe('info')
})

test('an error state is left by being disabled once; everything else is refused with that', async () => {
  const { ha } = config()
  ha.resources.set('vm:100', { sid: 'vm:100', type: 'vm', keys: { state: 'started' } })
  const { clock } = harness.sim.cluster
  for (let i = 0; i < 10; i++) await clock.advance(10)
  const service = ha.manager.service_status!['vm:100']!
  Object.assign(service, { state: 'error', failed_nodes: ['pve1', 'pve2'] })
  for (const line of ['ha set web restart:2', 'ha set web state:started', 'ha migrate web pve2']) {
    expect(await refused(line)).toMatchObject({
      code: 'ha-error-first',
      hint: expect.stringContaining('ha set 100 state:disabled'),
    })
  }
  const why = await harness.say('why web')
  expect(why).toMatchObject({ state: 'failed', text: expect.stringContaining('pve1, pve2') })
  expect((await harness.say('ha status')).state).toBe('failed')
  expect((await harness.say('ha set web state:disabled --explain')).state).toBe('info')
  ha.resources.delete('vm:100')
})

test('no quorum: nothing is changed, and what is shown is called frozen', async () => {
  for (const node of harness.sim.cluster.nodes.slice(1)) cutPower(harness.sim.cluster, node)
  await harness.sim.cluster.clock.advance(30)
  expect((await refused('ha prefer grupo pve1:1'))?.code).toBe('no-quorum')
  expect(await harness.say('ha status')).toMatchObject({ state: 'failed' })
  expect((await harness.say('why web')).text).toContain('no quorum')
})
