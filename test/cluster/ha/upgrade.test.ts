/** HA groups while some nodes run Proxmox VE 8 and others 9, and when Proxmox then turns them into rules. */
import { expect, test } from 'vitest'
import type { HaConfig } from '../../../src/simulator/model/ha.ts'
import { RELEASES } from '../../../src/simulator/model/model.ts'
import { done } from '../../commands/fixtures/ha-harness.ts'
import type { CommandHarness } from '../../commands/fixtures/harness.ts'
import { openUpgradingCluster, setGroups } from './upgrading-cluster.ts'

async function succeed(harness: CommandHarness, ...lines: string[]): Promise<void> {
  for (const line of lines) {
    const { error, outcome } = await done(harness, line, 'admin')
    expect([error, outcome?.warnings ?? []], line).toEqual([undefined, []])
  }
}

const listMembers = ({ rules }: HaConfig): string[] =>
  [...rules.values()].map(({ rule, keys }) => `${rule} ${keys.resources}`)

test.each([
  [8, 'pve1', 'ha-since-nine'],
  [9, 'pve3', 'ha-groups-not-migrated'],
])('groups work through a node with version %i, and keep their names afterwards', async (_, oldNode, code) => {
  const { harness, ha, finishUpgrade } = await openUpgradingCluster(oldNode)
  expect((await harness.say('ha apart web db')).error?.code).toBe(code)
  await succeed(
    harness,
    'ha add mail group:prod',
    'ha remove db',
    'ha group delete calm',
    'ha group create spare pve3',
    'impact pve1',
  )
  expect([...ha.groups.keys()]).toEqual(['prod', 'spare'])

  await finishUpgrade()
  expect([ha.groups.size, listMembers(ha)]).toEqual([0, ['ha-group-prod vm:100,vm:102']])
  await succeed(harness, 'ha add db prefer:prod', 'ha prefer prod pve1:3 pve3:1')
  expect(listMembers(ha)).toEqual(['ha-group-prod vm:100,vm:101,vm:102'])
  await succeed(harness, 'ha unrule prod')
  expect(listMembers(ha)).toEqual([])
})

test('each state costs one request, and a change of state is noticed at once', async () => {
  const { harness, ha } = await openUpgradingCluster('pve3')
  const { cluster } = harness.sim
  expect(await harness.reader.haRules()).toContainEqual(
    expect.objectContaining({ rule: 'ha-group-prod', strict: true }),
  )

  let count = 0
  cluster.intercept = (_, carryOut) => {
    count += 1
    return carryOut()
  }
  async function expectState(key: 'groups' | 'rules'): Promise<void> {
    expect(Object.keys(await harness.reader.haAffinities())).toEqual([key])
    count = 0
    await harness.reader.haAffinities()
    expect(count).toBe(1)
  }

  await expectState('groups')
  await succeed(harness, 'ha group delete calm', 'ha group delete prod')
  await expectState('rules')
  setGroups(ha)
  await expectState('groups')
  ha.groups.clear()
  await expectState('rules')
  cluster.nodes[0]!.olderRelease = RELEASES['8.4']
  await expectState('groups')
})
