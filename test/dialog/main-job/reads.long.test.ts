import { expect, onTestFinished, test } from 'vitest'
import { CommandHarness } from '../../commands/fixtures/harness.ts'

const sentences = [
  'create a vm called lab1 with the debian iso',
  'make an ha group called prod with pve1 and pve2',
  'which vms are not protected by HA?',
  'pon web1 en alta disponibilidad',
]

async function listReads(guestCount: number): Promise<string[]> {
  const harness = await CommandHarness.open()
  onTestFinished(() => harness.close())
  for (let i = 1; i <= guestCount; i++) await harness.machine(99 + i, `web${i}`)

  // A guest that is not yet in the cluster's statistics would cost a read of its node.
  const { cluster } = harness.sim
  cluster.clock.setSpeed(0)
  await cluster.clock.advance(60)

  const paths: string[] = []
  cluster.intercept = ({ path }, carryOut) => {
    paths.push(path)
    return carryOut()
  }
  for (const sentence of sentences) await harness.say(sentence)
  return paths
}

test('sentences about the main job read as much with 30 guests as with three', async () => {
  const withThree = await listReads(3)
  expect(withThree).toContain('/cluster/ha/rules')
  expect(await listReads(30)).toHaveLength(withThree.length)
})
