/** The note that Quorum waits for Proxmox is public, whereas the answer that replaces it may be for one person. */

import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { CommandHarness } from '../commands/fixtures/harness.ts'
import { readerOf } from '../commands/fixtures/readers.ts'
import { TestInstallation, until } from '../fixtures/test-installation.ts'
import { buttonsIn, type DiscordStandIn, startDiscord, textOf } from '../stand-ins/discord/index.ts'
import { elementsOf, type SlackStandIn } from '../stand-ins/slack/index.ts'
import { chatOf, openModal, read, workspace } from './slack/installation.ts'

let installation: TestInstallation
let slack: SlackStandIn
let discord: DiscordStandIn
let bot: Awaited<ReturnType<TestInstallation['bot']>>

beforeAll(async () => {
  installation = await TestInstallation.start({ scenario: 'pair', speed: 0 })
  await installation.sim.cluster.clock.advance(60)
  slack = await workspace()
  discord = await startDiscord({ users: [{ name: 'eva', locale: 'en-US' }], channels: [{ name: 'ops' }] })
  const { chat, roles } = chatOf(slack)
  bot = await installation.bot('waiting', {
    chat: { ...chat, discord: { token: discord.token, guilds: [discord.guildId], apiUrl: discord.apiUrl } },
    roles: [...roles, { role: 'operator', who: [`discord:${discord.users.eva}`] }],
  })
})

afterAll(async () => {
  for (const part of [bot, discord, slack, installation]) await part.close()
})

const slackTexts = (): string[] => slack.messages('ops').flatMap((message) => [message, ...message.replies].map(read))
const discordTexts = (): string[] => discord.messages('ops').map(textOf)
const hasNote = (): boolean => [...slackTexts(), ...discordTexts()].some((text) => text.includes('Waiting for Proxmox'))

/** Proxmox answers once the channel shows the note, which must then go. */
async function whileHeld(act: () => Promise<unknown>): Promise<void> {
  const letProxmoxAnswer = installation.holdRequests()
  await act()
  await until(hasNote, 'the note').finally(letProxmoxAnswer)
  await until(() => !hasNote(), 'the end of the note')
}

test('Slack: an offer stays private and keeps its buttons, and a click and a form get their answers', async () => {
  const luis = { user: 'luis', channel: 'ops' }
  await whileHeld(() => slack.slash('/pve', 'please give web 3gb of ram', luis))
  const offer = await slack.until(() => slack.ephemerals('luis').find((one) => read(one).includes('VM 100')))
  expect(elementsOf(offer).map(({ actionId }) => actionId.split(':')[0])).toEqual([
    'confirm',
    'cancel',
    expect.stringMatching(/^run\.form\.vm/),
  ])
  expect(slackTexts().join()).not.toContain('VM 100')

  await whileHeld(() => slack.click({ user: 'luis', target: offer, actionId: 'confirm' }))
  expect(slackTexts().join()).toContain('VM 100')

  await openModal(slack, 'vm create disk:1G', luis)
  await whileHeld(() => slack.submit({ user: 'luis', values: { name: 'app1' } }))
  await slack.until(() => slackTexts().join().includes('app1'))
  expect(slack.violations).toEqual([])
})

test('Discord: an offer stays private and keeps its buttons, and its click gets its answer', async () => {
  await whileHeld(() => discord.slash('pve', { line: 'please give db 3gb of ram' }, { user: 'eva', channel: 'ops' }))
  const offer = await discord.until(() => discord.ephemerals('eva').find((one) => textOf(one).includes('VM 101')))
  expect(buttonsIn(offer.components).map(({ customId }) => customId.split(':')[0])).toEqual([
    'confirm',
    'cancel',
    expect.stringMatching(/^run\.form\.vm/),
  ])
  expect(discordTexts()).toEqual([])

  await whileHeld(() => discord.click({ user: 'eva', message: offer, button: 'confirm:' }))
  expect(discordTexts()).toEqual([expect.stringContaining('VM 101')])
  expect(discord.violations).toEqual([])
})

test('a confirmation that is slow after its decision leaves no second card', async () => {
  const harness = await CommandHarness.open({ speed: 0 })
  onTestFinished(() => harness.close())
  const question = await harness.say('node reboot pve3', 'admin')
  expect(question.state).toBe('waiting')

  const { services, outbox } = harness
  vi.spyOn(readerOf(services).pace, 'isAwaited', 'get').mockReturnValue(true)
  const remove = services.pendingOrders.remove.bind(services.pendingOrders)
  vi.spyOn(services.pendingOrders, 'remove').mockImplementation(async (...args) => sleep(2000, await remove(...args)))
  await harness.click(question.key, 'confirm', 'admin')

  expect([...outbox.cards.values()].map(({ message }) => message.state)).toEqual(['queued'])
})
