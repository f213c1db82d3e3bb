import { afterAll, beforeAll, expect, test } from 'vitest'
import { openWriters } from '../../../src/app/clusters.ts'
import { openIncidents } from '../../../src/app/features/incidents/incidents.ts'
import { startIncidentUpdaters } from '../../../src/app/features/incidents/updaters.ts'
import { startOncall } from '../../../src/app/features/oncall/oncall.ts'
import { openEventLog } from '../../../src/app/features/watch/watch.ts'
import { localMembership } from '../../../src/app/membership.ts'
import { openRuntime } from '../../../src/app/runtime.ts'
import { loadConfig, parseRedisUrl, readEnvironment } from '../../../src/config.ts'
import type { ClusterEvent, EventKind } from '../../../src/core/cluster-events.ts'
import { severityOf } from '../../../src/features/watch/severity.ts'
import { newState } from '../../../src/features/watch/state.ts'
import { visibleText } from '../../card-text.ts'
import { cardWith, read, workspace } from '../../chat/slack/installation.ts'
import { TestInstallation } from '../../fixtures/test-installation.ts'
import { buttonsIn, type DiscordStandIn, startDiscord, textOf } from '../../stand-ins/discord/index.ts'
import type { SlackStandIn } from '../../stand-ins/slack/index.ts'

let installation: TestInstallation
let slack: SlackStandIn
let discord: DiscordStandIn

beforeAll(async () => {
  installation = await TestInstallation.start()
  slack = await workspace()
  discord = await startDiscord({
    users: [
      { name: 'luis', locale: 'en-US' },
      { name: 'eva', locale: 'en-US' },
    ],
    channels: [{ name: 'ops' }],
  })
})

afterAll(async () => {
  await Promise.all([discord.close(), slack.close()])
  await installation.close()
})

const settings = () => ({
  chat: {
    slack: { botToken: slack.botToken, appToken: slack.appToken, apiUrl: slack.apiUrl },
    discord: { token: discord.token, guilds: [discord.guildId], apiUrl: discord.apiUrl },
    web: { listen: '127.0.0.1:0', signIn: 'none' },
  },
  channels: [
    { cluster: 'main', post: [`slack:${slack.channels.ops}`], language: 'es' },
    { cluster: 'main', post: [`discord:${discord.channels.ops}`, 'web:ops'] },
  ],
  people: [
    { name: 'ana', ids: [`slack:${slack.users.ana}`], language: 'es' },
    { name: 'luis', ids: [`discord:${discord.users.luis}`, 'web:luis'] },
  ],
  roles: [
    // In the channel of the card, and so also in the direct message that notifies her.
    { role: 'operator', who: ['ana'], channels: [`slack:${slack.channels.ops}`] },
    { role: 'operator', who: ['luis'] },
    { role: 'viewer', who: [`discord:${discord.users.eva}`, `slack:${slack.users.eva}`, 'web:eva'] },
  ],
  oncall: {
    rotation: { everyone: ['ana', 'luis'], handoff: 'mon 09:00' },
    policy: { critical: [{ after: '0s', notify: ['channel', 'person', 'next'] }] },
  },
})

/** The part of a worker that handles incidents and notifies people, and a way to add events to the watcher's log. */
async function startIncidentWorker(prefix: string) {
  const env = await installation.environment(prefix, settings())
  const environment = {
    ...readEnvironment({ ...env, LOG_LEVEL: 'silent' }),
    redis: parseRedisUrl(installation.redis.url),
  }
  const config = loadConfig({ role: 'worker', env })
  const key = Buffer.from(env.QUORUM_KEY!, 'hex')
  const runtime = await openRuntime({ config, environment, key, name: 'worker', membership: localMembership(true) })
  const updaters = startIncidentUpdaters(runtime, openWriters(runtime), false)
  const oncall = startOncall(runtime, openIncidents(runtime, false))
  const log = openEventLog(runtime, 'main')
  const report = async (kind: EventKind, more: Partial<ClusterEvent>) => {
    const at = new Date(Date.UTC(2026, 0, 1)).toISOString()
    const event = { kind, cluster: 'main', key: kind, severity: severityOf({ kind, ...more }), at, ...more }
    const lease = await log.acquireLease('test', 60_000)
    expect(await log.append(lease!, await log.loadState(), newState(0, 0, 0), [event])).not.toBe('conflict')
  }
  const close = async () => {
    await Promise.all([oncall.close(), ...updaters.map((one) => one.stop())])
    await runtime.close()
  }
  return { report, close }
}

