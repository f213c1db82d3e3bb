/** Who gets `slack:*` and the user groups of the workspace. */
import { expect, onTestFinished, test } from 'vitest'
import { openClients } from '../../../src/chat/slack/clients.ts'
import { Secret } from '../../../src/core/secret.ts'
import { workspace } from './installation.ts'

test('only full members of our own workspace have groups', async () => {
  const slack = await workspace({
    users: [
      { name: 'ana' },
      { name: 'luis' },
      { name: 'guest', isRestricted: true },
      { name: 'visitor', isUltraRestricted: true },
      { name: 'stranger', isStranger: true },
      { name: 'robot', isBot: true },
      { name: 'deactivated', deleted: true },
    ],
    usergroups: [{ id: 'S1', handle: 'ops', users: ['luis', 'guest', 'stranger'] }],
  })
  onTestFinished(() => slack.close())
  const log = { info: () => {}, warn: () => {}, error: () => {} }
  const names = { members: true, groups: true }
  const { membership } = openClients({ botToken: new Secret(slack.botToken), apiUrl: slack.apiUrl, log, names })
  const groupsOf = (name: string) => membership.groupsOf(`slack:${slack.users[name]}`)

  expect(await groupsOf('ana')).toEqual(['slack:*'])
  expect(await groupsOf('luis')).toEqual(['slack:*', 'slack:group:S1'])
  for (const name of ['guest', 'visitor', 'stranger', 'robot', 'deactivated']) {
    expect(await groupsOf(name), name).toEqual([])
  }
  expect(await membership.groupsOf('slack:U0NOBODY0')).toEqual([])
  expect(await membership.groupsOf('discord:1')).toEqual([])
})
