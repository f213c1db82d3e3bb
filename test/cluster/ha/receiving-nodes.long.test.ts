import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { readHa } from '../../../src/cluster/guests/ha-state.ts'
import { judgeIntake } from '../../../src/cluster/guests/receiving-nodes.ts'
import { readNodeStop } from '../../../src/cluster/ha/node-stop.ts'
import { predictQuorum } from '../../../src/cluster/ha/prediction/quorum-outcome.ts'
import { predictRecoveries } from '../../../src/cluster/ha/prediction/recovery.ts'
import { compareWithPrediction } from '../../../src/features/drills/downtime.ts'
import { cutPower } from '../../../src/simulator/endpoints/nodes/node-power.ts'
import { visibleText } from '../../card-text.ts'
import { waitForTask } from '../../commands/fixtures/example-cluster.ts'
import { fieldOf, warningsOf } from '../../commands/fixtures/ha-harness.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'

let harness: CommandHarness
const signal = new AbortController().signal
const config = () => harness.sim.cluster.nodes[0]!.config
const advance = (seconds: number) => harness.sim.cluster.clock.advance(seconds)
const explain = (line: string, locale = 'en') => harness.say(`${line} --explain`, 'admin', locale)
const readImpactOfPve1 = async (locale = 'en') => visibleText(await harness.say('impact pve1', 'admin', locale))

async function setMaintenance(mode: 'enable' | 'disable', ...nodes: string[]): Promise<void> {
  config().ha.commands.push(...nodes.map((node) => `node-maintenance ${mode} ${node}`))
  await advance(60)
}

function setOption(key: string, value: string): void {
  config().options[key] = value
  onTestFinished(() => void delete config().options[key])
}

beforeAll(async () => {
  harness = await CommandHarness.open()
  const onSharedStorage = { running: true, config: { scsi0: 'Storage:1' } }
  await harness.machine(100, 'web', onSharedStorage)
  await harness.machine(102, 'files', { ...onSharedStorage, node: 'pve3' })
  await harness.machine(110, 'plain', onSharedStorage)
  await harness.machine(120, 'parked', { node: 'pve2', config: { scsi0: 'Storage:1' } })
  await harness.machine(121, 'local', { node: 'pve2', config: { scsi0: 'local-lvm:1' } })
  await waitForTask(
    harness.proxmox,
    await harness.proxmox.backUp({ node: 'pve2', kind: 'qemu', vmid: 120 }, { storage: 'NASAccess' }),
  )
  harness.sim.cluster.clock.setSpeed(0)
  for (const node of harness.sim.cluster.nodes) node.repositories = { 'no-subscription': true }
  for (const sid of ['vm:100', 'vm:102']) await harness.proxmox.createHaResource({ sid })
  await advance(60)
})
afterAll(() => harness.close())