const onDiscord = (part: string) =>
  discord.until(() => discord.messages('ops').find((message) => textOf(message).includes(part)), 20_000)

test('an incident on Slack, Discord and the web: what people do on one platform is shown on all', async () => {
  const bot = await installation.bot('platforms', settings())
  const { report, close } = await startIncidentWorker('platforms')
  await report('node.lost', { node: 'pve1' })
  const onSlack = await cardWith(slack, 'ops', 'Nodo pve1 fuera de línea')
  const inDiscord = await onDiscord('Node pve1 offline')
  const web = await bot.card(({ incident }, { threadId }) => incident !== undefined && !threadId, 'the card', 'ops')
  const id = web.message.incident!

  // The people on call get a direct message, and can act there.
  const dm = await slack.dm('ana')
  const anaMessage = await cardWith(slack, dm, 'Nodo pve1 fuera de línea')
  await discord.until(() => discord.calls('create_dm').length > 0, 20_000)
  const luisMessage = await discord.until(() => discord.messages('dm-luis')[0], 20_000)
  expect(textOf(luisMessage)).toContain('Node pve1 offline')
  for (const proof of ['ana en Slack', 'luis en Discord'])
    await slack.until(() => cardOf(onSlack.ts)?.replies.some((reply) => read(reply).includes(proof)))
  await slack.click({ user: 'ana', target: anaMessage, actionId: 'ack' })
  await discord.until(() => textOf(inDiscord).includes('acknowledged by ana'))
  await discord.until(() => textOf(luisMessage).includes('acknowledged by ana'))
  await slack.until(() => read(slack.messages(dm)[0]).includes('reconocido por ana'))
  await slack.until(() => read(cardOf(onSlack.ts)).includes('reconocido por ana'))
  const acked = await bot.card(
    ({ incident, actions }, { threadId }) =>
      incident === id && actions?.at(-1)?.id === 'run.incident.take' && !threadId,
    'the acknowledgement',
    'ops',
  )
  expect(acked.message.actions?.map((action) => action.id)).toEqual([
    'run.node.recover.pve1',
    'note',
    'run.page.handover',
    'run.incident.take',
  ])
  expect(visibleText(acked.message)).toContain('Use the power button or the BMC of pve1')

  expect(await bot.click('luis', web.id, 'ack')).toBe(202)
  const late = await bot.card(({ error }) => error?.code === 'already-acknowledged', 'who was first', 'ops')
  expect(late.message.error?.says).toContain('Already acknowledged by ana')
  expect(await bot.click('eva', web.id, 'ack')).toBe(202)
  const refused = await bot.card(({ error }) => error?.code === 'not-allowed', 'who may', 'ops')
  expect(refused.message.error?.hint).toContain('luis')

  await discord.click({ user: 'luis', message: inDiscord, button: 'note:' })
  expect(discord.modal('luis')).toMatchObject({ title: 'Add a note' })
  await discord.submitModal({ user: 'luis', values: { text: 'the switch was off' } })
  await slack.click({ user: 'ana', target: anaMessage, actionId: 'note' })
  const view = await slack.until(() => slack.view('ana'))
  expect(view.title).toBe('Agregar una nota')
  await slack.submit({ user: 'ana', values: { text: 'ya tiene luz' } })
  const note = (text: string) => bot.card(({ title }) => title.includes(text), text, 'ops')
  expect((await note('Note by luis: the switch was off')).threadId).toBe(web.id)
  expect((await note('Note by ana: ya tiene luz')).threadId).toBe(web.id)
  expect(await bot.click('luis', web.id, 'note', { text: 'from the page' })).toBe(202)
  await note('Note by luis: from the page')
  expect(await bot.click('luis', web.id, 'note')).toBe(202)
  const form = await bot.card(({ form: asks }) => asks !== undefined, 'the form', 'ops')
  expect(form.message.form?.fields.filter(({ required }) => required).map(({ name }) => name)).toContain('text')
  expect(await bot.click('luis', form.id, 'form.submit', { text: 'by the form' })).toBe(202)
  await note('Note by luis: by the form')

  // pve1 is still offline, so that resolving asks first.
  await discord.click({ user: 'luis', message: luisMessage, button: 'resolve:' })
  const asks = await discord.until(() =>
    discord.messages('dm-luis').find(({ components }) => JSON.stringify(components).includes('confirm:')),
  )
  await discord.click({ user: 'luis', message: asks, button: 'confirm:' })
  await slack.until(() => read(slack.messages(dm)[0]).includes('resuelto por luis'))
  await discord.until(() => buttonsIn(luisMessage.components).length === 0)
  await slack.until(() => read(cardOf(onSlack.ts)).includes('resuelto por luis'))
  await discord.until(() => buttonsIn(inDiscord.components).length === 0)
  await bot.say('luis', `incident export ${id} json`, 'ops')
  const exported = await bot.card(({ title }) => title === `Export of incident ${id}`, 'the export', 'ops')
  const whole = JSON.parse(exported.message.log!.join('\n')) as { mtta: number; mttr: number; timeline: object[] }
  expect(whole).toMatchObject({ id, state: 'resolved', mtta: expect.any(Number), mttr: expect.any(Number) })
  expect(whole.timeline).toHaveLength(9)
  // Ana is told of the end in a new message. Luis isn't, since he has resolved it.
  await slack.until(() => read(slack.messages(dm)[1]).includes('resuelto por luis'))
  expect([slack.messages(dm).length, discord.messages('dm-luis').length]).toEqual([2, 2])
  const roots = slack.messages('ops').filter(({ threadTs }) => !threadTs)
  expect(roots).toHaveLength(1)
  expect([discord.violations, slack.violations]).toEqual([[], []])
  await close()
  await bot.close()

  function cardOf(ts: string) {
    return slack.messages('ops').find((message) => message.ts === ts)
  }
})

