/**
 * The errors that Quorum expects. Failures of Proxmox and Redis are turned into these (app/explain-error.ts). Anything
 * else that is thrown is a bug, which is logged with its stack.
 *
 * A `UserError` holds only a code and values. The text is looked up when a card is made, in its reader's language, so the
 * error can be stored with a job. The types tie the two together: a code without a text, or a missing value, does not compile.
 *
 * @example
 * throw new UserError('unknown-guest', { given, cluster }) // a shared code, from src/text/
 * throw userError('is-base', { storage, used }) // a code of this command or worker, through its context
 */
import type { Placeholders, Unchecked, Values, ValuesOf } from './placeholders.ts'
import type { Strings } from './ports.ts'
import { redact } from './redact.ts'

export type SharedErrorCode = keyof Strings['errors']

interface UserErrorOptions {
  /** Proxmox's own message. */
  raw?: string | undefined
  cause?: unknown
  others?: readonly UserError[]
}

/** Describes what a command has found in place of the change that it was to make. */
export interface MetGoal {
  /** The arguments that the found thing does not match. The goal is not met if the line has one of them. */
  differsIn?: readonly string[]
  /** Set if the found thing is a copy of a guest's data, such as a snapshot, which is older than the line. */
  isOldCopy?: boolean
  /** When the found thing was made. */
  madeAtMs?: number
}

/** Builds `differsIn` from a table that says for each argument whether the found thing matches it. */
export const listMismatches = (matches: Readonly<Record<string, boolean>>): string[] =>
  Object.keys(matches).filter((name) => !matches[name])

/** Whoever shows an error adds these values, so the code that throws it need not. */
type AddedWhenShown = 'command' | 'line' | 'job' | 'identity' | 'shellLines'

/** These placeholders may be made from another value: `{free}` is `freeBytes` written as a size. */
interface MadeFrom {
  need: 'needBytes'
  free: 'freeBytes'
  memory: 'memoryBytes'
  wants: 'kind'
}

/** The texts of an error: what happened, the next step, and the label of its button. */
type PartsOf<Error> = Error extends object ? Extract<Error[keyof Error], string> : never

type RequiredNames<Error> = Exclude<Placeholders<PartsOf<Error>>, AddedWhenShown>

type OwnOrMade<Names, Name extends keyof MadeFrom> = Name extends Names
  ? ValuesOf<Name> | ValuesOf<MadeFrom[Name]>
  : unknown

/** The values that the texts of this error show. */
export type ErrorValues<Error, Names extends string = RequiredNames<Error>> = ValuesOf<Exclude<Names, keyof MadeFrom>> &
  OwnOrMade<Names, 'need'> &
  OwnOrMade<Names, 'free'> &
  OwnOrMade<Names, 'memory'> &
  OwnOrMade<Names, 'wants'>

type ErrorArguments<Error> = [Unchecked<PartsOf<Error>>] extends [never]
  ? [RequiredNames<Error>] extends [never]
    ? [values?: Values, options?: UserErrorOptions]
    : [values: ErrorValues<Error>, options?: UserErrorOptions]
  : [values: { error: 'The text has no literal type: declare its table with defineTexts, or as const' }]

/**
 * An error that the person can do something about: wrong input, a missing right, something on the cluster in the way. It is
 * never retried. The value `arg` names a wrong argument, so that a form can show the text at its field.
 */
export class UserError<Code extends SharedErrorCode = SharedErrorCode> extends Error {
  override readonly name = 'UserError'
  readonly code: string
  readonly values: Values
  /** Proxmox's own message, without what looks like a secret. */
  readonly raw: string | undefined
  /** Other faults in the same input, so that people see all of them at once. */
  readonly others: readonly UserError[]
  /** Set by `withMetGoal`. */
  metGoal: MetGoal | undefined

  constructor(code: Code, ...rest: ErrorArguments<Strings['errors'][NoInfer<Code>]>)
  constructor(code: string, values: Values = {}, options: UserErrorOptions = {}) {
    super(`${code} ${JSON.stringify(values)}`, { cause: options.cause })
    this.code = code
    this.values = values
    this.raw = options.raw === undefined ? undefined : redact(options.raw)
    this.others = options.others ?? []
  }

  /** This error's text under another code, which programs already know for its situation. */
  withCode(code: string): UserError {
    return UserError.unchecked(code, { textCode: this.code, ...this.values }, { raw: this.raw, cause: this.cause })
  }

  /**
   * Marks a refusal whose only reason is that the cluster is already as the line asks, such as `vm start` for a running
   * VM. In a pasted block, such a line counts as done (syntax/met-goal.ts).
   */
  withMetGoal(goal: MetGoal = {}): this {
    this.metGoal = goal
    return this
  }

  /** For a code that is only known at run time, such as that of a stored error or of another error. */
  static unchecked(code: string, values?: Values, options?: UserErrorOptions): UserError {
    return new UserError(code as 'internal', values as never, options)
  }
}

/** Makes an error whose text is in `Table` and not among the shared ones. */
export type UserErrorFactory<Table> = <Code extends keyof Table & string>(
  code: Code,
  ...rest: ErrorArguments<Table[Code]>
) => UserError

/** For code without a context. Each command or worker that calls it must have the table among its `errors`. */
export function createErrorFactory<Table>(_table: Table): UserErrorFactory<Table> {
  return UserError.unchecked as UserErrorFactory<Table>
}

/** Throws all faults of one input as one refusal; does nothing without any. */
export function refuseAll(faults: readonly UserError[]): void {
  const [first, ...others] = faults
  if (first) throw UserError.unchecked(first.code, first.values, { others })
}

/** A service did not answer, or is too busy. Jobs retry with backoff. */
export class Unavailable extends Error {
  override readonly name: string = 'Unavailable'
  readonly code: string
  /** The service as people know it: `Proxmox main`, `Redis`. */
  readonly service: string
  readonly retryAfterMs: number | undefined

  constructor(code: SharedErrorCode, options: { service: string; retryAfterMs?: number | undefined; cause?: unknown }) {
    super(`${code}: ${options.service}`, { cause: options.cause })
    this.code = code
    this.service = options.service
    this.retryAfterMs = options.retryAfterMs
  }
}

/** Somebody cancelled the job, and it has stopped. */
export class Cancelled extends Error {
  override readonly name = 'Cancelled'
}

/** Another process has taken over the job. This one must not write or send anything more for it. */
export class LostJob extends Error {
  override readonly name = 'LostJob'
}

/**
 * `hint` is the next step: a line to paste, `LINE   # remark`, or a sentence with its lines in backticks.
 * `button` is the label of a button that runs its first line. A line of the refused command names only its correction,
 * because syntax/repair-hint.ts adds the typed arguments.
 */
export type ErrorText = { says: string; hint: string; button?: string }
