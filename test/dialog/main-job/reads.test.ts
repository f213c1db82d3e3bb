import { afterAll, expect, test } from 'vitest'
import { CommandHarness } from '../../commands/fixtures/harness.ts'

const harness = await CommandHarness.open()
afterAll(() => harness.close())

const sentences = [
  'create a vm called lab1 with the debian iso',
  'make an ha group called prod with pve1 and pve2',
  'which vms are not protected by HA?',
  'pon web1 en alta disponibilidad',
]

async function listReads(): Promise<string[]> {
  const paths: string[] = []
  harness.sim.cluster.intercept = ({ path }, carryOut) => {
    paths.push(path)
    return carryOut()
  }
  for (const sentence of sentences) await harness.say(sentence)
  delete harness.sim.cluster.intercept
  return paths
}

test('sentences about the main job read no more with 30 guests than with one', async () => {
  await harness.machine(100, 'web1')
  const withOne = await listReads()
  expect(withOne).toContain('/cluster/ha/rules')

  for (let vmid = 101; vmid < 130; vmid++) await harness.machine(vmid, `app${vmid}`)
  expect((await listReads()).length).toBeLessThanOrEqual(withOne.length)
})