test('an incident is handed from Slack to Discord and back', async () => {
  const bot = await installation.bot('handover', settings())
  const { report, close } = await startIncidentWorker('handover')
  await report('node.lost', { node: 'pve2' })
  const onSlack = await cardWith(slack, 'ops', 'Nodo pve2 fuera de línea')
  const inDiscord = await onDiscord('Node pve2 offline')
  await slack.slash('/pve', 'incident ack', { user: 'ana', channel: 'ops' })
  await slack.until(() =>
    slack.messages('ops').some((message) => JSON.stringify(message).includes('run.page.handover')),
  )
  discord.openDirectMessages('luis')
  await slack.slash('/pve', 'page luis handover:true', { user: 'ana', channel: 'ops' })

  const hasButton = (label: string) => (message: { components: unknown }) =>
    JSON.stringify(message.components).includes(label)
  const offer = await discord.until(() => discord.messages('dm-luis').find(hasButton('"Accept"')), 20_000)
  await discord.until(() => textOf(inDiscord).includes('Not accepted yet'))
  await discord.click({ user: 'luis', message: offer, button: 'ack:' })
  const dm = await slack.dm('ana')
  await cardWith(slack, dm, 'luis aceptó el traspaso')
  await discord.until(() => textOf(inDiscord).includes('acknowledged by luis'))

  await discord.click({ user: 'luis', message: inDiscord, button: 'run.page.handover:' })
  const choice = await discord.until(() => discord.messages(inDiscord.id).find(hasButton('Hand over to ana')), 20_000)
  await discord.click({ user: 'luis', message: choice, button: 'run.page' })
  const toAna = await cardWith(slack, dm, 'luis te pide que asumas')
  await slack.click({ user: 'ana', target: toAna, actionId: 'ack' })
  await discord.until(() => textOf(inDiscord).includes('acknowledged by ana'))
  await slack.until(() =>
    read(slack.messages('ops').find(({ ts }) => ts === onSlack.ts)).includes('reconocido por ana'),
  )

  expect([discord.violations, slack.violations]).toEqual([[], []])
  await close()
  await bot.close()
})

