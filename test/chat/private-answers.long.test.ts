/** Answers that need more than the role viewer, and replies to a user without a role, in Slack and Discord. */
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { TestInstallation } from '../fixtures/test-installation.ts'
import { startDiscord, textOf } from '../stand-ins/discord/index.ts'
import { chatOf, read, workspace } from './slack/installation.ts'

let installation: TestInstallation

beforeAll(async () => {
  installation = await TestInstallation.start()
})
afterAll(() => installation.close())

test('Slack shows them to the asker alone, also after a mention, in a pasted block and as a file', async () => {
  const slack = await workspace()
  onTestFinished(() => slack.close())
  const bot = await installation.bot(
    'slack',
    chatOf(slack, { roles: [{ role: 'admin', who: [`slack:${slack.users.luis}`] }] }),
  )
  const privately = (user: string, text: string) =>
    slack.until(() => slack.ephemerals(user).find((shown) => read(shown).includes(text)))
  const luis = { user: 'luis', channel: 'ops' }

  await slack.mention({ user: 'eva', channel: 'ops', text: 'whoami' })
  await privately('eva', 'You are')
  await slack.slash('/pve', 'vm list', { user: 'eva', channel: 'ops' })
  await privately('eva', 'needs the role')

  await slack.slash('/pve', 'node log pve1', luis)
  await privately('luis', 'pve1')
  await slack.mention({ ...luis, text: 'node list\nteam list' })
  await privately('luis', 'Team')
  await slack.slash('/pve', 'audit export', luis)
  const direct = await slack.dm('luis')
  await slack.until(() => JSON.stringify(slack.messages(direct)).includes('audit.'))

  await slack.slash('/pve', 'storage add s1 type:cifs password:hunter4x', luis)
  await privately('luis', 'looks like a password')
  expect(JSON.stringify(slack.ephemerals('luis'))).not.toContain('hunter4x')

  // Only the list of nodes is for the channel. A slow answer's progress note is deleted once the answer is there.
  const listCards = () => slack.messages('ops').filter((message) => read(message) !== '')
  await slack.until(() => listCards().length === 1)
  expect(read(listCards()[0])).toContain('pve3')
  expect(slack.violations).toEqual([])
  await bot.close()
})

test('Discord shows them to the asker alone, also in a pasted block and as a file', async () => {
  const users = ['luis', 'eva'].map((name) => ({ name, locale: 'en-US' }))
  const discord = await startDiscord({ users, channels: [{ name: 'ops' }] })
  onTestFinished(() => discord.close())
  const bot = await installation.bot('discord', {
    chat: { discord: { token: discord.token, guilds: [discord.guildId], apiUrl: discord.apiUrl } },
    roles: [{ role: 'admin', who: [`discord:${discord.users.luis}`] }],
  })
  const privately = (user: string, text: string) =>
    discord.until(() => discord.ephemerals(user).find((shown) => textOf(shown).includes(text)))
  const luis = { user: 'luis', channel: 'ops' }

  await discord.slash('pve', { line: 'whoami' }, { user: 'eva', channel: 'ops' })
  await privately('eva', 'You are')
  await discord.slash('pve', { line: 'vm list' }, { user: 'eva', channel: 'ops' })
  await privately('eva', 'needs the role')

  await discord.slash('pve', { line: 'node log pve1' }, luis)
  await privately('luis', 'Log of pve1')
  await discord.slash('pve', { line: 'node list /pve team list' }, luis)
  await privately('luis', 'Team')
  await discord.slash('pve', { line: 'audit export' }, luis)
  await discord.until(() =>
    discord.ephemerals('luis').find(({ files }) => files.some((name) => name.includes('audit'))),
  )

  await discord.slash('pve', { line: 'storage add s1 type:cifs password:hunter4x' }, luis)
  await privately('luis', 'looks like a password')
  expect(JSON.stringify(discord.ephemerals('luis'))).not.toContain('hunter4x')

  await discord.until(() => discord.messages('ops').length === 1)
  expect(textOf(discord.messages('ops')[0]!)).toContain('pve3')
  expect(discord.violations).toEqual([])
  await bot.close()
})
