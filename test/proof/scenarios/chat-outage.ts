/**
 * A proof scenario in which Slack and Discord are unreachable while jobs run and finish. Once they are back, each job
 * must have created exactly one VM, and have exactly one chat message, which shows its success.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { chatOf, read, workspace } from '../../chat/slack/installation.ts'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'
import { type DiscordStandIn, startDiscord, textOf } from '../../stand-ins/discord/index.ts'
import type { SlackStandIn } from '../../stand-ins/slack/index.ts'
import type { Scenario, Tried } from '../scenario.ts'

interface Outage {
  /** `true` resets connections, while `silent` never responds. */
  kind: true | 'silent'
  minutes: number
  /** The number of jobs per platform. */
  jobs: number
}

const outages: Record<string, Outage> = {
  'no answers': { kind: 'silent', minutes: 10, jobs: 10 },
  'connections reset': { kind: true, minutes: 10, jobs: 10 },
  short: { kind: true, minutes: 0, jobs: 1 },
}
const prefix = 'proof'
const place = { user: 'luis', channel: 'ops' }
/** Longer than a hanging request, the longest backoff and the rate limits take together. */
const recoveryTimeoutMs = 180_000

/**
 * The outage lasts real minutes, because the timeouts and reconnects of both SDKs can't use another clock. Each job
 * counts as one trial.
 */
export const chatOutage: Scenario = {
  name: 'chat-outage',
  what: 'Slack and Discord are down for ten minutes',
  isIdle: true,
  cases: async ({ short }) => Object.keys(outages).filter((name) => short === (name === 'short')),
  async run(name) {
    const installation = await TestInstallation.start({ speed: 20 })
    const slack = await workspace()
    const discord = await startDiscord({ users: [{ name: place.user }], channels: [{ name: place.channel }] })
    try {
      return await tryOutage(outages[name]!, installation, slack, discord)
    } finally {
      await Promise.all([slack.close(), discord.close(), installation.close()])
    }
  },
}

const platformsOf = (slack: SlackStandIn, discord: DiscordStandIn) => [
  {
    name: 'slack',
    standIn: slack,
    createVm: (name: string) => slack.slash('/pve', `vm create ${name} disk:1G`, place),
    loseAnswer: () => slack.dropAfterProcessing('chat.postMessage'),
    texts: () => slack.messages(place.channel).map(read),
  },
  {
    name: 'discord',
    standIn: discord,
    createVm: (name: string) => discord.slash('vm create', { name, disk: '1G' }, place),
    loseAnswer: () => discord.dropAfterProcessing('create_message'),
    texts: () => discord.messages(place.channel).map(textOf),
  },
]

async function tryOutage(
  { kind, minutes, jobs }: Outage,
  installation: TestInstallation,
  slack: SlackStandIn,
  discord: DiscordStandIn,
): Promise<Tried> {
  const { token, guildId, apiUrl } = discord
  const config = {
    chat: { ...chatOf(slack).chat, discord: { token, guilds: [guildId], apiUrl } },
    roles: [{ role: 'operator', who: [`slack:${slack.users.luis}`, `discord:${discord.users.luis}`] }],
  }
  const platforms = platformsOf(slack, discord)
  const orders = platforms.flatMap((platform) =>
    Array.from({ length: jobs }, (_, i) => ({ ...platform, vm: `${platform.name}-${i}-vm`, isLast: i === jobs - 1 })),
  )
  const vmsNamed = (name: string) =>
    [...installation.sim.cluster.nodes[0]!.config.guests.values()].filter(({ keys }) => keys.name === name)
  const failures = () =>
    orders.flatMap(({ vm, texts }) => {
      const cards = texts().filter((text) => text.includes(vm))
      const isOnce = vmsNamed(vm).length === 1 && cards.length === 1 && cards[0]!.includes('✅')
      return isOnce ? [] : [`${vm}: ${vmsNamed(vm).length} VMs, with the cards ${JSON.stringify(cards)}`]
    })

  const processes: { close(): Promise<void> }[] = [await installation.bot(prefix, config)]
  try {
    for (const { vm, isLast, standIn, createVm, loseAnswer, texts } of orders) {
      // Drop the response to the last post, so that for the whole outage the bot can't know if it succeeded.
      if (isLast) loseAnswer()
      const posted = standIn.until(() => texts().some((text) => text.includes(vm)), 60_000)
      await Promise.all([createVm(vm), posted.then(() => isLast && standIn.outage(kind))])
    }
    // Start the worker only now, so that all jobs run during the outage.
    processes.push(await installation.localWorker(prefix, config))
    await pause(minutes * 60_000)
    await until(() => orders.every(({ vm }) => vmsNamed(vm).length > 0), 'the jobs to run during the outage')
    for (const { standIn } of platforms) standIn.outage(false)
    await until(() => failures().length === 0, 'the final cards', recoveryTimeoutMs).catch(() => {})
    // Wait a little longer, since a pending retry could still post a duplicate.
    if (minutes > 0) await pause(45_000)
    return { points: orders.length, failures: [...failures(), ...slack.violations, ...discord.violations] }
  } finally {
    await Promise.all(processes.map((running) => running.close()))
  }
}
