/**
 * A fixture for testing the Discord adapter on its own. The adapter uses the real discord.js to talk to a local fake
 * Discord server, while Redis and Proxmox are replaced by in-memory stubs.
 */

import { expect, onTestFinished } from 'vitest'
import { loadCatalogue } from '../../../src/app/runtime.ts'
import type { ShownCard } from '../../../src/chat/cards.ts'
import { argumentHelp } from '../../../src/chat/discord/argument-help.ts'
import { connectDiscord, type DiscordConnection, discordMembership } from '../../../src/chat/discord/discord.ts'
import type { ListenPorts } from '../../../src/chat/discord/listen.ts'
import { createCardKeys } from '../../../src/core/cards/card-keys.ts'
import type { Message } from '../../../src/core/message.ts'
import type { ProxmoxPort } from '../../../src/core/ports.ts'
import type { Groups } from '../../../src/core/roles.ts'
import { Access } from '../../../src/core/roles.ts'
import { Secret } from '../../../src/core/secret.ts'
import type { Click, TypedLine } from '../../../src/orders/events.ts'
import { LimitedClusters } from '../../../src/orders/limited-clusters.ts'
import { Pace } from '../../../src/proxmox/http/pace.ts'
import { Catalogue } from '../../../src/syntax/catalogue.ts'
import { type DiscordStandIn, type DiscordStandInOptions, startDiscord } from '../../stand-ins/discord/index.ts'

export const catalogue = await loadCatalogue()

const fewCommands = new Catalogue({
  commands: new Map(['status', 'vm start', 'drill plan'].map((path) => [path, catalogue.commandAt(path)])),
  groups: new Map(),
  workers: new Map(),
})

/** A stub cluster with just enough data for autocompletion and forms. */
export const proxmox = {
  pace: new Pace(),
  resources: async () => ({
    nodes: ['pve1', 'pve2', 'pve3'].map((name) => ({ name, status: name === 'pve3' ? 'offline' : 'online' })),
    storages: [{ storage: 'nas', node: 'pve1', shared: true, content: ['iso', 'images'], status: 'available' }],
    guests: [
      { vmid: 101, name: 'web1', node: 'pve1', status: 'running' },
      { vmid: 100, name: '@everyone <b>', node: 'pve2', status: 'stopped' },
      ...Array.from({ length: 40 }, (_, i) => ({ vmid: 200 + i, name: `many${i}`, node: 'pve1', status: 'running' })),
    ],
  }),
  storageContents: async () => [{ volid: 'nas:iso/debian-12.iso' }],
} as unknown as ProxmoxPort

const hangingProxmox = { ...proxmox, resources: () => new Promise(() => {}) } as unknown as ProxmoxPort

export interface Adapter {
  discord: DiscordStandIn
  connection: DiscordConnection
  sender: ReturnType<DiscordConnection['sender']>
  groupsOf(identity: string): Promise<Groups>
  /**
   * The typed commands that reached the inbox, without duplicates. `clicked` has the button clicks, and `deliveries`
   * has the ID of every event, including duplicates.
   */
  said: TypedLine[]
  clicked: Click[]
  deliveries: string[]
  /** The stored messages by key, which the adapter looks up for forms and thread names. */
  cards: Map<string, { message: Message; target?: string }>
  /** The lookups of the forms that buttons open. Until a test replaces them, they find only a card's stored form. */
  forms: Pick<ListenPorts, 'note' | 'prepareForm' | 'mayOpenForm'>
  logged: string[]
  /** Set `isGone` to make writes to the inbox fail. */
  redis: { isGone: boolean }
  /** Set `hangs` to make requests for the cluster's resources never return. */
  cluster: { hangs: boolean }
  /** Set `taken` to the only channels that take commands. */
  channels: { taken?: string[] }
  /** Wraps a message for delivery to the channel `general`, with the key `c-1`. */
  card(message: Message, more?: Partial<ShownCard>): ShownCard
  /** Advances both the adapter's clock and the fake Discord's. */
  advance(ms: number): void
}

export const cardKeys = createCardKeys((event) => event)

/**
 * Starts a fake Discord and connects the adapter. `ana` is an operator through her Discord role, and `eva` has no role.
 */
export async function adapter(
  options: Partial<DiscordStandInOptions> & { guilds?: string[]; requester?: string } = {},
  commands = catalogue,
): Promise<Adapter> {
  const discord = await startDiscord({
    users: [
      { name: 'ana', locale: 'es-ES', roles: ['ops'] },
      { name: 'eva', locale: 'en-US' },
      { name: 'bot', isBot: true, roles: ['ops'] },
      { name: 'new', isPending: true },
      { name: 'guest', isGuest: true },
      { name: 'stranger', isStranger: true },
    ],
    channels: [{ name: 'general' }, { name: 'closed', lacks: ['send'] }, { name: 'flat', lacks: ['threads'] }],
    roles: ['ops'],
    guildLocale: 'en-GB',
    ...options,
  })
  onTestFinished(() => discord.close())
  return connect(discord, options.guilds ?? [discord.guildId], commands, options.requester)
}

