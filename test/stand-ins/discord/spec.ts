/**
 * Validates request bodies against the Zod schemas of Discord's OpenAPI specification, for the fake Discord server. It
 * reports errors as `PATH: CODE MESSAGE`, and separately lists the keys that Discord would silently ignore.
 */
import * as spec from 'discord-api-spec/zod'
import { z } from 'zod'
import { fields, list } from '../slack/fields.ts'
import type { Operation } from './routes.ts'

/** The schema for each `type` of interaction response. */
const RESPONSES: Record<number, z.core.$ZodType> = {
  1: spec.PongInteractionCallbackRequestSchema,
  4: spec.CreateMessageInteractionCallbackRequestSchema,
  5: spec.CreateMessageInteractionCallbackRequestSchema,
  6: spec.UpdateMessageInteractionCallbackRequestSchema,
  7: spec.UpdateMessageInteractionCallbackRequestSchema,
  8: spec.ApplicationCommandAutocompleteCallbackRequestSchema,
  9: spec.ModalInteractionCallbackRequestSchema,
}

const commands = z.array(spec.ApplicationCommandUpdateRequestSchema).max(130)

/** The body schema for each other operation. Operations that aren't listed aren't validated. */
const BODIES: Partial<Record<Operation, z.core.$ZodType>> = {
  create_dm: spec.CreatePrivateChannelRequestSchema,
  bulk_set_application_commands: commands,
  bulk_set_guild_application_commands: commands,
  create_message: spec.MessageCreateRequestSchema,
  update_message: spec.MessageEditRequestPartialSchema,
  create_thread_from_message: spec.CreateTextThreadWithMessageRequestSchema,
  execute_webhook: spec.IncomingWebhookRequestPartialSchema,
  update_original_webhook_message: spec.IncomingWebhookUpdateRequestPartialSchema,
  update_webhook_message: spec.IncomingWebhookUpdateRequestPartialSchema,
}

/**
 * Converts each command's `default_member_permissions` to a number. The specification expects an integer, although
 * Discord itself and every SDK use a string of digits.
 */
function withPermissionsAsNumbers(body: unknown): unknown {
  return list(body).map((command) => {
    const { default_member_permissions: permissions } = fields(command)
    if (typeof permissions !== 'string' || !/^\d+$/.test(permissions)) return command
    return { ...fields(command), default_member_permissions: Number(permissions) }
  })
}

function schemaOf(operation: Operation, body: unknown): z.core.$ZodType | undefined {
  if (operation !== 'create_interaction_response') return BODIES[operation]
  return RESPONSES[Number(fields(body).type)] ?? z.never()
}

const pathOf = (path: readonly PropertyKey[]) => path.map(String).join('.') || 'body'

/**
 * Given the errors for each branch of a union, returns those of the branch that the sender probably meant. That is the
 * branch with the fewest errors, preferring those whose `type` matches.
 */
function pickIntendedBranch(branches: string[][]): string[] | undefined {
  const fitting = branches.filter((branch) => !branch.some((problem) => /(^|\.)type: invalid_value/.test(problem)))
  return (fitting.length > 0 ? fitting : branches).sort((a, b) => a.length - b.length)[0]
}

/** Formats Zod issues as messages. For a union, reports the errors inside the intended branch. */
function formatIssues(issues: readonly z.core.$ZodIssue[], parentPath: readonly PropertyKey[] = []): string[] {
  return issues.flatMap((issue) => {
    const path = [...parentPath, ...issue.path]
    const branches = issue.code === 'invalid_union' ? issue.errors.map((branch) => formatIssues(branch, path)) : []
    const inner = pickIntendedBranch(branches)
    return inner && inner.length > 0 ? inner : [`${pathOf(path)}: ${issue.code} ${issue.message}`]
  })
}

/** Returns the paths of the keys in `given` that parsing removed from `known`. Discord ignores such keys too. */
function unknownKeys(given: unknown, known: unknown, path: string): string[] {
  if (Array.isArray(given)) return given.flatMap((item, i) => unknownKeys(item, list(known)[i], `${path}.${i}`))
  if (given === null || typeof given !== 'object') return []
  return Object.entries(given).flatMap(([key, value]) =>
    key in fields(known) ? unknownKeys(value, fields(known)[key], `${path}.${key}`) : [`${path}.${key}`],
  )
}

/** Returns the body's schema violations or, if it is valid, the paths of its unknown keys. */
export function specProblems(operation: Operation, body: unknown): { problems: string[]; unknown: string[] } {
  const schema = schemaOf(operation, body)
  if (!schema) return { problems: [], unknown: [] }
  const given = operation.startsWith('bulk_set') ? withPermissionsAsNumbers(body) : body
  const parsed = z.core.safeParse(schema, given)
  if (!parsed.success) return { problems: formatIssues(parsed.error.issues), unknown: [] }
  return { problems: [], unknown: unknownKeys(given, parsed.data, operation) }
}
