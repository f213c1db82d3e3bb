import { afterAll, beforeAll, expect, test } from 'vitest'
import { Secret } from '../../../../src/core/secret.ts'
import { type RunningSim, startSim } from '../../../../src/simulator/sim.ts'
import { cardWith, openModal, read, workspace } from '../../../chat/slack/installation.ts'
import { type DiscordStandIn, startDiscord, textOf } from '../../../stand-ins/discord/index.ts'
import type { SlackStandIn } from '../../../stand-ins/slack/index.ts'
import { until } from '../../../until.ts'
import { asRealCluster, type CourseBot, startCourseBot } from './course-bot.ts'

let real: RunningSim
let slack: SlackStandIn
let discord: DiscordStandIn
let course: CourseBot

/** In Slack a student without any role; in Discord an admin of the real cluster who also studies. */
beforeAll(async () => {
  real = await startSim({ port: 0, seed: 1 })
  slack = await workspace()
  discord = await startDiscord({ users: [{ name: 'eva', locale: 'en-US' }], channels: [{ name: 'ops' }] })
  course = await startCourseBot({
    clusters: asRealCluster(real),
    chat: {
      slack: { botToken: new Secret(slack.botToken), appToken: new Secret(slack.appToken), apiUrl: slack.apiUrl },
      discord: { token: new Secret(discord.token), guilds: [discord.guildId], commands: 'all', apiUrl: discord.apiUrl },
    },
    roles: [{ role: 'admin', who: [`discord:${discord.users.eva}`] }],
    classroom: { students: ['slack:*'], teachers: [`slack:${slack.users.luis}`], size: 5 },
  })
})
afterAll(async () => {
  for (const running of [course, slack, discord, real]) await running.close()
})

test('Slack: a lesson in direct messages, in Spanish, with a dialog and an incident', async () => {
  const channel = await slack.dm('ana')
  const write = (text: string) =>
    slack.event({ type: 'message', channel_type: 'im', channel, user: slack.users.ana, text })
  const card = (text: string) => cardWith(slack, channel, text)
  await slack.slash('/pve', 'learn start', { user: 'ana', channel: 'ops' })
  const lesson = await card('Por qué converger')
  await slack.until(() => slack.ephemerals('ana').some((shown) => read(shown).includes('mensajes directos')))
  await write('learn speed 50')
  await write('vm iniciar db1')
  await slack.slash('/pve', 'vm migrate web1 pve2', { user: 'ana', channel })
  await until(
    () => slack.messages(channel).filter(({ text }) => /^✅.*\((?:db1|web1)\)/.test(text)).length === 2,
    'both jobs',
  )
  await slack.click({ user: 'ana', target: lesson, actionId: 'Comprobar' })
  await slack.click({ user: 'ana', target: await card('Tarea cumplida'), actionId: 'run.learn.answer.b' })
  await card('Aprobaste la lección 1')

  await openModal(slack, 'vm create disk:8G', { user: 'ana', channel })
  await card('Crear una VM')
  await slack.submit({ user: 'ana', values: { name: 'tienda' } })
  await card('(tienda) creada')
  await write('learn cut pve2')
  await card('pve2 fuera de línea')
  for (const message of slack.messages(channel)) expect(read(message)).toContain('SIMULADO')
  expect(slack.messages('ops')).toEqual([])
  expect(slack.violations).toEqual([])
})

test('Discord: a lesson in direct messages, while the channel stays real', async () => {
  const [inChannel, direct] = [
    { user: 'eva', channel: 'ops' },
    { user: 'eva', channel: 'dm-eva' },
  ]
  const card = (text: RegExp, channel = 'dm-eva') =>
    until(() => discord.messages(channel).find((one) => text.test(textOf(one))), String(text))
  const learn = await discord.until(() =>
    discord.commands().find(({ name, guild_id }) => name === 'learn' && !guild_id),
  )
  expect(learn.contexts).toEqual([1])
  await discord.slash('learn start', {}, inChannel)
  await discord.until(() => discord.calls('create_dm').some(({ outcome }) => outcome === 'ok'))
  const lesson = await card(/Why converge/)
  await discord.slash('learn speed', { speed: 50 }, direct)
  // Its answer shows that the cluster of the lesson is ready.
  await card(/✅.*50/)
  expect((await discord.autocomplete('vm start', { guest: 'db' }, 'guest', direct)).choices).toHaveLength(1)
  expect((await discord.autocomplete('vm start', { guest: 'db' }, 'guest', inChannel)).choices).toEqual([])
  await discord.slash('vm start', { guest: 'db1' }, direct)
  await discord.slash('vm migrate', { guest: 'web1', node: 'pve2' }, direct)
  await Promise.all([card(/✅.*VM.*db1/), card(/✅.*VM.*web1/)])
  await discord.click({ user: 'eva', message: lesson, button: 'Check' })
  await discord.click({ user: 'eva', message: await card(/Task done/), button: 'run.learn.answer.b' })
  await card(/passed lesson 1/)
  for (const message of discord.messages('dm-eva')) expect(textOf(message)).toContain('SIMULATED')

  await discord.slash('vm show', { guest: '9000' }, inChannel)
  expect(textOf(await card(/9000/, 'ops'))).not.toContain('SIMULATED')
  await discord.slash('class export', {}, direct)
  expect((await card(/Results of the class/)).files).toEqual(['results.csv'])
  await discord.slash('class export', { what: 'grades' }, direct)
  expect((await card(/Gradebook of the class/)).files).toEqual(['grades.xlsx'])
  expect(real.cluster.nodes.flatMap(({ tasks }) => tasks)).toEqual([])
  expect(discord.violations).toEqual([])
})

