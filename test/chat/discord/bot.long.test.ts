import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'
import { buttonsIn, type DiscordStandIn, startDiscord, textOf } from '../../stand-ins/discord/index.ts'

let installation: TestInstallation
let discord: DiscordStandIn

beforeAll(async () => {
  installation = await TestInstallation.start({ speed: 4 })
  discord = await startDiscord({
    users: [
      { name: 'ana', locale: 'es-ES' },
      { name: 'eva', locale: 'en-US', roles: ['watchers'] },
    ],
    roles: ['watchers'],
    channels: [{ name: 'ops' }],
  })
})

afterAll(async () => {
  await discord.close()
  await installation.close()
})

const settings = () => ({
  chat: { discord: { token: discord.token, guilds: [discord.guildId], apiUrl: discord.apiUrl } },
  roles: [
    { role: 'operator', who: [`discord:${discord.users.ana}`] },
    { role: 'viewer', who: [`discord:role:${discord.roles.watchers}`] },
  ],
})

const said = (part: string) => () => discord.messages('ops').find((message) => textOf(message).includes(part))

test('the whole way: slash, card edited until the end, confirmation, refusal to the asker alone', async () => {
  const bot = await installation.bot('discord', settings())
  const worker = await installation.localWorker('discord', settings())
  const ana = { user: 'ana', channel: 'ops' }

  const { choices } = await discord.autocomplete('vm create', { iso: 'deb' }, 'iso', ana)
  expect(choices.map(({ value }) => value)).toContain('debian-12.iso')
  // The command is acknowledged before Proxmox answers.
  const letProxmoxAnswer = installation.holdRequests()
  const asked = await discord.slash('vm create', { name: 'web1', iso: 'debian-12.iso', disk: '8G' }, ana)
  letProxmoxAnswer()
  expect(asked.response).toBeDefined()
  const card = await discord.until(said('(web1) creada en'), 60_000)
  expect(card.edits).toBeGreaterThan(0)
  expect(discord.messages('ops')).toHaveLength(1)
  await discord.until(() => discord.ephemerals('ana').length === 0)

  expect(buttonsIn(card.components).map(({ customId }) => customId.split(':')[0])).toContain('run.vm.start.100')

  await discord.slash('vm list', {}, { user: 'eva', channel: 'ops' })
  await discord.until(said('VMID'), 20_000)
  await discord.slash('vm delete', { guest: 'web1' }, ana)
  const asks = await discord.until(() =>
    discord
      .messages('ops')
      .find(({ components }) => buttonsIn(components).some(({ customId }) => /^confirm:/.test(customId))),
  )
  await discord.click({ user: 'ana', message: asks, button: 'confirm:' })
  await discord.until(() => buttonsIn(asks.components).some(({ customId }) => customId.startsWith('approve:')))
  await discord.click({ user: 'ana', message: asks, button: 'approve:' })
  await discord.until(() => discord.ephemerals('ana').length === 1)
  await discord.click({ user: 'ana', message: asks, button: 'cancel:' })
  await discord.until(() => buttonsIn(asks.components).length === 0)

  await discord.slash('vm create', { name: 'web2' }, { user: 'eva', channel: 'ops' })
  await discord.until(() =>
    discord.ephemerals('eva').find((shown) => textOf(shown).includes('needs the role operator')),
  )
  expect(discord.messages('ops')).toHaveLength(3)

  await discord.slash('pve', { line: 'préndela' }, ana)
  const offer = await discord.until(() =>
    discord.ephemerals('ana').find((shown) => textOf(shown).includes('Iniciar VM 100 (web1)')),
  )
  expect(buttonsIn(offer.components).map(({ customId }) => customId.split(':')[0])).toEqual([
    'confirm',
    'cancel',
    expect.stringMatching(/^run\.form\.vm/),
  ])
  await discord.slash('pve', { line: 'dale' }, ana)
  await discord.until(said('(web1) se inició'), 60_000)

  // The second line of a block has no interaction of its own.
  await discord.slash('pve', { line: 'vm show web1 /pve vm start nowhere9' }, ana)
  await discord.until(() => discord.ephemerals('ana').find((shown) => textOf(shown).includes('nowhere9')))

  expect(discord.violations).toEqual([])
  await worker.close()
  await bot.close()
})

test('a Discord that is away when the bot starts keeps nothing else from working, and is reached when it is back', async () => {
  discord.outage(true)
  const web = { listen: '127.0.0.1:0', signIn: 'none' }
  const { chat, roles } = settings()
  const more = { chat: { ...chat, web }, roles: [...roles, { role: 'viewer', who: ['web:viewer'] }] }
  const bot = await installation.bot('away', more)
  const ready = async () => (await (await fetch(`${bot.monitoring}/readyz`)).json()) as { parts: { discord: boolean } }
  expect((await ready()).parts.discord).toBe(false)
  const chatting = bot
  await chatting.say('viewer', '/pve whoami')
  await chatting.card(({ state }) => state === 'info', 'an answer')
  discord.outage(false)
  await until(async () => (await ready()).parts.discord, 'Discord')
  await discord.slash('whoami', {}, { user: 'eva', channel: 'ops' })
  await discord.until(said('viewer'), 20_000)
  expect(discord.violations).toEqual([])
  await bot.close()
})

test('a new team of one has the short picker, and types the name of a mentioned person into a modal', async () => {
  const roles = [{ role: 'admin', who: [`discord:${discord.users.ana}`] }]
  const chat = { discord: { ...settings().chat.discord, commands: 'daily' } }
  const writesBefore = discord.calls('bulk_set_application_commands').length
  const bot = await installation.bot('alone', { chat, roles, approvals: { solo: 'name' } })
  await discord.until(() => discord.calls('bulk_set_application_commands').length > writesBefore)
  await expect(discord.slash('team list', {}, { user: 'ana', channel: 'ops' })).rejects.toThrow(/list/)

  const line = `team add <@${discord.users.eva}> operator`
  await discord.slash('pve', { line }, { user: 'ana', channel: 'ops' })

  const card = await discord.until(said('el nombre "eva"'))
  await discord.click({ user: 'ana', message: card, button: 'form.submit:' })
  await discord.submitModal({ user: 'ana', values: { targetName: 'eva' } })
  await discord.until(() => textOf(card).includes('escribiendo el nombre; nadie'))
  expect(discord.violations).toEqual([])
  await bot.close()
})

test('a registration that Discord does not answer holds up no command', async () => {
  const silent = await startDiscord({ users: [{ name: 'eva' }], channels: [{ name: 'ops' }] })
  onTestFinished(() => silent.close())
  // The server's own commands are registered first, and those for direct messages never.
  silent.hang('bulk_set_application_commands', 100)
  const bot = await installation.bot('silent', {
    chat: { discord: { token: silent.token, guilds: [silent.guildId], apiUrl: silent.apiUrl } },
    roles: [{ role: 'viewer', who: [`discord:${silent.users.eva}`] }],
  })
  await silent.until(() => silent.calls('bulk_set_application_commands').length > 0)

  await silent.slash('vm list', {}, { user: 'eva', channel: 'ops' })
  await silent.until(() => silent.messages('ops').some((message) => textOf(message).includes('VMID')))
  await bot.close()
})
