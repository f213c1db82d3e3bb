/**
 * Registers Quorum's slash commands with Discord, which offers people only what is registered.
 *
 * To avoid needless writes, the registered commands are read and compared first. Discord returns them with added ids
 * and without empty or false values, so both sides are reduced to the same keys before the comparison.
 */
import { InteractionContextType, type REST, Routes } from 'discord.js'
import type { Log } from '../../core/log.ts'
import type { Definition } from './definitions.ts'

/** Discord's integration type for an app that is installed in a server, not in a person's account. */
const guildInstall = 0

export interface Registration {
  rest: Pick<REST, 'get' | 'put'>
  /** Empty: all servers that the bot is in. */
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

/** The commands that belong to no single server. Only these can be offered in direct messages. */
function buildGlobalCommands({ guilds, commands }: Registration): object[] {
  const { Guild, BotDM } = InteractionContextType
  const contexts = guilds.length === 0 ? [Guild, BotDM] : [BotDM]
  return commands.map((command) => ({ ...command, contexts, integration_types: [guildInstall] }))
}

/**
 * Registers the commands in each place where they have changed, since Discord accepts only 200 new ones a day. With `guilds`,
 * the global commands are for direct messages only, or people would see each command twice. Returns the places by the id of the server.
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

/** Only these are compared: Discord adds others by itself. */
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

/** Discord leaves out what is empty or false. */
function isOmitted(value: unknown): boolean {
  if (Array.isArray(value)) return value.length === 0
  return value === undefined || value === null || value === false
}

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
  // Discord fills in the type of a command, so only the types of its options are compared.
  const describe = (command: object): string => JSON.stringify(toComparable({ ...command, type: undefined }))
  const describeAll = (commands: readonly object[]): string => JSON.stringify(commands.map(describe).sort())

  return describeAll(registered) === describeAll(wanted)
}
