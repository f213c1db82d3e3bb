/** A command can refuse to be offered for a sentence, and still run when it is typed exactly. */
import { expect, onTestFinished, test } from 'vitest'
import { cutPower } from '../../src/simulator/endpoints/nodes/node-power.ts'
import { CommandHarness } from '../commands/fixtures/harness.ts'

async function openWithUnwakeableNode(): Promise<CommandHarness> {
  const harness = await CommandHarness.open()
  onTestFinished(() => harness.close())
  const { powerDevices, sim } = harness
  powerDevices.manualPowerNodes = ['pve2']

  sim.cluster.clock.setSpeed(0)
  cutPower(sim.cluster, sim.cluster.nodes[1]!)
  await sim.cluster.clock.advance(20)
  return harness
}

test('waking a node without a known address is not offered', async () => {
  const harness = await openWithUnwakeableNode()

  expect((await harness.say('please power on pve2', 'admin')).error?.code).toBe('power-on-by-hand')
})

test('waking a node without a known address is tried if the command is typed', async () => {
  const harness = await openWithUnwakeableNode()

  await harness.say('node wake pve2', 'admin')

  expect(harness.enqueued).toMatchObject([{ worker: 'node-wake' }])
})