describe('with the idle node pve2 in maintenance mode', () => {
  beforeAll(() => setMaintenance('enable', 'pve2'))
  afterAll(() => setMaintenance('disable', 'pve2'))

  test('impact predicts the restart on pve3, and counts the vote of pve2', async () => {
    expect(await readImpactOfPve1()).toContain('HA would restart web on pve3. One more failure would lose quorum.')
  })

  test('a drain moves the guests with and without HA to pve3', async () => {
    const card = await explain('node drain pve1')
    expect(fieldOf(card, 'web (vm:100)')).toBe('→ pve3, live, by HA')
    expect(fieldOf(card, 'plain (vm:110)')).toBe('→ pve3, live')
  })

  test.each(['vm create new1', 'vm migrate plain', 'vm migrate web', 'node update pve1'])(
    '%s chooses another node',
    async (line) => {
      const card = await explain(line)
      expect(card.error).toBeUndefined()
      expect(visibleText(card)).not.toContain('pve2')
    },
  )

  test.each(['vm create new1 node:pve2', 'vm migrate plain pve2', 'vm clone plain copy node:pve2'])(
    '%s warns',
    async (line) => expect(warningsOf(await explain(line)).join()).toContain('pve2 is in maintenance mode'),
  )

  test.each(['vm clone parked copy', 'backup restore parked'])('%s leaves the node of the original', async (line) => {
    expect(fieldOf(await explain(line), 'Node')).toMatch(/^pve[13]$/)
  })

  test('a clone that only pve2 could take is refused until pve2 is named', async () => {
    expect((await explain('vm clone local copy')).error?.code).toBe('only-closed-node')
    expect((await explain('vm clone local copy node:pve2')).error).toBeUndefined()
  })

  test('undrain is refused, so that the guests can return later', async () => {
    const guests = [{ sid: 'vm:100', name: 'web', seenAtSeconds: await harness.proxmox.nodeTime('pve1') }]
    await harness.drains.save('main', { node: 'pve2', drainedAtMs: 0, guests })
    onTestFinished(() => harness.drains.delete('main', 'pve2'))
    expect((await explain('node undrain pve2')).error?.code).toBe('undrain-in-maintenance')
  })

  test('the only node left is a certain target with any scheduler', async () => {
    setOption('crs', 'ha=static')
    expect(await readImpactOfPve1()).toContain('HA would restart web on pve3.')
  })
})

describe('with the scheduler static or dynamic', () => {
  test.each(['static', 'dynamic'])('impact says that the target is open: %s', async (scheduler) => {
    setOption('crs', `ha=${scheduler},ha-rebalance-on-start=1`)
    expect(await readImpactOfPve1()).toContain('HA would restart web on pve2 or pve3.')
    expect(await readImpactOfPve1('es')).toContain('pve2 o pve3')
  })

  test('a drill accepts each of the possible nodes, and no other', async () => {
    setOption('crs', 'ha=static')
    const { impact } = await readNodeStop(harness.proxmox, { node: 'pve1', kind: 'power' }, signal)
    const verdicts = ['pve2', 'pve3', 'pve4'].map((to) =>
      compareWithPrediction(impact.predictions[0]!, { to, downSeconds: 130 }, 240),
    )
    expect(verdicts).toEqual(['as-predicted', 'as-predicted', 'elsewhere'])
  })

  test('a drain still names each target, and warns that HA may undo it', async () => {
    setOption('crs', 'ha=dynamic,ha-auto-rebalance=1')
    const card = await explain('node drain pve1')
    expect(fieldOf(card, 'web (vm:100)')).toBe('→ pve2, live, by HA')
    expect(warningsOf(card).join()).toContain('may put some on pve1 again')
  })
})

describe('a frozen guest', () => {
  const setState = (state: 'freeze' | 'started') => () => {
    config().ha.manager.service_status!['vm:100']!.state = state
  }
  beforeAll(setState('freeze'))
  afterAll(setState('started'))

  test('is promised no restart', async () => {
    const text = await readImpactOfPve1()
    expect(text).toMatch(/web would be down until pve1 is back.*"freeze"/s)
    expect(text).not.toContain('HA would restart')
  })

  test('stays in a drain', async () => {
    expect(fieldOf(await explain('node drain pve1'), 'web (vm:100)')).toBe('stays: it is in the HA state freeze')
  })

  test('prevents an update and a drill of any node', async () => {
    expect((await explain('node update pve2')).error?.code).toBe('update-ha-guest')
    expect((await explain('drill run pve3')).error?.code).toBe('checks-failed')
    expect(visibleText(await explain('drill run pve3'))).toContain('(vm:100)')
  })
})

