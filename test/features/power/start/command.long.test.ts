/** What `cluster start` answers and orders without a shutdown to undo. */
import { expect, onTestFinished, test } from 'vitest'
import { Secret } from '../../../../src/core/secret.ts'
import { openDevices } from '../../../../src/features/power-devices/power-devices.ts'
import { cutPower, powerOn } from '../../../../src/simulator/endpoints/nodes/node-power.ts'
import { CommandHarness } from '../../../commands/fixtures/harness.ts'
import { simInstallation } from '../../../fixtures/sim-installation.ts'

async function openHarness(options = {}): Promise<CommandHarness> {
  const harness = await CommandHarness.open(options)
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
  await cluster.clock.advance(30)
  expect((await harness.say('cluster start')).text).toMatch(/^No node answers\./)
  expect(harness.enqueued).toEqual([])
})

test('while no node answers it offers the nodes that have a power device, and their buttons work', async () => {
  const harness = await openHarness({ speed: 100 })
  const { cluster } = harness.sim
  const plug = { webhook: new Secret('http://127.0.0.1/plug') }
  const { powerControl, listPowerEntries } = openDevices({ pve1: plug, pve2: plug }, undefined)
  const switchPower = async (node: string) => void powerOn(cluster, cluster.nodes.find(({ name }) => name === node)!)
  Object.assign(harness.powerDevices, { powerControl, listPowerEntries })
  const installation = await simInstallation(harness, { powerDevices: { powerControl, switchPower } })
  onTestFinished(() => installation.close())
  for (const node of cluster.nodes) cutPower(cluster, node)

  const { actions = [] } = await harness.say('cluster start')
  expect(actions.map(({ line }) => line)).toEqual(['node wake pve1', 'node wake pve2', 'status'])

  expect((await installation.carryOut('node wake pve1')).card).toMatchObject({
    title: 'pve1 is online: 1 of 3 votes',
    state: 'warning',
  })
  expect((await installation.carryOut('node wake pve2')).card.title).toBe('pve2 is online: 2 of 3 votes')
})

test('with at: it can be ordered before the shutdown', async () => {
  const harness = await openHarness()

  await harness.say('cluster start at:in 2h')

  expect(harness.enqueued).toMatchObject([{ worker: 'cluster-start', dueAtMs: expect.any(Number) }])
})
