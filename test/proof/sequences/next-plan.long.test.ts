/**
 * A line that has waited is planned in the instant in which the job before it ends. Here no time passes between the
 * two.
 */
import { afterAll, expect, test } from 'vitest'
import { done, openHaHarness, warningsOf } from '../../commands/fixtures/ha-harness.ts'

const harness = await openHaHarness()
harness.sim.cluster.clock.setSpeed(0)
afterAll(() => harness.close())

test('after a rename, the new name is taken and the old one is free', async () => {
  await harness.sim.cluster.clock.advance(10)
  await done(harness, 'vm set mail name:post')
  expect(warningsOf(await harness.say('vm create post --explain')).join()).toContain('already in use')
  expect(warningsOf(await harness.say('vm create mail --explain'))).toEqual([])
})

test('a drill counts on a guest that HA has just got, and on one that its group has just moved', async () => {
  const planDrill = async (words: string) => JSON.stringify(await harness.say(`drill run ${words} --explain`, 'admin'))
  await done(harness, 'ha add web')
  expect(await planDrill('pve1 kind:shutdown accept:101,102')).toContain('restarts on pve2')

  await done(harness, 'ha group create far pve3')
  await done(harness, 'ha set web group:far')
  // The scheduler counts the two guests outside HA on pve1 as load.
  expect(await planDrill('pve3 kind:shutdown')).toContain('restarts on pve2')
})

test('of two guests that must be apart, the card says where each has gone', async () => {
  await done(harness, 'ha add db guests:102')
  const { outcome } = await done(harness, 'ha apart db 102')
  expect(outcome?.warnings).toEqual([])
  expect(outcome?.fields?.[0]?.value).toMatch(/"db".*"pve2".*\n.*"post".*"pve3"/)
})

test('HA migrates a guest that it has just stopped', async () => {
  await done(harness, 'vm stop web')
  expect((await done(harness, 'ha migrate web pve2')).outcome?.values).toMatchObject({ node: 'pve2' })
})

test('a stop is refused while HA is disarmed, and works right after it was armed', async () => {
  await done(harness, 'ha disarm', 'admin')
  expect((await harness.say('vm stop db')).error?.code).toBe('frozen-in-ha')

  await done(harness, 'ha arm', 'admin')
  expect((await done(harness, 'vm stop db')).outcome?.warnings).toEqual([])
})
