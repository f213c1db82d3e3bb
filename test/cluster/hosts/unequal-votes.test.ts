import { expect, onTestFinished, test } from 'vitest'
import { visibleText } from '../../card-text.ts'
import { warningsOf } from '../../commands/fixtures/ha-harness.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'

async function openWithVotes(votes: number[]): Promise<CommandHarness> {
  const harness = await CommandHarness.open()
  onTestFinished(() => harness.close())
  for (const node of harness.sim.cluster.nodes[0]!.config.corosync!.nodes) {
    node.votes = votes[Number(node.name.at(-1)) - 1]!
  }
  return harness
}

test.each([
  [[2, 1, 1], 'pve1: 2'],
  [[1, 3, 1], 'pve2: 3'],
  [[1, 1, 0], 'pve3: 0'],
])('three nodes with the votes %j get the name of the odd one, and no QDevice', async (votes, named) => {
  const harness = await openWithVotes(votes)

  const card = await harness.say('quorum')
  expect(card.state).toBe('warning')
  expect(warningsOf(card)).toEqual([expect.stringContaining(`unequal votes (${named})`)])
  for (const line of ['quorum', 'status', 'health', 'node check']) {
    expect(visibleText(await harness.say(line, 'admin')), line).not.toContain('QDevice')
  }
})

test('three nodes with two votes each need no advice', async () => {
  const card = await (await openWithVotes([2, 2, 2])).say('quorum')
  expect(card.state).toBe('ok')
  expect(warningsOf(card)).toEqual([])
})