test('page takes a mention on Slack and on Discord, and the answer comes back from the direct message', async () => {
  const bot = await installation.bot('pages', settings())
  const { close } = await startIncidentWorker('pages')

  await discord.until(() => discord.commands().length > 0, 20_000)
  const options = { person: `<@${discord.users.eva}>`, text: 'the switch is dead @everyone' }
  const directChannels = discord.calls('create_dm').length
  await discord.slash('page', options, { user: 'luis', channel: 'ops' })
  await discord.until(() => discord.calls('create_dm').length > directChannels, 20_000)
  // The message begins as a notification, and gets its button with the first edit.
  const findWithButton = () => discord.messages('dm-eva').find(({ components }) => buttonsIn(components).length > 0)
  const toEva = await discord.until(findWithButton, 20_000)
  expect(textOf(toEva)).toContain('luis is paging you')
  await discord.click({ user: 'eva', message: toEva, button: 'ack:' })
  await onDiscord('acknowledged the page')

  await slack.slash('/pve', `avisar <@${slack.users.eva}|eva> sin luz`, { user: 'ana', channel: 'ops' })
  const toEvaOnSlack = await cardWith(slack, await slack.dm('eva'), 'ana is paging you')
  await slack.click({ user: 'eva', target: toEvaOnSlack, actionId: 'ack' })
  await cardWith(slack, 'ops', 'reconoció el aviso')

  expect([discord.violations, slack.violations]).toEqual([[], []])
  await close()
  await bot.close()
})

test('a viewer on Slack or Discord asks an operator, who is mentioned and takes the request', async () => {
  const bot = await installation.bot('asking', settings())

  await slack.slash('/pve', 'vm create asked1', { user: 'eva', channel: 'ops' })
  const refusal = await slack.until(() => slack.ephemerals('eva').at(-1))
  await slack.click({ user: 'eva', target: refusal, actionId: 'run.ask.operator' })
  const request = await cardWith(slack, 'ops', 'asked1')
  expect(JSON.stringify(request)).toContain(`<@${slack.users.ana}>`)
  await slack.click({ user: 'ana', target: request, actionId: 'run.ask.take' })
  await slack.until(() =>
    slack.messages('ops').some((message) => /ana (?:has taken|tomó|ran|ejecutó)/.test(read(message))),
  )

  await discord.slash('vm create', { name: 'asked2' }, { user: 'eva', channel: 'ops' })
  const hasButton = (id: string) => (message: { components: unknown }) =>
    JSON.stringify(message.components).includes(id)
  const toEva = await discord.until(() => discord.ephemerals('eva').find(hasButton('run.ask.operator')))
  await discord.click({ user: 'eva', message: toEva, button: 'run.ask.operator:' })
  const inDiscord = await discord.until(() => discord.messages('ops').find(hasButton('run.ask.take')))
  expect(JSON.stringify(inDiscord)).toContain(`<@${discord.users.luis}>`)
  await discord.click({ user: 'luis', message: inDiscord, button: 'run.ask.take:' })
  await onDiscord('luis has taken the request')

  expect([discord.violations, slack.violations]).toEqual([[], []])
  await bot.close()
})
