/** The fake Discord server's endpoints for registering and listing a bot's slash commands, globally or in the guild. */
import { type Fields, fields, list } from '../slack/fields.ts'
import { ApiError } from './api-error.ts'
import { commandProblems } from './command-rules.ts'
import type { Guild } from './guild.ts'
import type { Handler } from './request.ts'
import type { Operation } from './routes.ts'

export interface Commands {
  /** Returns the guild's commands followed by the global ones, as they were sent plus their IDs and defaults. */
  registered(): Fields[]
  handlers: Partial<Record<Operation, Handler>>
}

/**
 * Formats a command or option as Discord returns it. Localizations are only included on request, as `null` if not set.
 */
function toResponse(part: Fields, localized: boolean): Fields {
  const { name_localizations = null, description_localizations = null, options, ...rest } = part
  const nestedOptions = list(options).map((option) => toResponse(fields(option), localized))
  return {
    ...rest,
    ...(nestedOptions.length > 0 ? { options: nestedOptions } : {}),
    ...(localized ? { name_localizations, description_localizations } : {}),
  }
}

export function createCommands(guild: Guild, newId: () => string): Commands {
  const commandsByScope = new Map<string, Fields[]>()

  /** Returns the guild's ID or `global`. Throws "Missing Access" for another application or guild. */
  function scopeOf(params: Record<string, string>): string {
    if (params.application_id !== guild.applicationId) throw new ApiError(50001)
    if (params.guild_id !== undefined && params.guild_id !== guild.id) throw new ApiError(50001)
    return params.guild_id ?? 'global'
  }

  const bulkSet: Handler = ({ params, body }) => {
    const scope = scopeOf(params)
    const problems = commandProblems(body)
    if (problems.length > 0) throw new ApiError(50035, problems)
    const stored = list(body).map((command) => ({
      type: 1,
      default_member_permissions: null,
      nsfw: false,
      ...(scope === 'global' ? { contexts: null, integration_types: [0], dm_permission: true } : { guild_id: scope }),
      ...fields(command),
      id: newId(),
      application_id: guild.applicationId,
      version: newId(),
    }))
    commandsByScope.set(scope, stored)
    return stored.map((command) => toResponse(command, true))
  }

  const get: Handler = ({ params, query }) =>
    (commandsByScope.get(scopeOf(params)) ?? []).map((command) =>
      toResponse(command, query.get('with_localizations') === 'true'),
    )

  return {
    registered: () => [...(commandsByScope.get(guild.id) ?? []), ...(commandsByScope.get('global') ?? [])],
    handlers: {
      list_application_commands: get,
      list_guild_application_commands: get,
      bulk_set_application_commands: bulkSet,
      bulk_set_guild_application_commands: bulkSet,
    },
  }
}
