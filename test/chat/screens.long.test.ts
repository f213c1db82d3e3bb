import { afterAll, beforeAll, expect, test } from 'vitest'
import { parseRedisUrl } from '../../src/config.ts'
import { connect } from '../../src/engine/store/redis.ts'
import { setScreenFault } from '../../src/simulator/faults/guest-faults.ts'
import { addGuest } from '../../src/simulator/odd/add-guest.ts'
import { TestInstallation, until, type WorkerProcess } from '../fixtures/test-installation.ts'
import type { Chat } from '../fixtures/web-chat.ts'
import { type DiscordStandIn, startDiscord, textOf } from '../stand-ins/discord/index.ts'
import type { SlackStandIn } from '../stand-ins/slack/index.ts'
import { chatOf, read, workspace } from './slack/installation.ts'

const prefix = 'screens'
/** How every PNG begins in base64. */
const pngStart = 'iVBORw0KGgo'
const notesPassword = 'correct-horse'
const notes = `@everyone root: ${notesPassword}`

let installation: TestInstallation
let slack: SlackStandIn
let discord: DiscordStandIn
let web: Chat
let worker: WorkerProcess
let config: object
const closers: (() => unknown)[] = []
const sentToRedis: string[] = []
const consoleSecrets: string[] = []
const keysSent: unknown[] = []
let afterKey = async () => {}

beforeAll(async () => {
  installation = await TestInstallation.start({ speed: 1, grant: 'setup-with-screens' })
  closers.unshift(() => installation.close())
  const { cluster } = installation.sim
  for (const [index, name] of ['web1', 'web2', 'stalls'].entries()) {
    addGuest(cluster, { vmid: 100 + index, name, node: 'pve2', state: 'running', keys: { description: notes } })
  }
  await cluster.clock.advance(30)
  setScreenFault(cluster, 102, 'stalled')
  cluster.intercept = async ({ path, params }, carryOut) => {
    const reply = await carryOut()
    if (path.endsWith('/vncproxy')) {
      const { password, ticket } = reply.data as { password: string; ticket: string }
      consoleSecrets.push(password, ticket.slice(-40))
    }
    if (path.endsWith('/sendkey')) {
      keysSent.push(params.key)
      await afterKey()
    }
    return reply
  }

  const redis = connect(parseRedisUrl(installation.redis.url)!, 'queue', () => {})
  const monitor = await redis.monitor()
  monitor.on('monitor', (_time, words: string[]) => sentToRedis.push(words.join(' ')))
  closers.unshift(() => [redis, monitor].map((connection) => connection.disconnect()))

  slack = await workspace()
  closers.unshift(() => slack.close())
  discord = await startDiscord({ users: [{ name: 'eva', locale: 'en-US' }], channels: [{ name: 'ops' }] })
  closers.unshift(() => discord.close())
  const base = chatOf(slack)
  config = {
    chat: { ...base.chat, discord: { token: discord.token, guilds: [discord.guildId], apiUrl: discord.apiUrl } },
    roles: [...base.roles, { role: 'operator', who: [`discord:${discord.users.eva}`, 'web:operator'] }],
  }
  worker = await installation.worker(prefix, config)
  const bot = await installation.bot(prefix, config)
  closers.unshift(() => bot.close())
  web = bot
})

afterAll(async () => {
  for (const close of closers) await close()
})

const slackFiles = (channel: string) =>
  slack.messages(channel).flatMap((message) => [message, ...message.replies].flatMap(({ files }) => files))

test('web chat: pictures of one VM at the same time all arrive, and Redis never has one in clear', async () => {
  await Promise.all([1, 2, 3].map(() => web.say('operator', 'vm screen web1')))
  const listPictures = async () => (await web.messages()).filter(({ message }) => message.image)
  await until(async () => (await listPictures()).length === 3, 'three pictures')

  for (const listed of await listPictures()) {
    expect(listed).toMatchObject({ onlyTo: 'web:operator' })
    expect(listed.message.image!.url).toContain(`data:image/png;base64,${pngStart}`)
  }
  expect(sentToRedis.filter((line) => line.includes(pngStart))).toEqual([])
})

test('Slack: the picture is a direct message, Wake answers there, and Share posts to the channel', async () => {
  const direct = await slack.dm('ana')
  await slack.slash('/pve', 'vm pantalla web1', { user: 'ana', channel: 'ops' })
  const card = await slack.until(() => slack.messages(direct).find((one) => read(one).includes('Pantalla de VM 100')))
  await slack.until(() => slack.messages(direct).some(({ files }) => files.length === 1))

  await slack.click({ user: 'ana', target: card, actionId: 'Despertar' })
  await slack.until(() => slackFiles(direct).length === 2)
  expect(keysSent.splice(0)).toEqual(['shift'])
  expect(slackFiles('ops')).toEqual([])
  expect(sentToRedis.filter((line) => line.includes(pngStart))).toEqual([])

  await slack.click({ user: 'ana', target: card, actionId: 'Compartir' })
  await slack.until(() => slackFiles('ops').length === 1)
  expect(slack.violations).toEqual([])
})

