/** What `cluster start` answers and orders without a shutdown to undo. */
import { expect, onTestFinished, test } from 'vitest'
import { cutPower } from '../../../../src/simulator/power.ts'
import { CommandHarness } from '../../../commands/fixtures/harness.ts'
import { until } from '../../../until.ts'

async function openHarness(): Promise<CommandHarness> {
  const harness = await CommandHarness.open()
  onTestFinished(() => harness.close())
  return harness
}

test('after a power cut it changes nothing, and offers to power on a node that is off', async () => {
  const harness = await openHarness()
  const { cluster } = harness.sim
  cutPower(cluster, cluster.nodes[2]!)
  await cluster.clock.advance(30)

  const card = await harness.say('cluster start')

  expect(card.title).toBe('Quorum has not shut down cluster main')
  expect(card.actions?.map(({ line }) => line)).toEqual(['node wake pve3', 'status'])

  for (const node of cluster.nodes.slice(0, 2)) cutPower(cluster, node)
  await until(async () => (await harness.say('cluster start')).text?.startsWith('No node answers.'), 'the answer')
  expect(harness.enqueued).toEqual([])
})

test('with at: it can be ordered before the shutdown', async () => {
  const harness = await openHarness()

  await harness.say('cluster start at:in 2h')

  expect(harness.enqueued).toMatchObject([{ worker: 'cluster-start', dueAtMs: expect.any(Number) }])
})