/** Like `adapter`, but with only `status`, `vm start` and `drill plan`, because registering all commands is slow. */
export const smallAdapter = (options?: Parameters<typeof adapter>[0]): Promise<Adapter> => adapter(options, fewCommands)

/**
 * Connects the adapter to a running fake Discord, and registers its slash commands.
 * @param requester the name of the user to report as the requester of every job
 */
export async function connect(
  discord: DiscordStandIn,
  guilds: string[],
  commands = catalogue,
  requester?: string,
): Promise<Adapter> {
  let offsetMs = 0
  const now = () => Date.now() + offsetMs
  const logged: string[] = []
  const recordLog = (about: object, text: string) => void logged.push(`${text} ${JSON.stringify(about)}`)
  const log = { info: () => {}, warn: recordLog, error: recordLog }
  const inbox = memoryInbox()
  const cards: Adapter['cards'] = new Map()
  const forms: Adapter['forms'] = {
    note: async () => undefined,
    prepareForm: async () => undefined,
    mayOpenForm: async () => true,
  }
  const cluster = { hangs: false }
  const channels: Adapter['channels'] = {}
  const access = { token: new Secret(discord.token), guilds, apiUrl: discord.apiUrl }
  const membership = discordMembership({ ...access, now, log })
  const ops = [{ role: 'operator' as const, who: [`discord:role:${discord.roles.ops}`] }]
  const rights = new Access(ops, [], membership)
  const connection = await connectDiscord({
    ...access,
    ...inbox.ports,
    membership,
    catalogue: commands,
    clusters: ['main'],
    card: async (key) => cards.get(key),
    findRequester: async () => requester && `discord:${discord.users[requester]}`,
    prepareForm: (click) => forms.prepareForm(click),
    mayOpenForm: (caller) => forms.mayOpenForm(caller),
    note: (click) => forms.note(click),
    cardKeys,
    now,
    log,
    argumentHelp: argumentHelp({
      catalogue: commands,
      clusterNames: ['main'],
      access: rights,
      channels: { clusterOf: () => undefined, taken: () => channels.taken },
      clusters: new LimitedClusters({ names: ['main'], get: () => (cluster.hangs ? hangingProxmox : proxmox) }),
      languageOf: async (_, locales) => (locales[0]?.startsWith('es') ? 'es' : 'en'),
      jobs: { list: async () => [] },
      incidents: { list: async () => [] },
      hosts: [],
      drafts: { list: async () => [], keep: async () => {}, forget: async () => {} },
    }),
  })
  onTestFinished(() => connection.close())
  await connection.register()
  return {
    discord,
    connection,
    sender: connection.sender(() => ({ language: 'en' })),
    groupsOf: (identity) => membership.groupsOf(identity),
    ...inbox,
    cards,
    forms,
    cluster,
    channels,
    logged,
    card: (message, more) => ({ key: 'c-1', target: `discord:${discord.channels.general}`, message, ...more }),
    advance(ms) {
      offsetMs += ms
      discord.advance(ms)
    },
  }
}

function memoryInbox() {
  const said: TypedLine[] = []
  const clicked: Click[] = []
  const deliveries: string[] = []
  const redis = { isGone: false }
  const receive = async <E extends { event: string }>(list: E[], event: E) => {
    if (redis.isGone) throw new Error('Connection is closed.')
    deliveries.push(event.event)
    if (!list.some((known) => known.event === event.event)) list.push(event)
  }
  const ports = {
    inbox: { said: (event: TypedLine) => receive(said, event), clicked: (event: Click) => receive(clicked, event) },
  }
  return { ports, said, clicked, deliveries, redis }
}

/** Fields that discord.js adds to interaction responses on its own. Discord ignores them there. */
const fieldsAddedBySdk = /\.(tts|enforce_nonce)$/

/** Asserts that the adapter broke none of Discord's rules, sent no unknown fields and pinged nobody. */
export function isClean(discord: DiscordStandIn): void {
  expect(discord.violations).toEqual([])
  expect(discord.unknown.filter((key) => !fieldsAddedBySdk.test(key))).toEqual([])
  const shown = ['general', 'flat'].flatMap((channel) => discord.messages(channel))
  expect(shown.flatMap(({ pings }) => pings)).toEqual([])
}
