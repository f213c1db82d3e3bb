/**
 * Defines the errors that Quorum expects to happen. app/explain-error.ts converts Proxmox and Redis failures into
 * these. Any other error is a bug, and is logged with its stack.
 *
 * A `UserError` holds only a code and values, so it can be stored with a job. Its text is looked up in the reader's
 * language when the error is shown. The types in this file check the two against each other, so a code without a text,
 * or a missing value, is a compile error.
 *
 * @example
 *     throw new UserError('unknown-guest', { given, cluster }) // a shared code, from src/text/
 *     throw userError('is-base', { storage, used }) // a command's or worker's own code, via its context
 */
import type { Placeholders, Unchecked, Values, ValuesOf } from './placeholders.ts'
import type { Strings } from './ports.ts'
import { redact } from './redact.ts'

export type SharedErrorCode = keyof Strings['errors']

interface UserErrorOptions {
  /** The original message from Proxmox. */
  raw?: string | undefined
  cause?: unknown
  others?: readonly UserError[]
}

/** Describes what a command found already in place, which makes the requested change unnecessary. */
export interface AlreadyDone {
  /** The arguments that the existing item doesn't match. The command isn't done if the user specified any of them. */
  differsIn?: readonly string[]
  /**
   * Set if the existing item is an earlier copy of a guest's data, such as a snapshot. It doesn't count as done if a
   * later command in the block may destroy data, because the copy lacks the latest changes.
   */
  isOldCopy?: boolean
  /** When the existing item was created. */
  madeAtMs?: number
}

/** Builds `differsIn` from a table that says, for each argument, whether the existing item matches it. */
export const listMismatches = (matches: Readonly<Record<string, boolean>>): string[] =>
  Object.keys(matches).filter((name) => !matches[name])

/** The placeholders that are filled in when an error is shown, so the code that throws it needn't supply them. */
type AddedWhenShown = 'command' | 'line' | 'job' | 'identity' | 'shellLines'

/**
 * Maps placeholders to values that they can be derived from. For example, `{free}` is `freeBytes` formatted as a size.
 */
interface DerivedPlaceholders {
  need: 'needBytes'
  free: 'freeBytes'
  memory: 'memoryBytes'
  wants: 'kind'
}

/** The union of an error's texts: what happened, the next step, and the label of its button. */
type TextsOf<Error> = Error extends object ? Extract<Error[keyof Error], string> : never

type RequiredPlaceholders<Error> = Exclude<Placeholders<TextsOf<Error>>, AddedWhenShown>

/** If `Name` is among `Names`, requires either its value or the value that it can be derived from. */
type DirectOrDerived<Names, Name extends keyof DerivedPlaceholders> = Name extends Names
  ? ValuesOf<Name> | ValuesOf<DerivedPlaceholders[Name]>
  : unknown

/** The values needed to fill in this error's texts. */
export type ErrorValues<Error, Names extends string = RequiredPlaceholders<Error>> = ValuesOf<
  Exclude<Names, keyof DerivedPlaceholders>
> &
  DirectOrDerived<Names, 'need'> &
  DirectOrDerived<Names, 'free'> &
  DirectOrDerived<Names, 'memory'> &
  DirectOrDerived<Names, 'wants'>

/**
 * The arguments that follow an error code. `values` is optional if the error's texts need none. If a text isn't a
 * literal type, we can't check it, so we require an `error` property whose type explains the problem.
 */
type ErrorArguments<Error> = [Unchecked<TextsOf<Error>>] extends [never]
  ? [RequiredPlaceholders<Error>] extends [never]
    ? [values?: Values, options?: UserErrorOptions]
    : [values: ErrorValues<Error>, options?: UserErrorOptions]
  : [values: { error: 'The text has no literal type: declare its table with defineTexts, or as const' }]

/**
 * An error that the user can do something about, such as invalid input, a missing permission or a conflict on the
 * cluster. It is never retried. Set `values.arg` to the name of an invalid argument to have a form show the error next
 * to that field.
 */
export class UserError<Code extends SharedErrorCode = SharedErrorCode> extends Error {
  override readonly name = 'UserError'
  readonly code: string
  readonly values: Values
  /** The original message from Proxmox, with anything that looks like a secret removed. */
  readonly raw: string | undefined
  /** Other errors in the same input, so that the user sees them all at once. */
  readonly others: readonly UserError[]
  /** Set by `withAlreadyDone`. */
  alreadyDone: AlreadyDone | undefined

  constructor(code: Code, ...rest: ErrorArguments<Strings['errors'][NoInfer<Code>]>)
  constructor(code: string, values: Values = {}, options: UserErrorOptions = {}) {
    super(`${code} ${JSON.stringify(values)}`, { cause: options.cause })
    this.code = code
    this.values = values
    this.raw = options.raw === undefined ? undefined : redact(options.raw)
    this.others = options.others ?? []
  }

  /**
   * Marks that the command only failed because the cluster is already in the requested state, as with `vm start` for a
   * running VM. In a pasted block of commands, that command then counts as done (see syntax/already-done.ts).
   */
  withAlreadyDone(found: AlreadyDone = {}): this {
    this.alreadyDone = found
    return this
  }

  /**
   * Creates an error without type checks, for a code that is only known at run time, such as that of a stored error.
   */
  static unchecked(code: string, values?: Values, options?: UserErrorOptions): UserError {
    return new UserError(code as 'internal', values as never, options)
  }
}

/** Creates an error whose text is in `Table` instead of among the shared error texts. */
export type UserErrorFactory<Table> = <Code extends keyof Table & string>(
  code: Code,
  ...rest: ErrorArguments<Table[Code]>
) => UserError

/**
 * Creates an error factory for code that has no command or worker context. Every command or worker that calls such code
 * must include the table in its `errors`. The `_table` argument only supplies the types.
 */
export function createErrorFactory<Table>(_table: Table): UserErrorFactory<Table> {
  return UserError.unchecked as UserErrorFactory<Table>
}

/** Throws one error that combines all the errors found in an input. Does nothing if the list is empty. */
export function refuseAll(faults: readonly UserError[]): void {
  const [first, ...others] = faults
  if (first) throw UserError.unchecked(first.code, first.values, { others })
}

/** Thrown when a service doesn't respond or is too busy. Jobs retry this error with backoff. */
export class Unavailable extends Error {
  override readonly name: string = 'Unavailable'
  readonly code: string
  /** The service's name as shown to users, such as `Proxmox main` or `Redis`. */
  readonly service: string
  readonly retryAfterMs: number | undefined

  constructor(code: SharedErrorCode, options: { service: string; retryAfterMs?: number | undefined; cause?: unknown }) {
    super(`${code}: ${options.service}`, { cause: options.cause })
    this.code = code
    this.service = options.service
    this.retryAfterMs = options.retryAfterMs
  }
}

/** Thrown when a job stops because a user cancelled it. */
export class Cancelled extends Error {
  override readonly name = 'Cancelled'
}

/** Thrown when another process has taken over a job. This process must not write or send anything more for it. */
export class LostJob extends Error {
  override readonly name = 'LostJob'
}

/**
 * The texts of an error.
 *
 * - `says` explains what went wrong.
 * - `hint` is the next step. It is a command to paste, optionally as `COMMAND   # remark`, or a sentence with commands
 *   in backticks. When it suggests the failed command again, give only the correction, because syntax/repair-hint.ts
 *   adds the arguments that the user typed.
 * - `button` is the label of a button that runs the hint's first command.
 */
export type ErrorText = { says: string; hint: string; button?: string }
