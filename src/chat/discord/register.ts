/**
 * Registers Quorum's slash commands with Discord, which only offers registered commands to users.
 *
 * To avoid needless writes, we first fetch the registered commands and compare them with ours. Discord returns them
 * with added IDs and without empty or false values, so we normalize both sides before comparing.
 */
import { InteractionContextType, type REST, Routes } from 'discord.js'
import type { Log } from '../../core/log.ts'
import type { Definition } from './definitions.ts'

/** Discord's integration type for an app that is installed in a server rather than in a user's account. */
const guildInstall = 0

export interface Registration {
  rest: Pick<REST, 'get' | 'put'>
  /** The servers to register the commands in. If empty, they are available in every server that the bot is in. */
  guilds: readonly string[]
  commands: readonly Definition[]
  log: Pick<Log, 'info' | 'error'>
}

/** A server, or the application as a whole, with the commands that it should have. */
interface CommandScope {
  name: string
  route: `/${string}`
  wanted: readonly object[]
}

/** Builds the global commands, which aren't tied to a server. Only these can be offered in direct messages. */
function buildGlobalCommands({ guilds, commands }: Registration): object[] {
  const { Guild, BotDM } = InteractionContextType
  const contexts = guilds.length === 0 ? [Guild, BotDM] : [BotDM]
  return commands.map((command) => ({ ...command, contexts, integration_types: [guildInstall] }))
}

/**
 * Registers the commands wherever they have changed (Discord only accepts 200 new commands a day). If `guilds` is set,
 * the global commands are limited to direct messages, so that users don't see each command twice.
 *
 * Returns the scopes that changed or failed, each as a server ID or as `everywhere` for the global commands.
 */
export async function register(registration: Registration): Promise<{ changed: string[]; failed: string[] }> {
  const { rest, guilds, commands, log } = registration
  const { id } = (await rest.get(Routes.currentApplication())) as { id: string }
  const scopes: CommandScope[] = guilds.map((guild) => ({
    name: guild,
    route: Routes.applicationGuildCommands(id, guild),
    wanted: commands,
  }))
  scopes.push({ name: 'everywhere', route: Routes.applicationCommands(id), wanted: buildGlobalCommands(registration) })

  const result = { changed: [] as string[], failed: [] as string[] }
  for (const { name, route, wanted } of scopes) {
    try {
      const registered = (await rest.get(route, {
        query: new URLSearchParams({ with_localizations: 'true' }),
      })) as object[]
      if (areCommandsEqual(registered, wanted)) continue

      await rest.put(route, { body: wanted })
      result.changed.push(name)
      log.info({ server: name, commands: wanted.length }, 'commands registered with Discord')
    } catch (error) {
      result.failed.push(name)
      log.error({ server: name, error: (error as Error).message }, 'Discord did not take the commands')
    }
  }
  return result
}

/** The keys that we compare. Discord adds others of its own. */
const comparedKeys = [
  'type',
  'name',
  'description',
  'description_localizations',
  'default_member_permissions',
  'contexts',
  'required',
  'autocomplete',
  'choices',
  'value',
  'min_value',
  'max_value',
  'min_length',
  'max_length',
  'options',
]

/** Returns whether Discord would omit this value from its response, because it is empty or false. */
function isOmitted(value: unknown): boolean {
  if (Array.isArray(value)) return value.length === 0
  return value === undefined || value === null || value === false
}

/** Reduces a command or option to `[key, value]` pairs in a fixed order, recursively. */
function toComparable(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(toComparable)
  if (value === null || typeof value !== 'object') return value

  const entries: [string, unknown][] = []
  for (const key of comparedKeys) {
    const inner = (value as Record<string, unknown>)[key]
    if (isOmitted(inner)) continue
    entries.push([
      key,
      key === 'description_localizations' ? Object.entries(inner as object).sort() : toComparable(inner),
    ])
  }
  return entries
}

function areCommandsEqual(registered: readonly object[], wanted: readonly object[]): boolean {
  // Ignore the command's own `type`, because Discord fills it in. The types of its options are still compared.
  const serialize = (command: object): string => JSON.stringify(toComparable({ ...command, type: undefined }))
  const serializeAll = (commands: readonly object[]): string => JSON.stringify(commands.map(serialize).sort())

  return serializeAll(registered) === serializeAll(wanted)
}
