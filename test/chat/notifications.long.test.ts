/** Who is notified and who is named, through the real bot and worker and both platforms. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { forbidden } from '../../src/simulator/base/fault.ts'
import { TestInstallation } from '../fixtures/test-installation.ts'
import type { Chat } from '../fixtures/web-chat.ts'
import { type DiscordStandIn, startDiscord, textOf } from '../stand-ins/discord/index.ts'
import { elementsOf, type SlackStandIn } from '../stand-ins/slack/index.ts'
import { cardWith, read, workspace } from './slack/installation.ts'

let installation: TestInstallation
let slack: SlackStandIn
let discord: DiscordStandIn
let web: Chat
let running: { close(): Promise<void> }[] = []

beforeAll(async () => {
  ;[installation, slack, discord] = await Promise.all([
    TestInstallation.start({ speed: 50 }),
    workspace({ usergroups: [{ id: 'SOPS', handle: 'ops', users: [] }] }),
    startDiscord({
      roles: ['ops'],
      users: [
        { name: 'luis', locale: 'en-US' },
        { name: 'mia', locale: 'en-US' },
      ],
      channels: [{ name: 'ops' }],
    }),
  ])
  const { botToken, appToken, apiUrl } = slack
  const operators = ['luis', `slack:${slack.users.eva}`, `discord:${discord.users.mia}`, 'web:operator']
  const settings = {
    chat: {
      slack: { botToken, appToken, apiUrl },
      discord: { token: discord.token, guilds: [discord.guildId], apiUrl: discord.apiUrl },
      web: { listen: '127.0.0.1:0', signIn: 'none' },
    },
    channels: [{ cluster: 'main', post: [`slack:${slack.channels.ops}`, `discord:${discord.channels.ops}`] }],
    people: [{ name: 'luis', ids: [`slack:${slack.users.luis}`, `discord:${discord.users.luis}`] }],
    roles: [
      { role: 'operator', who: [...operators, 'slack:group:SOPS', `discord:role:${discord.roles.ops}`] },
      { role: 'viewer', who: [`slack:${slack.users.ana}`] },
    ],
  }
  const bot = await installation.bot('notified', settings, { tempo: 20 })
  running = [await installation.localWorker('notified', settings), bot]
  web = bot
})

afterAll(async () => {
  await Promise.all(running.map((one) => one.close()))
  await Promise.all([slack?.close(), discord?.close()])
  await installation?.close()
  expect([slack.violations, discord.violations]).toEqual([[], []])
})

const eva = { user: 'eva', channel: 'ops' }
const waitMs = 20_000

/** A thread has the id of its message, once something was posted there. */
function threadOf({ id }: { id: string }): ReturnType<DiscordStandIn['messages']> {
  const isOpen = discord
    .calls('create_message')
    .some(({ params, outcome }) => params.channel_id === id && outcome === 'ok')
  return isOpen ? discord.messages(id) : []
}

/** The new messages in Slack that mention anybody, and contain a text. */
const slackMentions = (text: string): string[] =>
  slack
    .messages('ops')
    .flatMap((message) => [message, ...message.replies])
    .filter((message) => /<(?:@|!(?!date))/.test(message.text + read(message)) && message.text.includes(text))
    .map((message) => message.text)

test('the card of a change names the person as the platform knows them, and the line', async () => {
  await slack.slash('/pve', '`vm create name:victim node:pve1 disk:1G`', eva)
  const card = await cardWith(slack, 'ops', '(victim) created')

  expect(read(card)).toMatch(/eva.*vm create name:victim node:pve1 disk:1G/i)
})

test('a form that was sent shows the line with its values', async () => {
  await web.say('operator', 'vm create disk:1G', 'forms')
  const form = await web.card(({ form }) => form !== undefined, 'the form', 'forms')
  await web.click('operator', form.id, 'form.submit', { name: 'formed' })
  const { message } = await web.card(({ state }) => state === 'ok', 'the result', 'forms')

  expect(message.request).toEqual({ by: 'operator', line: 'vm create disk:1G name:formed' })
})

test('each approver is mentioned once on one platform, also if the confirmation is delivered again', async () => {
  await slack.slash('/pve', 'vm delete victim', eva)
  const card = await slack.until(() =>
    slack.messages('ops').find((one) => elementsOf(one).some(({ actionId }) => actionId.startsWith('confirm:'))),
  )
  slack.dropAfterProcessing('chat.postMessage')
  await slack.redeliver(await slack.click({ user: 'eva', target: card, actionId: 'confirm:' }))
  const copy = await discord.until(() => discord.messages('ops').find((one) => textOf(one).includes('victim')), waitMs)
  const note = await discord.until(() => threadOf(copy).find((one) => one.content === ''), waitMs)
  await slack.click({ user: 'luis', target: card, actionId: 'approve:' })
  await slack.until(() => card.text.startsWith('✅'), waitMs)

  expect(slackMentions('victim')).toEqual([
    expect.stringMatching(`^<@${slack.users.luis}> <!subteam\\^SOPS> ℹ️ eva needs your approval: Delete`),
  ])
  expect(note.pings).toEqual([`<@${discord.users.mia}>`, `<@&${discord.roles.ops}>`])
  expect([copy.pings, discord.messages(copy.id).length]).toEqual([[], 1])
  expect(textOf(copy)).toContain('eva: `/vm delete guest:victim`')
})

test('a failed job mentions its requester in Discord', async () => {
  installation.sim.cluster.intercept = async ({ method, path }, carryOut) => {
    if (method !== 'POST' || !path.endsWith('/qemu')) return carryOut()
    throw forbidden('/vms, VM.Allocate')
  }
  await discord.slash('vm create', { name: 'doomed', disk: '1G' }, { user: 'mia', channel: 'ops' })
  const card = await discord.until(() => discord.messages('ops').find((one) => /❌.*doomed/s.test(textOf(one))), waitMs)
  const note = await discord.until(() => threadOf(card)[0], waitMs)
  delete installation.sim.cluster.intercept

  expect([card.pings, note.pings]).toEqual([[], [`<@${discord.users.mia}>`]])
})

test('what somebody types into a line that cards show mentions nobody', async () => {
  await slack.slash('/pve', `oncall maintenance pve1 for:1h why:"&lt;!channel&gt; &lt;@${slack.users.ana}&gt;"`, eva)
  const card = await cardWith(slack, 'ops', 'oncall maintenance pve1')
  await slack.until(() => card.text.startsWith('✅'), waitMs)

  expect(JSON.stringify(card)).not.toMatch(/<!channel>|<@/)
})