describe('with all other nodes in maintenance mode', () => {
  beforeAll(() => setMaintenance('enable', 'pve2', 'pve3'))

  test('impact promises no restart, and names the cause', async () => {
    expect(await readImpactOfPve1()).toMatch(
      /web[^;]* would be down until pve1 is back.*node-maintenance disable pve2/s,
    )
  })

  test('a shutdown warns that the guests stay down', async () => {
    expect(warningsOf(await explain('node shutdown pve1')).join()).toContain(
      'stay down until pve1 is back: web (vm:100)',
    )
  })

  test('a reboot under the policy migrate warns that it would hang', async () => {
    setOption('ha', 'shutdown_policy=migrate')
    const card = await explain('node reboot pve1')
    expect(warningsOf(card).join()).toContain('pve1 does not finish shutting down')
    expect(fieldOf(card, 'web (vm:100)')).toMatch(/^keeps pve1 from shutting down/)
  })

  test('a drill whose shutdown would hang is refused', async () => {
    setOption('ha', 'shutdown_policy=migrate')
    const { error } = await explain('drill run pve1 kind:migrate accept:plain expect:nothing')
    expect(error?.says).toContain('pve1 would not finish shutting down')
  })

  test.each([
    ['node drain pve1', 'nothing-moves'],
    ['node update pve1', 'update-cannot-drain'],
    ['vm migrate plain', 'ha-in-maintenance'],
  ])('%s is refused', async (line, code) => {
    const card = await explain(line)
    expect(card.error?.code).toBe(code)
    expect(visibleText(card)).toContain('in maintenance')
  })

  test('an incident knows that no node can take over', async () => {
    const recoveries = predictRecoveries(await readHa(harness.proxmox, signal), ['pve1'], () => [])
    expect([...recoveries.values()]).toContainEqual({ outcome: 'waits', code: 'in-maintenance' })
    expect([...recoveries.values()].map(({ outcome }) => outcome)).not.toContain('moves')
  })
})

describe('on the last node, after pvecm expected 1', () => {
  let survivor: CommandHarness
  beforeAll(async () => {
    survivor = await CommandHarness.open()
    const { cluster } = survivor.sim
    cluster.clock.setSpeed(0)
    for (const node of cluster.nodes.slice(1)) cutPower(cluster, node)
    await cluster.clock.advance(60)
    cluster.nodes[0]!.expectedVotes = 1
    await cluster.clock.advance(20)
  })
  afterAll(() => survivor.close())

  test('a reboot says that the votes were lowered and that quorum is lost', async () => {
    const card = await survivor.say('node reboot pve1 --explain', 'admin')
    expect(fieldOf(card, 'Votes')).toBe('1 → 0; the expected votes were lowered by hand')
    expect(warningsOf(card).join()).toContain('Quorum will be LOST')
  })

  test('impact says the same', async () => {
    expect(fieldOf(await survivor.say('impact pve1'), 'Quorum then')).toMatch(
      /^No quorum: the expected votes were lowered/,
    )
  })
})

describe('whether a node may receive guests', () => {
  const nodes = [{ name: 'pve1', status: 'online', haState: 'maintenance' }]
  const services = { 'vm:100': { state: 'started', running: true } }

  test.each([
    ['online', 'open'],
    ['unknown', 'not-ready'],
    ['fence', 'not-ready'],
  ])('the state %s of the manager counts, not the list that lags', (state, intake) => {
    expect(judgeIntake({ nodes, manager: { nodes: { pve1: state }, services, lrms: {} } }, 'pve1')).toBe(intake)
  })

  test('the list counts if the manager cannot be read', () => {
    expect(judgeIntake({ nodes }, 'pve1')).toBe('maintenance')
  })

  test('an old state of an idle manager closes no node', () => {
    expect(judgeIntake({ nodes, manager: { nodes: { pve1: 'unknown' }, services: {}, lrms: {} } }, 'pve1')).toBe('open')
  })
})

test.each([
  [1, 3, 'lost'],
  [2, 5, 'lost'],
  [3, 7, 'unknown'],
])('with lowered votes and %i of %i nodes online, quorum after a stop is %s', (online, count, outcome) => {
  const members = Array.from({ length: count }, (_, i) => ({ name: `pve${i + 1}`, online: i < online }))
  expect(predictQuorum('pve1', { quorate: true, members, votes: [] })).toBe(outcome)
})
