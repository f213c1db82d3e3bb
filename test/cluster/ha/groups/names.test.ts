/** Each HA setting has one name on cards, and its other names can be typed in every command that has the setting. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import create from '../../../../commands/ha/group/create.ts'
import groupSet from '../../../../commands/ha/group/set.ts'
import prefer from '../../../../commands/ha/prefer.ts'
import set from '../../../../commands/ha/set.ts'
import { assignArguments, convertArguments, tokenize } from '../../../../src/syntax/parse.ts'
import { freezeCluster } from '../../../commands/fixtures/read-each-once.ts'
import { GroupSite } from './group-site.ts'

let site: GroupSite
beforeAll(async () => {
  site = await GroupSite.open('9.2')
  await freezeCluster(site.harness)
})
afterAll(() => site.harness.close())

test.each([
  'shop nodes:pve1:2,pve2 restricted:true failback:false',
  'shop order:pve1:2,pve2 strict:true nofailback:true',
  'shop pve1:2,pve2 --strict --nofailback',
  'shop orden:pve1:2,pve2 estricto:sí sin-failback:sí',
])('`%s` means the same in all commands that save a group', (rest) => {
  for (const command of [create, groupSet, prefer]) {
    const args = convertArguments(assignArguments(tokenize(rest), command), command)
    expect(args).toEqual({ name: 'shop', nodes: 'pve1:2,pve2', restricted: true, failback: false })
  }
})

test('a stored request may have the other names', () => {
  const values = { guest: 'web', prefer: 'shop', nofailback: 'false' }
  expect(convertArguments({ values }, set)).toEqual({ guest: 'web', group: 'shop', failback: true })
})

test.each([
  ['ha prefer shop pve1 failback:true nofailback:true', { code: 'twice' }],
  ['ha prefer shop pve1 nofailbak:true', { says: expect.stringContaining('Did you mean nofailback?') }],
])('`%s` is refused', async (line, error) => {
  expect((await site.say(line)).error).toMatchObject(error)
})

test('`ha groups` has at most four buttons however many groups there are, and highlights one', async () => {
  for (const name of ['one', 'two', 'three', 'four']) {
    const { actions = [] } = await site.say('ha groups')
    expect(actions.length).toBeLessThanOrEqual(4)
    expect(actions.filter(({ style }) => style)).toHaveLength(1)
    expect((await site.say(`ha group create ${name} pve1`)).state).toBe('ok')
  }
})

test('`help ha` begins with the groups', async () => {
  const commands = (await site.say('help ha')).table?.rows.map(([command]) => command)
  expect(commands).toEqual(['ha groups', 'ha group create', 'ha group set', 'ha status', 'ha add'])
})
