/**
 * Reads the arguments of a command from the tokens of a line, in two stages.
 *
 * `assignArguments` gives each argument its text, which is what an order stores. `convertArguments` turns those texts
 * into values, such as `4G` into bytes, each time the order is planned. Between the two, a form can ask for what is
 * missing. Both report all faults of a line at once, so that a person has to correct it only once.
 */
import { z } from 'zod'
import type { Command } from '../core/command.ts'
import { refuseAll, UserError } from '../core/errors.ts'
import type { Values } from '../core/placeholders.ts'
import { describeArg, findArg, listAcceptedOptions } from '../core/values/args.ts'
import { findAmbiguousNumber } from '../core/values/number.ts'
import { Assignment, type GivenArguments, type ReadArguments, unknownArgument } from './assignment.ts'
import type { Token } from './tokenize.ts'

export type { GivenArguments } from './assignment.ts'
export { maxLineLength, type Token, tokenize } from './tokenize.ts'

/**
 * Assigns the tokens after a command's name to its arguments. `key:value`, `key=value`, `--key value` and `--key=value`
 * are the same; a token is `key<sep>value` only when the text before its first `:` or `=` is an argument of this command,
 * so that `vm:100`, URLs and volume ids stay whole.
 * @throws UserError `unknown-argument`, `twice`, `no-value`, `left-over`, with everything else that is wrong in the line
 */
export function assignArguments(tokens: readonly Token[], command: Command): GivenArguments {
  const { given, faults } = readArguments(tokens, command)

  // A form may still ask for what is missing, and `convertArguments` checks the values.
  if (faults.length === 0) return given

  // An argument with a mistyped name was given, so it is not reported as missing too.
  const mistypedNames = faults.map(({ values }) => values.near)
  const stillMissing = listMissingFaults(given, command).filter(({ values }) => !mistypedNames.includes(values.arg))
  refuseAll([...faults, ...listValueFaults(given, command), ...stillMissing])
  return given
}

/** `assignArguments` without refusing, for lines that are incomplete or have placeholders. */
export const readArguments = (tokens: readonly Token[], command: Command): ReadArguments =>
  new Assignment(command, tokens).read()

/** An order, or what was read of a line. */
type WithValues = Pick<GivenArguments, 'values'>

/** Required arguments without a value, those included that others make necessary. */
export function listMissingArguments(given: WithValues, command: Command): string[] {
  const required = command.dependentArguments?.(given.values).required ?? []
  return Object.entries(command.args.shape)
    .filter(([name, schema]) => required.includes(name) || describeArg(schema as z.ZodType).required)
    .filter(([name]) => !(name in given.values))
    .map(([name]) => name)
}

const listMissingFaults = (given: WithValues, command: Command): UserError[] =>
  listMissingArguments(given, command).map((arg) => new UserError('missing-argument', { arg }))

function listValueFaults({ values }: WithValues, command: Command): UserError[] {
  return Object.entries(values).flatMap(([arg, given]) => {
    const schema = findArg(command.args, arg)
    if (!schema) return unknownArgument(arg, Object.keys(command.args.shape))
    return schema.safeParse(given).success ? [] : explainBadValue(arg, given.trim(), schema)
  })
}

function explainBadValue(arg: string, typed: string, schema: z.ZodType): UserError {
  const facts = describeArg(schema)
  const { kind, longest, min, max, options } = facts
  const most = kind === 'name' ? (max ?? longest) : longest
  if (typed.length > longest) return new UserError('long-argument', { arg, length: typed.length, most })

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

/** Everything that is wrong with the arguments, each fault with its argument: what a form shows at its fields. */
export const argumentFaults = (given: WithValues, command: Command): UserError[] => [
  ...listValueFaults(given, command),
  ...listMissingFaults(given, command),
]

/**
 * Turns typed text into values.
 * @throws UserError `bad-argument`, `missing-argument`, all faults at once
 */
export function convertArguments(given: WithValues, command: Command): Record<string, unknown> {
  refuseAll(argumentFaults(given, command))

  const schema = strictSchemas.get(command) ?? z.strictObject(command.args.shape)
  strictSchemas.set(command, schema)
  return schema.parse(given.values)
}

/** Zod compiles a schema when it is first used, which takes longer than parsing a line. */
const strictSchemas = new WeakMap<Command, z.ZodObject>()
