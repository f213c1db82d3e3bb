/**
 * Parses a command's arguments from the tokens of a line, in two stages:
 * 1. `assignArguments` determines the text of each argument. We store these texts with the user's request.
 * 2. `convertArguments` turns the texts into values, such as `4G` into bytes, each time the request is planned.
 *
 * Between the two stages, a form can ask for missing arguments. Both report all errors ("faults") in a line at once, so
 * that the user only has to correct it once.
 */

import { z } from 'zod'
import type { Command } from '../core/command.ts'
import { refuseAll, UserError } from '../core/errors.ts'
import type { Values } from '../core/placeholders.ts'
import { redactedPlaceholder } from '../core/redact.ts'
import { describeArg, findArg, listAcceptedOptions } from '../core/values/args.ts'
import { findAmbiguousNumber } from '../core/values/number.ts'
import { toMainNames } from '../core/values/other-names.ts'
import { Assignment, type GivenArguments, type ReadArguments, unknownArgument } from './assignment.ts'
import type { Token } from './tokenize.ts'
import { isFreeText } from './typed-value.ts'

export type { GivenArguments } from './assignment.ts'
export { maxLineLength, type Token, tokenize } from './tokenize.ts'

/**
 * Assigns the tokens after a command's name to its arguments. `key:value`, `key=value`, `--key value` and `--key=value`
 * are equivalent. A token is only split if the text before its first `:` or `=` is one of the command's arguments, so
 * `vm:100`, URLs and volume IDs stay intact.
 * @throws UserError `unknown-argument`, `twice`, `no-value` or `left-over`, along with all other errors in the line
 * @throws UserError `typed-secret`
 */
export function assignArguments(tokens: readonly Token[], command: Command): GivenArguments {
  const { given, error } = checkArguments(tokens, command)
  if (error) throw error
  return given
}

export interface CheckedArguments {
  /** The arguments, as far as they could be assigned. */
  given: GivenArguments
  /** The first error in the line, with the rest in its `others`. */
  error?: UserError
}

/** Like `assignArguments`, but returns the error instead of throwing it. */
export function checkArguments(tokens: readonly Token[], command: Command): CheckedArguments {
  const { given, faults } = readArguments(tokens, command)

  // If the line had a secret, say so instead of reporting whatever the placeholder has been mistaken for.
  const hasFaultAndSecret = faults.length > 0 && tokens.some(({ text }) => text.includes(redactedPlaceholder))
  const hasSecretValue = Object.entries(given.values).some(([arg, value]) => hasLostSecret(arg, value))
  if (hasFaultAndSecret || hasSecretValue) return { given, error: new UserError('typed-secret') }

  // Missing or invalid values alone aren't errors yet. A form may still ask for them, and `convertArguments` validates
  // them.
  const [first, ...laterFaults] = faults
  if (!first) return { given }

  // Don't also report an argument as missing if the user only mistyped its name.
  const mistypedNames = faults.map(({ values }) => values.near)
  const stillMissing = listMissingFaults(given, command).filter(({ values }) => !mistypedNames.includes(values.arg))
  const others = [...laterFaults, ...listValueFaults(given, command), ...stillMissing]
  return { given, error: UserError.unchecked(first.code, first.values, { others }) }
}

/**
 * Like `checkArguments`, but only returns the errors of the assignment itself. For lines that are incomplete or have
 * placeholders.
 */
export const readArguments = (tokens: readonly Token[], command: Command): ReadArguments =>
  new Assignment(command, tokens).read()

/** Anything that has argument texts, such as a stored request or a parsed line. */
type WithValues = Pick<GivenArguments, 'values'>

/**
 * Returns the required arguments that have no value, including those that are only required because of other arguments.
 */
export function listMissingArguments(given: WithValues, command: Command): string[] {
  const required = command.dependentArguments?.(given.values).required ?? []
  return Object.entries(command.args.shape)
    .filter(([name, schema]) => required.includes(name) || describeArg(schema as z.ZodType).required)
    .filter(([name]) => !(name in given.values))
    .map(([name]) => name)
}

const listMissingFaults = (given: WithValues, command: Command): UserError[] =>
  listMissingArguments(given, command).map((arg) => new UserError('missing-argument', { arg }))

/** Returns whether a value is unusable because a secret was removed from it. Free text still makes sense without. */
const hasLostSecret = (arg: string, value: string): boolean => value.includes(redactedPlaceholder) && !isFreeText(arg)

function listValueFaults({ values }: WithValues, command: Command): UserError[] {
  return Object.entries(values).flatMap(([arg, given]) => {
    const schema = findArg(command.args, arg)
    if (!schema) return unknownArgument(arg, Object.keys(command.args.shape))
    if (hasLostSecret(arg, given)) return new UserError('typed-secret', { arg })
    return schema.safeParse(given).success ? [] : explainBadValue(arg, given.trim(), schema)
  })
}

/**
 * Returns the most specific error for an invalid value: too long, an ambiguous number, or otherwise what was expected.
 */
function explainBadValue(arg: string, typed: string, schema: z.ZodType): UserError {
  const facts = describeArg(schema)
  const { kind, longest, min, max, options } = facts
  // `longest` limits the length of the text. For a name, `max` may set its own limit, and the error quotes that one.
  const most = kind === 'name' ? (max ?? longest) : longest
  if (typed.length > longest) return new UserError('long-argument', { arg, length: typed.length, most })

  // `1.000` is one in English but a thousand in Spanish. If the value is otherwise valid, suggest `1000`.
  const number = findAmbiguousNumber(typed)
  const isOnlyTheNumberWrong = number && schema.safeParse(typed.replace(number, '1')).success
  if (isOnlyTheNumberWrong) {
    const whole = typed.replace(number, number.replace(/\D/, ''))
    return new UserError('ambiguous-number', { arg, number, whole })
  }

  const values: Record<string, Values[string]> & Record<'arg' | 'given' | 'kind', string> = {
    arg,
    given: typed.slice(0, 80),
    kind,
  }
  if (min !== undefined) values.min = min
  if (max !== undefined) values.max = max
  if (options !== undefined) values.options = listAcceptedOptions(facts).join(', ')
  return new UserError('bad-argument', values)
}

/** Returns an error for every invalid or missing argument. Forms show these next to their fields. */
export const argumentFaults = (given: WithValues, command: Command): UserError[] => [
  ...listValueFaults(given, command),
  ...listMissingFaults(given, command),
]

/**
 * Validates the argument texts and converts them to typed values.
 * @throws UserError such as `bad-argument` or `missing-argument`, with all errors at once
 */
export function convertArguments(given: WithValues, command: Command): Record<string, unknown> {
  // A stored request may have any of an argument's names.
  const values = toMainNames(given.values, command.args)
  refuseAll(argumentFaults({ values }, command))

  const schema = strictSchemas.get(command) ?? z.strictObject(command.args.shape)
  strictSchemas.set(command, schema)
  return schema.parse(values)
}

/** Caches each command's schema, because Zod compiles a schema on first use, which takes longer than parsing a line. */
const strictSchemas = new WeakMap<Command, z.ZodObject>()
