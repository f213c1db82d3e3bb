/** Before Proxmox VE 9 there are groups and no rules, and cards and advice follow that. */
import { expect, onTestFinished, test } from 'vitest'
import { visibleText } from '../../card-text.ts'
import { done, fieldOf, openHaHarness } from '../../commands/fixtures/ha-harness.ts'
import type { CommandHarness } from '../../commands/fixtures/harness.ts'

async function open(pve: '7.2' | '8.4' | '9.2'): Promise<CommandHarness> {
  const harness = await openHaHarness({ pve })
  onTestFinished(() => harness.close())
  return harness
}

const wordsOfRules = /affinity|strict\b/i

test('the cards say Group, Restricted and Failback, and have no word of rules', async () => {
  const harness = await open('8.4')
  const create = 'ha group create shop nodes:pve1:2,pve2:1 restricted:true'
  expect(visibleText(await harness.say(`${create} --explain`))).toContain('restricted yes; nofailback no')

  const created = await done(harness, create)
  expect(visibleText(created)).toContain('Restricted: yes\nFailback: yes')

  const explained = await harness.say('ha add web group:shop --explain')
  expect(visibleText(explained)).toContain('Group shop')
  const added = await done(harness, 'ha add web group:shop')
  expect(fieldOf(added, 'Group')).toBe('shop')

  const status = await harness.say('ha status')
  expect(status.table?.columns.at(-1)).toBe('Group')

  const left = await done(harness, 'ha set web group:none')
  for (const card of [created, explained, added, left]) expect(visibleText(card)).not.toMatch(wordsOfRules)
})

test.each(['ha unrule nope', 'ha add web prefer:nope'])('%s misses a group, not a rule', async (line) => {
  const harness = await open('8.4')
  expect((await harness.say(line)).error).toMatchObject({ code: 'ha-no-group', says: 'There is no HA group nope.' })
})

test('the repair of a group that names a removed node keeps its priorities and its restriction', async () => {
  const harness = await open('8.4')
  await harness.proxmox.createHaGroup({ group: 'old', nodes: 'pve9:3,pve1:2,pve2:1', restricted: true })

  const { error } = await harness.say('ha add web group:old')
  expect(error?.code).toBe('ha-unknown-node')
  await done(harness, error!.hint)
  expect((await harness.say('ha groups')).table?.rows).toEqual([['old', 'pve1:2 pve2:1', 'yes', 'yes', 'none']])
})

test('a guest that names a group which does not exist can still be changed', async () => {
  const harness = await open('8.4')
  await harness.proxmox.createHaResource({ sid: 'vm:100', group: 'gone' })
  await done(harness, 'ha set web restart:2')
  expect(await harness.proxmox.haResources()).toMatchObject([{ maxRestart: 2, group: 'gone' }])
})

test.each([
  ['7.2', false],
  ['8.4', true],
] as const)('a drain on %s advises the maintenance mode: %s', async (pve, isAdvised) => {
  const harness = await open(pve)
  expect(visibleText(await harness.say('node drain pve1')).includes('node-maintenance enable')).toBe(isAdvised)
})

test('the plan of a reboot says what the shutdown policy does', async () => {
  const harness = await open('9.2')
  await done(harness, 'ha add web')
  await done(harness, 'ha policy migrate', 'admin')
  expect(fieldOf(await harness.say('node reboot pve1', 'admin'), 'Shutdown policy')).toContain(
    'migrate: VMs migrate live',
  )
})

test('before Proxmox VE 9, ha add refuses a failback that it cannot set', async () => {
  const harness = await open('8.4')
  await harness.proxmox.createHaGroup({ group: 'front', nodes: 'pve1' })

  expect((await harness.say('ha add web group:front failback:false')).error).toMatchObject({
    code: 'ha-no-failback',
    commands: ['ha group set front failback:false'],
  })
  expect((await harness.say('ha add web failback:false')).error?.code).toBe('ha-no-failback')
  expect((await harness.say('ha add web group:front failback:true')).state).toBe('queued')
})