test('a teacher in Discord reads the course of a student in Slack, who has been told so', async () => {
  await cardWith(slack, await slack.dm('ana'), 'Tu docente puede leer tu curso')
  await discord.slash('class chat', { student: `slack:${slack.users.ana}` }, { user: 'eva', channel: 'dm-eva' })

  const chat = await until(
    () =>
      discord
        .messages('dm-eva')
        .map(textOf)
        .find((text) => text.includes('Chat of')),
    'the chat',
  )
  expect(chat).toMatch(/: learn cut pve2\n.*pve2 fuera de línea/s)
  expect(discord.violations).toEqual([])
})

test('grades that are asked for in a channel are shown to the teacher alone', async () => {
  await discord.slash('class grades', {}, { user: 'eva', channel: 'ops' })
  await discord.until(() => discord.ephemerals('eva').some((one) => textOf(one).includes('Grades of the class')))
  expect(discord.messages('ops').map(textOf).join()).not.toContain('Grades of the class')
  expect(discord.violations).toEqual([])
})

test("a teacher's message reaches the direct messages in Slack", async () => {
  await discord.slash('class say', { text: 'Five minutes left, @everyone' }, { user: 'eva', channel: 'ops' })
  const card = await cardWith(slack, await slack.dm('ana'), 'Mensaje de')
  expect(read(card)).toContain('Five minutes left, @everyone')
  expect(slack.violations).toEqual([])
})

test('a teacher in Slack sees the grades in private, and gets the workbook', async () => {
  await slack.slash('/pve', 'class grades', { user: 'luis', channel: 'ops' })
  await slack.until(() => slack.ephemerals('luis').some((shown) => read(shown).includes('✓')))
  expect(slack.messages('ops')).toEqual([])

  const channel = await slack.dm('luis')
  await slack.slash('/pve', 'class export grades', { user: 'luis', channel })
  await until(() => JSON.stringify(slack.messages(channel)).includes('.xlsx'), 'the workbook')
  expect(slack.violations).toEqual([])
})

test('Slack: the button of an export sends the file to direct messages, and the channel gets nothing', async () => {
  const channel = await slack.dm('luis')
  const privateCard = (text: string) =>
    slack.until(() => slack.ephemerals('luis').find((one) => read(one).includes(text)))

  await slack.slash('/pve', 'class progress', { user: 'luis', channel: 'ops' })
  await slack.click({ user: 'luis', target: await privateCard('places taken'), actionId: 'Export results' })

  await until(() => JSON.stringify(slack.messages(channel)).includes('results.csv'), 'the file')
  await privateCard('your direct messages')
  expect(slack.messages('ops')).toEqual([])
  expect(slack.violations).toEqual([])
})

test('Discord: the button of an export shows the file to the teacher alone', async () => {
  const publicCount = discord.messages('ops').length
  const privateCard = (text: string) =>
    discord.until(() => discord.ephemerals('eva').find((one) => textOf(one).includes(text)))

  await discord.click({ user: 'eva', message: await privateCard('Grades of the class'), button: 'Export gradebook' })
  await discord.slash('class export', {}, { user: 'eva', channel: 'ops' })

  expect((await privateCard('Gradebook of the class')).files).toEqual(['grades.xlsx'])
  expect((await privateCard('Results of the class')).files).toEqual(['results.csv'])
  expect(discord.messages('ops')).toHaveLength(publicCount)
  expect(discord.violations).toEqual([])
})

test('results that a sentence asks for are as private as those of the exact command', async () => {
  const countCards = () => slack.ephemerals('luis').filter((one) => read(one).includes('places taken')).length
  const countBefore = countCards()

  await slack.slash('/pve', 'class progress for me please', { user: 'luis', channel: 'ops' })
  await slack.until(() => countCards() > countBefore)
  expect(slack.messages('ops')).toEqual([])
})
