/**
 * Connects the bot to Discord: its gateway, a WebSocket, for commands and clicks, and its REST API for everything else.
 *
 * There are two kinds of REST client. Roles and the registration of commands use one that retries and waits for rate
 * limits. Cards use one that does neither: a blind retry could post a message twice, and the delivery of cards has its
 * own schedule for retries.
 */
import { Client, Events, GatewayIntentBits, Options, type RESTOptions, Status } from 'discord.js'
import type { Log } from '../../core/log.ts'
import type { Secret } from '../../core/secret.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import type { FindRequester, GetCardStyle } from '../cards.ts'
import { buildSlashDefinitions, freeTextDefinition } from './definitions.ts'
import { InteractionTokens } from './interaction-tokens.ts'
import type { ShortPicker } from './layout.ts'
import { handleInteraction, type ListenPorts } from './listen.ts'
import { DiscordMembership, type MembershipOptions } from './membership.ts'
import { register } from './register.ts'
import { DiscordSender } from './sender.ts'
import { SteadyRest } from './steady-rest.ts'
import { SlashSyntax } from './syntax.ts'

interface Access {
  token: Secret
  /** The servers that are served, and whose roles count. Empty: any server is served, and no role counts. */
  guilds: readonly string[]
  /** Replaces Discord's own address, and ends in `/api`. */
  apiUrl?: string | undefined
}

export interface DiscordOptions extends Access, Omit<ListenPorts, 'tokens' | 'log'> {
  clusters: readonly string[]
  shortPicker?: ShortPicker
  findRequester?: FindRequester | undefined
  now(): number
  log: Log
}

export interface DiscordConnection {
  /** Shows cards in Discord, for `startDelivery`. */
  sender(getStyle: GetCardStyle): DiscordSender
  /** Registers the commands if they have changed. Never rejects: `failed` names the servers that did not take them. */
  register(): Promise<{ failed: string[] }>
  /** False while no events arrive, and forever once Discord has ended the session for good. */
  connected(): boolean
  close(): Promise<void>
}

const restOptions = ({ apiUrl }: Pick<Access, 'apiUrl'>) => (apiUrl === undefined ? {} : { api: apiUrl })

/**
 * By default discord.js hands uploads to whichever copy of undici was loaded first, and a newer copy cannot read its form
 * data. Node's `fetch` encodes the form itself.
 */
const makeRequest = fetch as unknown as RESTOptions['makeRequest']

/** This client retries by itself and waits for rate limits. */
const createRestClient = (access: Access) => new SteadyRest(restOptions(access)).setToken(access.token.reveal())

/** This client neither retries nor waits: a post whose answer is lost may have succeeded, and the delivery of cards looks for it. */
const createCardClient = (access: Omit<Access, 'guilds'>): SteadyRest =>
  new SteadyRest({ ...restOptions(access), makeRequest, retries: 0, rejectOnRateLimit: () => true }).setToken(
    access.token.reveal(),
  )

/** Posts cards that answer no interaction and belong to no thread. Only those would need the application's id or a stored card. */
export function openSenderWithoutGateway(
  options: Omit<Access, 'guilds'> & {
    catalogue: Catalogue
    shortPicker: ShortPicker
    getStyle: GetCardStyle
  },
): DiscordSender {
  return new DiscordSender({
    ...options,
    rest: createCardClient(options),
    syntax: new SlashSyntax(options.catalogue, options.shortPicker),
    tokens: new InteractionTokens(Date.now),
    applicationId: '',
    card: async () => undefined,
  })
}

/** Who has which role in the servers. Works without a gateway connection, so before the first event. */
export const discordMembership = (options: Access & Pick<MembershipOptions, 'now' | 'log'>): DiscordMembership =>
  new DiscordMembership({ ...options, rest: createRestClient(options) })

/**
 * Connects to Discord's gateway, with the one intent that commands and buttons need.
 * @throws Error if the token is wrong or Discord does not answer
 */
export async function connectDiscord(options: DiscordOptions): Promise<DiscordConnection> {
  const { log, card, token, findRequester } = options
  const tokens = new InteractionTokens(options.now)
  const syntax = new SlashSyntax(options.catalogue, options.shortPicker)

  const client = new Client({
    intents: [GatewayIntentBits.Guilds],
    allowedMentions: { parse: [] },
    rest: restOptions(options),
    makeCache: Options.cacheWithLimits({ ...Options.DefaultMakeCacheSettings, MessageManager: 0 }),
  })
  logConnection(client, log)
  client.on(Events.InteractionCreate, (interaction) => void handleInteraction(interaction, { ...options, tokens }))

  const ready = new Promise<string>((resolve) => {
    client.once(Events.ClientReady, ({ application }) => resolve(application.id))
  })
  await client.login(token.reveal()).catch(async (error: unknown) => {
    await client.destroy()
    throw error
  })
  const applicationId = await ready
  log.info({ servers: client.guilds.cache.size }, 'Discord is connected')

  const rest = createCardClient(options)
  return {
    sender: (getStyle) => new DiscordSender({ rest, applicationId, tokens, card, getStyle, syntax, findRequester }),
    register: () => registerDiscord(options),
    connected: () => client.isReady() && client.ws.shards.every(({ status }) => status === Status.Ready),
    close: () => client.destroy(),
  }
}

/** Registers the commands with Discord if they have changed, without a gateway connection. */
export async function registerDiscord(
  options: Access & {
    catalogue: Catalogue
    clusters: readonly string[]
    shortPicker?: ShortPicker
    log: Pick<Log, 'info' | 'error'>
  },
): Promise<{ changed: string[]; failed: string[] }> {
  const { guilds, log } = options
  try {
    const commands = [
      ...buildSlashDefinitions(options.catalogue, options.clusters, options.shortPicker),
      freeTextDefinition(),
    ]
    return await register({ rest: createRestClient(options), guilds, commands, log })
  } catch (error) {
    log.error({ error: (error as Error).message }, 'the commands could not be registered with Discord')
    return { changed: [], failed: guilds.length > 0 ? [...guilds] : ['everywhere'] }
  }
}

/** discord.js reconnects by itself, unless Discord has ended the session for good. */
function logConnection(client: Client, log: Log): void {
  client.on(Events.Error, (error) => log.error({ error: error.message }, 'Discord'))
  client.on(Events.Warn, (text) => log.warn({ text }, 'Discord'))
  client.on(Events.ShardError, (error) => log.warn({ error: error.message }, 'Discord socket'))
  client.on(Events.ShardReconnecting, () => log.warn({}, 'Discord is connecting again'))
  client.on(Events.ShardDisconnect, ({ code }) => log.error({ code }, 'Discord ended the connection for good'))
}
