/**
 * Connects the bot to Discord. Commands and clicks arrive over Discord's gateway (a WebSocket), and everything else
 * uses its REST API.
 *
 * We use two kinds of REST client. The one for role lookups and command registration retries and waits out rate limits.
 * The one for cards (Quorum's chat messages) does neither, because a blind retry could post a message twice, and card
 * delivery has its own retry schedule.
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
  /** The Discord servers that we serve and take roles from. If empty, we serve any server and ignore its roles. */
  guilds: readonly string[]
  /** Overrides Discord's API URL. Ends in `/api`. */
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
  /** Creates the sender that `startDelivery` uses to show cards in Discord. */
  sender(getStyle: GetCardStyle): DiscordSender
  /** Registers the commands if they have changed. Never rejects; `failed` lists the servers where it didn't work. */
  register(): Promise<{ failed: string[] }>
  /** Returns whether the gateway is connected. Stays false if Discord has ended the session permanently. */
  connected(): boolean
  close(): Promise<void>
}

const restOptions = ({ apiUrl }: Pick<Access, 'apiUrl'>) => (apiUrl === undefined ? {} : { api: apiUrl })

/**
 * Makes requests with Node's `fetch`, which encodes form data itself. By default, discord.js passes uploads to
 * whichever copy of undici was loaded first, and a newer copy can't read its form data.
 */
const makeRequest = fetch as unknown as RESTOptions['makeRequest']

/** Creates a client that retries automatically and waits out rate limits. */
const createRestClient = (access: Access) => new SteadyRest(restOptions(access)).setToken(access.token.reveal())

/**
 * Creates a client that neither retries nor waits. A post whose response was lost may have succeeded, so card delivery
 * searches for the message before it tries again.
 */
const createCardClient = (access: Omit<Access, 'guilds'>): SteadyRest =>
  new SteadyRest({ ...restOptions(access), makeRequest, retries: 0, rejectOnRateLimit: () => true }).setToken(
    access.token.reveal(),
  )

/**
 * Creates a sender that needs no gateway connection. It's only for cards that neither respond to an interaction nor
 * belong to a thread, because those would need the application ID or a stored card.
 */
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

/** Creates the lookup for users' Discord roles. It doesn't use the gateway, so it works before the first event. */
export const discordMembership = (options: Access & Pick<MembershipOptions, 'now' | 'log'>): DiscordMembership =>
  new DiscordMembership({ ...options, rest: createRestClient(options) })

/**
 * Connects to Discord's gateway, with only the `Guilds` intent, which is all that commands and buttons need.
 * @throws Error if the token is wrong or Discord doesn't respond
 */
export async function connectDiscord(options: DiscordOptions): Promise<DiscordConnection> {
  const { log, card, token, findRequester } = options
  const tokens = new InteractionTokens(options.now)
  const syntax = new SlashSyntax(options.catalogue, options.shortPicker)

  const client = new Client({
    intents: [GatewayIntentBits.Guilds],
    allowedMentions: { parse: [] },
    rest: restOptions(options),
    // Don't keep messages in memory. Each click comes with its own message.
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

/** Logs connection events. discord.js reconnects automatically unless Discord ends the session permanently. */
function logConnection(client: Client, log: Log): void {
  client.on(Events.Error, (error) => log.error({ error: error.message }, 'Discord'))
  client.on(Events.Warn, (text) => log.warn({ text }, 'Discord'))
  client.on(Events.ShardError, (error) => log.warn({ error: error.message }, 'Discord socket'))
  client.on(Events.ShardReconnecting, () => log.warn({}, 'Discord is connecting again'))
  client.on(Events.ShardDisconnect, ({ code }) => log.error({ code }, 'Discord ended the connection for good'))
}
