/** While HA is disarmed with `freeze`, it stores a start and only carries it out once it is armed again. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { done, openHaHarness } from '../../commands/fixtures/ha-harness.ts'
import type { CommandHarness } from '../../commands/fixtures/harness.ts'

let harness: CommandHarness

beforeEach(async () => {
  harness = await openHaHarness()
  await harness.proxmox.createHaResource({ sid: 'vm:100', state: 'stopped' })
  await harness.sim.cluster.clock.advance(60)
  await done(harness, 'ha disarm', 'admin')
})
afterEach(() => harness.close())

const readStatus = async () => (await harness.proxmox.guestState({ node: 'pve1', kind: 'qemu', vmid: 100 })).status

test.for([
  ['vm start web --explain', 'HA does not start web while it is disarmed'],
  ['vm iniciar web --explain', 'HA no inicia web mientras está desarmada'],
] as const)('the plan of `%s` does not promise a start within 20 seconds', async ([line, warning]) => {
  const card = JSON.stringify(await harness.say(line))

  expect(card).toContain(warning)
  expect(card).not.toMatch(/20 se/)
})

test('the job ends at once and names `ha arm`, after which the guest starts', async () => {
  const { clock } = harness.sim.cluster
  const startedAt = clock.now()

  const { outcome } = await done(harness, 'vm start web')

  expect(outcome?.warnings).toEqual(['disarmed'])
  expect(clock.now() - startedAt).toBeLessThan(30)
  expect(await readStatus()).toBe('stopped')

  await done(harness, 'ha arm', 'admin')
  await clock.advance(60)
  expect(await readStatus()).toBe('running')
})

test('a start right after `ha arm` waits for the guest', async () => {
  await done(harness, 'ha arm', 'admin')

  expect((await done(harness, 'vm start web')).outcome?.warnings).toEqual([])
  expect(await readStatus()).toBe('running')
})
