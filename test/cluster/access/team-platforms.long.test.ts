import { afterAll, expect, onTestFinished, test } from 'vitest'
import { findReach } from '../../../src/app/features/oncall/contacts.ts'
import { openOncall } from '../../../src/app/features/oncall/oncall.ts'
import { openRuntime } from '../../../src/app/runtime.ts'
import { restoreBackup, takeBackup } from '../../../src/engine/store/backup.ts'
import { readOncallContext } from '../../../src/features/incidents/oncall/paging.ts'
import { listEscalationOrder } from '../../../src/features/incidents/oncall/rotation.ts'
import { cardWith, workspace } from '../../chat/slack/installation.ts'
import { TestInstallation } from '../../fixtures/test-installation.ts'
import { startDiscord, textOf } from '../../stand-ins/discord/index.ts'

const [installation, slack, discord] = await Promise.all([
  TestInstallation.start(),
  workspace(),
  startDiscord({ users: [{ name: 'olga' }, { name: 'pedro' }, { name: 'rosa' }], channels: [{ name: 'ops' }] }),
])
afterAll(async () => {
  await installation.close()
  await Promise.all([slack.close(), discord.close()])
})

const onSlack = { slack: { botToken: slack.botToken, appToken: slack.appToken, apiUrl: slack.apiUrl } }
const onDiscord = { discord: { token: discord.token, guilds: [discord.guildId], apiUrl: discord.apiUrl } }
const settings = (chat: object) => ({
  chat: { ...chat, web: { listen: '127.0.0.1:0', signIn: 'none' } },
  roles: [{ role: 'admin', who: [`slack:${slack.users.luis}`, `discord:${discord.users.olga}`, 'web:admin'] }],
  approvals: { access: 0 },
})

async function openWorkerRuntime(prefix: string, chat: object) {
  const runtime = await openRuntime({
    ...(await installation.settingsOf('worker', prefix, settings(chat))),
    name: 'worker',
  })
  onTestFinished(() => runtime.close())
  return runtime
}

test('in Slack, a mention names the person in a command, in a message, and where the app does not escape it', async () => {
  const bot = await installation.bot('slack', settings(onSlack))
  onTestFinished(bot.close)
  const { ana, eva } = slack.users
  const at = { user: 'luis', channel: 'ops' }

  await slack.slash('/pve', `team add <@${eva}|eva>`, at)
  await cardWith(slack, 'ops', 'eva now has the role viewer')
  await slack.mention({ ...at, text: `team add <@${ana}>` })
  await cardWith(slack, 'ops', 'ana now has the role viewer')
  await slack.slash('/pve', 'oncall rotation @eva @ana', at)
  await slack.until(() => slack.ephemerals('luis').some((one) => JSON.stringify(one).includes('eva cannot be on call')))
  await slack.directMessage({ user: 'luis', text: `team remove <@${eva}>` })
  await cardWith(slack, await slack.dm('luis'), 'eva was removed')

  const cards = slack.messages('ops').filter(({ user }) => user !== slack.users.luis)
  expect(JSON.stringify(cards)).not.toMatch(new RegExp(`<@(?:${ana}|${eva})|"user_id":"(?:${ana}|${eva})`))
})

test('in Discord, a mention in an option names the person', async () => {
  const bot = await installation.bot('discord', settings(onDiscord))
  onTestFinished(bot.close)
  const { pedro, rosa } = discord.users
  const shown = (text: string) => discord.until(() => discord.messages('ops').find((one) => textOf(one).includes(text)))
  const at = { user: 'olga', channel: 'ops' }
  await discord.until(() => discord.commands().length > 0)

  await discord.slash('team add', { person: `<@${pedro}>` }, at)
  await shown('pedro now has the role viewer')
  await discord.slash('team add', { person: `<@!${rosa}>` }, at)
  await shown('rosa now has the role viewer')
  await discord.slash('oncall rotation', { people: `<@${rosa}> <@${pedro}>` }, at)
  await discord.until(() => discord.ephemerals('olga').some((one) => textOf(one).includes('rosa cannot be on call')))

  // The typed line is shown as code, where Discord reads no mention.
  const outsideOfCode = discord.messages('ops').map((card) => textOf(card).replace(/`[^`]*`/g, ''))
  expect(outsideOfCode.join('\n')).not.toContain('<@')
})

test('a running worker follows the team and the rotation, which also survive a restart and a restore', async () => {
  const bot = await installation.bot('follow', settings({}))
  const worker = await openWorkerRuntime('follow', {})
  const oncall = openOncall(worker)
  const place = { channel: 'web:general', cluster: 'main' }
  async function say(line: string, title: string) {
    await bot.say('admin', line)
    return bot.card((message) => message.title.includes(title), title)
  }

  const question = await say('team add rosa operator', 'Give rosa')
  await bot.click('admin', question.id, 'confirm')
  await bot.card(({ title }) => title.includes('rosa now has'), 'the role')
  expect(await worker.access.roleOf('web:rosa', place)).toBe('operator')

  await say('oncall rotation rosa admin', 'Rotation: rosa')
  await say('oncall set @rosa', 'rosa is on call')
  const before = await readOncallContext(oncall)
  expect(listEscalationOrder(before.now, before.plan, before.swaps)).toEqual(['rosa', 'web:admin'])
  expect(before.plan.policy.critical[0]?.notify).toEqual(['channel', 'person'])
  expect(findReach(worker.config, 'rosa').accounts).toEqual(['web:rosa'])

  const location = { redis: worker.queueRedis, prefix: 'follow', dataDir: installation.folder }
  const backup = await takeBackup(location)
  await say('team remove rosa', 'rosa was removed')
  expect(await worker.access.roleOf('web:rosa', place)).toBeUndefined()
  const after = await readOncallContext(oncall)
  expect(listEscalationOrder(after.now, after.plan, after.swaps)).toEqual(['web:admin'])

  await bot.close()
  await restoreBackup(location, backup)
  const restarted = await openWorkerRuntime('follow', {})
  expect(restarted.access.whoMay('operator', place)).toContain('rosa')
  expect(restarted.config.oncall.rotation?.everyone).toContain('rosa')
})
