/**
 * Starts the installation that the access sweep examines: a real bot, worker and Redis, two planted clusters, the
 * course, a web chat with sign-in, and the stand-ins for Slack and Discord.
 *
 * On every platform, `#ops` belongs to the cluster `main` and `#annex` to `annex`. The web chat also has `#general`,
 * which belongs to neither.
 */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { SmartRouter } from 'hono/router/smart-router'
import { vi } from 'vitest'
import { deliveryQueue } from '../../../src/engine/messaging/outbox.ts'
import type { RemoteStore } from '../../../src/engine/messaging/remote-answers.ts'
import type { RunningSim } from '../../../src/simulator/sim.ts'
import { workspace } from '../../chat/slack/installation.ts'
import { type LocalBot, TestInstallation, until } from '../../fixtures/test-installation.ts'
import { startTestSim } from '../../simulator/test-sim.ts'
import { type DiscordStandIn, startDiscord } from '../../stand-ins/discord/index.ts'
import type { SlackStandIn } from '../../stand-ins/slack/index.ts'
import { Ledger } from './ledger.ts'
import { assignRoles, type PersonName, personNames, type Roles } from './people.ts'
import { PlantedCluster } from './planted-cluster.ts'
import { type ClusterName, Plants } from './plants.ts'

export interface Site {
  plants: Plants
  roles: Roles
  ledger: Ledger
  clusters: Record<ClusterName, PlantedCluster>
  sims: Record<ClusterName, RunningSim>
  installation: TestInstallation
  store: RemoteStore
  slack: SlackStandIn
  discord: DiscordStandIn
  bot: LocalBot
  /** The URLs of all the bot's listeners. */
  listeners: string[]
  /** Every route that the bot has registered on any listener, such as `GET /api/me`. */
  routes: string[]
  /** Returns the person's accounts, beginning with that of the web chat. */
  accountsOf(person: PersonName): string[]
  /** Waits until the bot has handled everything that it received, and has delivered the replies. */
  untilAnswered(): Promise<void>
  close(): Promise<void>
}

export const prefix = 'sweep'
export const channelOf: Record<ClusterName, string> = { main: 'ops', annex: 'annex' }

export async function startSite(): Promise<Site> {
  const plants = new Plants()
  const clusters = { main: new PlantedCluster('main', plants), annex: new PlantedCluster('annex', plants) }
  const team = {
    users: personNames.map((name) => ({ name, locale: 'en-US' })),
    channels: Object.values(channelOf).map((name) => ({ name })),
  }
  const [installation, annex, slack, discord] = await Promise.all([
    TestInstallation.start(clusters.main.describeSim()),
    startTestSim({ ...clusters.annex.describeSim(), seed: 2 }),
    workspace(team),
    startDiscord(team),
  ])
  for (const name of personNames) discord.openDirectMessages(name)

  const roles = assignRoles([clusters.main.own.name, clusters.annex.own.name])
  const accountsOf = (name: PersonName): string[] => [
    `web:${name}`,
    `slack:${slack.users[name]}`,
    `discord:${discord.users[name]}`,
  ]
  const parts = { clusters, sims: { main: installation.sim, annex }, installation, slack, discord, roles, accountsOf }
  const env = await installation.environment(prefix, await describeConfig(parts))

  // Hono adds every route to its router, so this sees the route tables of all listeners without changing them.
  const addRoute = vi.spyOn(SmartRouter.prototype, 'add')
  // The high tempo lifts Slack's limit of one post a second.
  const bot = await installation.both(env, { tempo: 1000 }, { tempo: 4 })
  const routes = [...new Set(addRoute.mock.calls.map(([method, path]) => `${method} ${path}`))]
  addRoute.mockRestore()

  const store = installation.openKeyspace(prefix)
  return {
    ...parts,
    store,
    plants,
    ledger: new Ledger(plants, roles),
    bot,
    listeners: [bot.url, bot.http, bot.monitoring!],
    routes,
    untilAnswered: watchQueues(store),
    async close() {
      await installation.close()
      await Promise.all([annex.close(), slack.close(), discord.close()])
    },
  }
}

type ConfigParts = Pick<Site, 'clusters' | 'sims' | 'installation' | 'slack' | 'discord' | 'roles' | 'accountsOf'>

async function describeConfig(parts: ConfigParts): Promise<object> {
  const { clusters, sims, installation, slack, discord, roles, accountsOf } = parts
  const ca = join(installation.folder, 'both.pem')
  await writeFile(ca, sims.main.ca + sims.annex.ca)

  const names = ['main', 'annex'] as const
  const listTargets = (channel: string): string[] => [
    `web:${channel}`,
    `slack:${slack.channels[channel]}`,
    `discord:${discord.channels[channel]}`,
  ]
  const secret = 'a-secret-that-nobody-in-the-sweep-has'
  return {
    clusters: names.map((name) => {
      const { endpoints, readToken, token, accessToken } = sims[name]
      return { name, endpoints, tokens: { read: readToken, act: token, access: accessToken }, tls: { ca } }
    }),
    // Nothing joins these hosts, so they borrow the address of a node.
    hosts: names.map((name) => ({
      name: clusters[name].host,
      cluster: name,
      endpoint: sims[name].endpoints[2],
      tls: { ca },
    })),
    chat: {
      web: { listen: '127.0.0.1:0', signIn: 'link' },
      slack: { botToken: slack.botToken, appToken: slack.appToken, apiUrl: slack.apiUrl },
      discord: { token: discord.token, guilds: [discord.guildId], apiUrl: discord.apiUrl },
    },
    channels: names.map((cluster) => ({ cluster, post: listTargets(channelOf[cluster]) })),
    people: personNames.filter((name) => roles[name].length > 0).map((name) => ({ name, ids: accountsOf(name) })),
    roles: personNames.flatMap((name) =>
      roles[name].map((line) => ({ ...line, who: [name], channels: line.channels?.flatMap(listTargets) })),
    ),
    approvals: { drill: 0, access: 0 },
    classroom: { students: [...accountsOf('student'), ...accountsOf('classmate')] },
    oncall: { rotation: { everyone: ['admin'], handoff: 'mon 09:00' } },
    http: {
      listen: '127.0.0.1:0',
      publicUrl: 'http://localhost',
      monitoring: { listen: '127.0.0.1:0' },
      hooks: { proxmox: { secret } },
    },
  }
}

/** Returns a function that waits until the inboxes and the delivery queues are empty at the same moment. */
function watchQueues({ redis }: RemoteStore): () => Promise<void> {
  const inboxes = ['inbox', 'classroom:inbox']
  const deliveries = ['web', 'slack', 'discord'].map(deliveryQueue)

  async function isIdle(): Promise<boolean> {
    const counting = redis.multi()
    for (const queue of [...inboxes, ...deliveries]) {
      counting.llen(`${prefix}:${queue}:wait`).llen(`${prefix}:${queue}:active`).zcard(`${prefix}:${queue}:prioritized`)
    }
    // A delayed event in an inbox is a timer, but a delayed delivery is a reply that waits for a rate limit.
    for (const queue of deliveries) counting.zcard(`${prefix}:${queue}:delayed`)
    return (await counting.exec())!.every(([, count]) => count === 0)
  }
  return async () => void (await until(isIdle, 'the bot to answer everything'))
}
