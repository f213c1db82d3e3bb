/**
 * Connects the bot process to Discord, and keeps retrying while Discord is unreachable.
 *
 * A Discord outage must not take down the other chats, so after ten seconds the bot starts without the connection.
 * Discord also only offers slash commands that have been registered with it. Registration is retried separately, and
 * `/readyz` lists the servers where it has failed.
 */
import { argumentHelp } from '../../chat/discord/argument-help.ts'
import type { DiscordConnection } from '../../chat/discord/discord.ts'
import { getShortPicker } from '../../chat/discord/layout.ts'
import type { Config } from '../../config.ts'
import { createCardKeys } from '../../core/cards/card-keys.ts'
import { pickLanguage } from '../../core/language.ts'
import { pause } from '../../core/pause.ts'
import { steadyNow } from '../../core/time.ts'
import type { ChatSender } from '../../engine/messaging/delivery.ts'
import type { Inbox } from '../../engine/messaging/inbox.ts'
import type { RedisPreferences } from '../../engine/messaging/preferences.ts'
import type { DispatchServices } from '../../orders/events.ts'
import { createCardStyleGetter } from '../channels.ts'
import { type DialogForms, type DialogNoteForm, routeArgumentHelp } from '../classroom/dialogs.ts'
import type { Router } from '../classroom/router.ts'
import type { Runtime } from '../runtime.ts'
import { withUndeliveredReports } from './undelivered.ts'

type Discord = NonNullable<Awaited<ReturnType<typeof openDiscordMembership>>>

/**
 * Creates the lookup for users' Discord roles. Without a Discord token, returns `undefined` and doesn't load
 * discord.js.
 */
export async function openDiscordMembership({ chat }: Config, { log }: Runtime) {
  const { token, guilds = [], apiUrl } = chat.discord ?? {}
  if (!token) {
    log.info('Discord is off: it has no token')
    return undefined
  }

  const { discordMembership } = await import('../../chat/discord/discord.ts')
  const access = { token, guilds, apiUrl }
  return { access, membership: discordMembership({ ...access, now: steadyNow, log }) }
}

export const discordPermissions = async (access: Discord['access']) =>
  (await import('../../chat/discord/permissions.ts')).inspectPermissions(access)

const minRetryDelayMs = 1000
const maxRetryDelayMs = 300_000
/** How long startup waits for Discord. After that the bot starts anyway and keeps retrying in the background. */
const startTimeoutMs = 10_000

interface Dependencies {
  config: Config
  inbox: Inbox
  runtime: Runtime
  preferences: RedisPreferences
  services: DispatchServices
  deliver: (sender: ChatSender) => void
  forms: DialogForms
  note: DialogNoteForm
  lab: boolean
  account: Discord
  router: Router
}

/**
 * Starts receiving messages from Discord and delivering ours. A failed connection is retried with exponential backoff,
 * up to five minutes apart.
 */
export async function openDiscord(
  parts: Dependencies,
): Promise<{ connected(): boolean; troubles(): string[]; close(): Promise<void> }> {
  const { config, lab, runtime } = parts
  const closing = new AbortController()
  let discord: DiscordConnection | undefined
  let unregisteredServers: string[] = []

  const keepRegistering = async (connection: DiscordConnection): Promise<void> => {
    for (let waitMs = minRetryDelayMs; !closing.signal.aborted; waitMs = Math.min(waitMs * 2, maxRetryDelayMs)) {
      unregisteredServers = (await connection.register()).failed
      if (unregisteredServers.length === 0) return
      await pause(waitMs, closing.signal)
    }
  }

  const keepConnecting = async (onFirstTry: () => void) => {
    for (let waitMs = minRetryDelayMs; !closing.signal.aborted; waitMs = Math.min(waitMs * 2, maxRetryDelayMs)) {
      try {
        discord = await connect(parts)
        if (closing.signal.aborted) return discord.close()

        // Start delivering our messages through this connection.
        parts.deliver(withUndeliveredReports(discord.sender(createCardStyleGetter(config, lab)), runtime))
        // Let startup continue before registering the commands. Discord can reject or delay a registration for hours,
        // and offers the previous commands in the meantime, so startup, replies and alerts don't wait for it.
        onFirstTry()
        return await keepRegistering(discord)
      } catch (error) {
        onFirstTry()
        runtime.log.error({ error: (error as Error).message, againInMs: waitMs }, 'no connection to Discord')
        await pause(waitMs, closing.signal)
      }
    }
  }

  const firstTry = new Promise<void>((resolve) => void keepConnecting(resolve))
  await Promise.race([firstTry, pause(startTimeoutMs, closing.signal)])

  return {
    connected: () => discord?.connected() ?? false,
    troubles: () => unregisteredServers.map((server) => `commands are not registered: ${server}`),
    async close() {
      closing.abort()
      await discord?.close()
    },
  }
}

async function connect(parts: Dependencies): Promise<DiscordConnection> {
  const { inbox, runtime, preferences, account, note } = parts
  const { connectDiscord } = await import('../../chat/discord/discord.ts')
  const { catalogue, access, recordCrypto, cards, log } = runtime

  const clusters = parts.services.clusterNames
  const help = argumentHelp({
    ...parts.services,
    languageOf: async (identity, locales) =>
      (await preferences.language(identity)) ?? access.person(identity)?.language ?? pickLanguage(...locales) ?? 'en',
  })

  return connectDiscord({
    ...account.access,
    membership: account.membership,
    inbox,
    catalogue,
    clusters,
    // The subset of slash commands to offer, or `undefined` for all of them.
    shortPicker: getShortPicker(parts.config),
    argumentHelp: routeArgumentHelp(help, parts.router),
    card: (key) => cards.get(key),
    findRequester: async (job) => (await runtime.jobStore.record(job))?.requester,
    note,
    prepareForm: (click) => parts.forms.prepare(click),
    mayOpenForm: (caller) => parts.forms.mayOpen(caller),
    cardKeys: createCardKeys((event) => recordCrypto.name(event)),
    now: steadyNow,
    log,
  })
}
