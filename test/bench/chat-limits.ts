/**
 * Slack and Discord show an error unless the bot reacts within 3 s. This times each kind of reaction on a whole
 * `quorum lab`, beginning with the first event after its start. The tests check only that the acknowledgement comes
 * before the slow work.
 */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { cardWith, chatOf, openModal, workspace } from '../chat/slack/installation.ts'
import { buttonsIn, type DiscordStandIn, startDiscord, textOf } from '../stand-ins/discord/index.ts'
import type { SlackStandIn } from '../stand-ins/slack/index.ts'
import { type Figure, round } from './figures.ts'
import { type BenchInstallation, cli, lineWith } from './installation.ts'

const limitMs = 3000
const rounds = 5
const luis = { user: 'luis', channel: 'ops' }

/** Notes how long a step takes. The step resolves with nothing or `false` if the person would have seen a failure. */
type TimeStep = (name: string, step: () => Promise<unknown>) => Promise<void>

export async function measure(bench: BenchInstallation): Promise<Figure[]> {
  const slack = await workspace()
  const discord = await startDiscord({ users: [{ name: 'luis', locale: 'en-US' }], channels: [{ name: 'ops' }] })
  bench.defer(async () => void (await Promise.all([slack.close(), discord.close()])))

  const folder = await bench.folder()
  const config = join(folder, 'quorum.json')
  const chat = {
    ...chatOf(slack).chat,
    discord: { token: discord.token, guilds: [discord.guildId], apiUrl: discord.apiUrl },
  }
  const roles = [{ role: 'operator', who: [`slack:${slack.users.luis}`, `discord:${discord.users.luis}`] }]
  await writeFile(config, JSON.stringify({ chat, roles }))
  const lab = bench.spawn([cli, 'lab', '--port', '0', '--speed', '10'], { QUORUM_DATA: folder, QUORUM_CONFIG: config })
  await lineWith(lab, 'Open ')

  return [
    await measureRounds('slack', (name, time) => createVmInSlack(slack, name, time)),
    await measureRounds('discord', (name, time) => createVmInDiscord(discord, name, time)),
  ]
}

async function createVmInSlack(slack: SlackStandIn, name: string, time: TimeStep): Promise<void> {
  await time('dialog', () => openModal(slack, 'vm create', luis))
  await time('submission', async () => (await slack.submit({ user: 'luis', values: { name, disk: '1G' } })).ack)

  const target = await cardWith(slack, 'ops', `(${name}) created`)
  await time('click', async () => (await slack.click({ user: 'luis', target, actionId: 'run.vm.start' })).ack)
  await time('command', async () => (await slack.slash('/pve', 'status', luis)).ack)
}

async function createVmInDiscord(discord: DiscordStandIn, name: string, time: TimeStep): Promise<void> {
  const modalResponse = 9
  const lacksStorage = { node: 'pve1', kind: 'storage' }
  await time(
    'dialog',
    async () => (await discord.slash('drill plan', lacksStorage, luis)).response?.type === modalResponse,
  )
  await time(
    'suggestions',
    async () => (await discord.autocomplete('vm create', { iso: 'deb' }, 'iso', luis)).choices[0],
  )
  await time('command', async () => (await discord.slash('vm create', { name, disk: '1G' }, luis)).response)

  const message = await discord.until(() =>
    discord.messages('ops').find((one) => textOf(one).includes(`(${name}) created`)),
  )
  const button = buttonsIn(message.components)[0]!.customId
  await time('click', async () => (await discord.click({ user: 'luis', message, button })).response)
}

async function measureRounds(
  platform: string,
  play: (vmName: string, time: TimeStep) => Promise<void>,
): Promise<Figure> {
  const longestMs: Record<string, number> = {}
  const time: TimeStep = async (name, step) => {
    const startMs = performance.now()
    if (!(await step())) throw new Error(`${platform}: the ${name} failed`)
    longestMs[name] = Math.max(longestMs[name] ?? 0, round(performance.now() - startMs))
  }
  for (let i = 0; i < rounds; i++) await play(`${platform}${i}`, time)

  return {
    name: `chat-limits-${platform}`,
    what: 'the longest time from what a person does to the reaction of the bot',
    unit: 'ms',
    samples: rounds,
    measured: longestMs,
    target: `none over ${limitMs}`,
    holds: Math.max(...Object.values(longestMs)) < limitMs,
  }
}