test('Slack: with closed direct messages the person is told, and the channel gets nothing', async () => {
  const fileCount = slackFiles('ops').length
  slack.archiveChannel(slack.users.luis!)
  await slack.slash('/pve', 'vm screen web2', { user: 'luis', channel: 'ops' })

  await slack.until(() => slack.ephemerals('luis').some((one) => read(one).includes('Allow direct messages')))
  expect(slackFiles('ops')).toHaveLength(fileCount)
  expect(slack.messages('ops').filter((one) => read(one).includes('VM 101'))).toEqual([])
})

test('Discord: the picture is ephemeral until it is shared', async () => {
  await discord.slash('vm-screen', { guest: 'web2' }, { user: 'eva', channel: 'ops' })
  const card = await discord.until(() => discord.ephemerals('eva').find(({ files }) => files.length === 1))
  expect(textOf(card)).toContain('Screen of VM 101')
  expect(discord.messages('ops').flatMap(({ files }) => files)).toEqual([])

  await discord.click({ user: 'eva', message: card, button: 'Share' })
  await discord.until(() => discord.messages('ops').some(({ files }) => files.length === 1))
  expect(discord.violations).toEqual([])
})

test('Notes reach only their asker in each chat, and Redis never has them in clear', async () => {
  const shown = await web.answerTo('operator', 'vm show web1 notes:true', 'notes')
  expect([shown.quote, shown.image]).toEqual([notes, undefined])
  expect((await web.messages('notes')).at(-1)).toMatchObject({ onlyTo: 'web:operator' })

  await slack.slash('/pve', 'porqué web1', { user: 'ana', channel: 'ops' })
  const target = await slack.until(() => slack.messages('ops').find((one) => JSON.stringify(one).includes('Notas')))
  await slack.click({ user: 'ana', target, actionId: 'Notas' })
  await slack.until(() => slack.ephemerals('ana').some((one) => read(one).includes(notesPassword)))

  await discord.slash('why', { guest: 'web1' }, { user: 'eva', channel: 'ops' })
  const message = await discord.until(() => discord.messages('ops').find((one) => textOf(one).includes('web1')))
  await discord.click({ user: 'eva', message, button: 'Notes' })
  await discord.until(() => discord.ephemerals('eva').some((one) => textOf(one).includes(notesPassword)))

  const written = JSON.stringify([sentToRedis, worker.log, slack.messages('ops'), discord.messages('ops')])
  expect([notesPassword, btoa(notes)].filter((secret) => written.includes(secret))).toEqual([])
  expect([...slack.violations, ...discord.violations]).toEqual([])
})

test('a console that stalls gets its cause, and holds up no other VM', async () => {
  await web.say('operator', 'vm screen stalls', 'slow')
  expect((await web.answerTo('operator', 'vm screen web2')).image).toBeDefined()
  await web.card(({ error }) => error?.code === 'screen-stalled', 'the cause', 'slow')
})

test('a worker that is killed after it has sent a key leaves it sent once', async () => {
  const { log } = worker
  afterKey = () => worker.kill9()
  await web.say('operator', 'vm key web1 enter', 'keys')
  await until(() => keysSent.length === 1, 'the key')
  afterKey = async () => {}

  worker = await installation.worker(prefix, config)
  await installation.expireLocks(prefix)
  await web.card(({ title }) => title.startsWith('It is unknown whether enter reached'), 'the answer', 'keys')
  expect((await web.answerTo('operator', 'vm screen web1', 'keys')).image).toBeDefined()
  expect(keysSent.splice(0)).toEqual(['ret'])

  expect(consoleSecrets.length).toBeGreaterThan(10)
  const written = [...sentToRedis, ...log, ...worker.log, JSON.stringify([slack.calls(), discord.messages('ops')])]
  expect(consoleSecrets.filter((secret) => written.some((line) => line.includes(secret)))).toEqual([])
})

test('a token without VM.Console gets the line that grants it, and no key is sent', async () => {
  const { access } = installation.sim.cluster.nodes[0]!.config
  access.roles.set('NoConsole', new Set(['VM.Audit', 'Sys.Audit']))
  for (const entry of access.acl) entry.roleid = 'NoConsole'

  for (const line of ['vm screen web1', 'vm key web1 enter']) {
    const { error } = await web.answerTo('operator', line)
    expect(error).toMatchObject({ code: 'screen-privilege', hint: expect.stringMatching(/`pveum role .*VM\.Console/) })
  }
})
