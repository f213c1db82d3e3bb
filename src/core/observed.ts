/**
 * Defines `Observed`, the result of reading something from the cluster. It is either a known value, or unknown with a
 * reason.
 *
 * If a failed request falls back to an empty list, it looks as if nothing is wrong. So code that continues after a
 * failed request uses an `Observed`, which doesn't give access to the value until the unknown case has been handled:
 *
 *     const tasks = await observe(proxmox.clusterTasks())
 *     if (!tasks.isKnown) return describeReason(tasks.reason, language) // 'the token lacks Sys.Audit (/). …'
 */
import { Cancelled, LostJob, Unavailable, UserError } from './errors.ts'
import { defineTexts, interpolate, type Language } from './language.ts'
import type { Log } from './log.ts'
import { redact } from './redact.ts'
import type { Outcome } from './worker.ts'

/** Why a value is unknown. `reasonTexts` has the message for each kind. */
export interface Reason {
  kind: 'privilege' | 'offline' | 'no-answer' | 'error' | 'unfamiliar'
  /** The missing privilege, Proxmox's error message, or the state that we don't recognize, depending on `kind`. */
  detail: string
  /** Set with `no-answer` if the request timed out, which doesn't prove that anything is down. */
  isTimeout?: true
}

export interface Unobserved {
  isKnown: false
  reason: Reason
}

/** A value that may be unknown. This is plain JSON, so a job can store it as the result of a step. */
export type Observed<T> = { isKnown: true; value: T } | Unobserved

export const known = <T>(value: T): Observed<T> => ({ isKnown: true, value })

export const unobserved = (kind: Reason['kind'], detail = ''): Unobserved => ({
  isKnown: false,
  reason: { kind, detail: quote(detail) },
})

/** The result of a request that timed out. */
export const lateAnswer: Unobserved = { isKnown: false, reason: { kind: 'no-answer', detail: '', isTimeout: true } }

export const isTimeout = (error: unknown): boolean =>
  error instanceof Unavailable ? error.code === 'proxmox-slow' : error instanceof Error && error.name === 'TimeoutError'

/** Thrown when a job can't read its result back. See `step.verify`. */
export class ReadBackFailed extends Error {
  override readonly name = 'ReadBackFailed'
  readonly reason: Reason
  /** What the job's card should show besides the reason. */
  soFar: Outcome | undefined

  constructor({ reason }: Unobserved, options?: ErrorOptions) {
    super(`the result could not be read: ${reason.kind}`, options)
    this.reason = reason
  }
}

/** Errors that end a job or a plan, or indicate a bug, and say nothing about the cluster. */
const rethrownErrors = [Cancelled, LostJob, ReadBackFailed, UserError, TypeError, ReferenceError, RangeError]

export const isFailedRequest = (error: unknown): boolean => !rethrownErrors.some((type) => error instanceof type)

/** Awaits a request and wraps its result. A failure becomes an unknown result, unless it is one of `rethrownErrors`. */
export async function observe<T>(request: Promise<T>): Promise<Observed<T>> {
  try {
    return known(await request)
  } catch (error) {
    if (!isFailedRequest(error)) throw error
    return unobservedAfter(error)
  }
}

/**
 * Converts a request's error into an unknown result. An error response from Proxmox carries its own reason. Any other
 * error means that we got no response.
 */
export function unobservedAfter(error: unknown): Unobserved {
  if (isTimeout(error)) return lateAnswer

  // Proxmox's error class (proxmox/errors/errors.ts) provides the unknown result through its `reading` getter.
  const hasOwnReason = error instanceof Error && 'reading' in error
  return hasOwnReason ? (error.reading as Unobserved) : unobserved('no-answer')
}

export const mapObserved = <T, U>(observed: Observed<T>, map: (value: T) => U): Observed<U> =>
  observed.isKnown ? known(map(observed.value)) : observed

/** The logger for `bestEffort`. It is global to the process, because most callers don't have a logger to pass in. */
let log: Pick<Log, 'warn'> = { warn: (fields, message) => console.warn(message, fields) }

export function logUnexpectedErrorsTo(processLog: Pick<Log, 'warn'>): void {
  log = processLog
}

/**
 * Awaits optional work, such as loading suggestions for autocompletion, and returns `fallback` if it fails. Unexpected
 * errors are logged. Only use this if nothing that we tell the user depends on the work having succeeded.
 *
 * @param why Explains why ignoring a failure can't lead to a false statement, for readers of the code and of the log.
 */
export function bestEffort<T>(work: Promise<T>, why: string): Promise<T | undefined>
export function bestEffort<T>(work: Promise<T>, why: string, fallback: NoInfer<T>): Promise<T>
export function bestEffort<T>(work: Promise<T>, why: string, fallback?: T): Promise<T | undefined> {
  return work.catch((error: unknown) => {
    if (isExpected(error)) return fallback

    // Log only the stack, because the error's other properties can contain a request with its secrets.
    const stack = error instanceof Error ? error.stack : error
    log.warn({ why, error: redact(String(stack)) }, 'an unexpected error was ignored')
    return fallback
  })
}

const builtInErrors: unknown[] = [Error, TypeError, ReferenceError, RangeError, SyntaxError, URIError]

/** Matches ioredis's errors during an outage. We go by the message, because they have no class or code of their own. */
const redisOutagePattern = /^(?:Connection is closed|Command timed out|Stream isn't writeable)/

/**
 * Returns whether an error is an anticipated failure rather than a bug. Anticipated failures have their own class, such
 * as `Unavailable`, or a code, such as `ENOENT`.
 */
function isExpected(error: unknown): boolean {
  if (!(error instanceof Error) || error.name === 'ZodError') return false
  if (!builtInErrors.includes(error.constructor) || redisOutagePattern.test(error.message)) return true

  // `fetch` wraps network errors in a `TypeError`, so check the cause. Node's own `TypeError`s have a code too, but
  // they are bugs.
  if (error instanceof TypeError) return isExpected(error.cause)
  return 'code' in error && !(error instanceof RangeError)
}

export type Conclusion<Problem> =
  { verdict: 'clear' } | { verdict: 'problems'; problems: Problem[] } | { verdict: 'unknown'; reason: Reason }

/**
 * Combines the results of several searches for problems. The verdict is only `clear` if every search succeeded and
 * found nothing, and only then may we tell the user "Nothing to do" or "as before".
 */
export function conclude<Problem>(
  ...searches: [Observed<readonly Problem[]>, ...Observed<readonly Problem[]>[]]
): Conclusion<Problem> {
  const problems = searches.flatMap((search) => (search.isKnown ? search.value : []))
  if (problems.length > 0) return { verdict: 'problems', problems }

  const unknownSearch = searches.find((search) => !search.isKnown)
  return unknownSearch ? { verdict: 'unknown', reason: unknownSearch.reason } : { verdict: 'clear' }
}

const maxQuoteLength = 120

/** Makes external text safe to embed in a sentence, as one short line without secrets or backticks. */
export const quote = (text: string): string =>
  redact(text)
    .replace(/[\s`]+/g, ' ')
    .trim()
    .slice(0, maxQuoteLength)

export const reasonTexts = defineTexts({
  en: {
    privilege: 'the token lacks {detail}. See `/pve doctor`',
    offline: 'the node is offline.',
    'no-answer': 'no usable answer arrived in time.',
    error: 'Proxmox answered "{detail}".',
    unfamiliar: 'Proxmox reports "{detail}", a state that Quorum does not know.',
  },
  es: {
    privilege: 'al token le falta {detail}. Consulta `/pve doctor`',
    offline: 'el nodo está fuera de línea.',
    'no-answer': 'no llegó a tiempo una respuesta válida.',
    error: 'Proxmox respondió «{detail}».',
    unfamiliar: 'Proxmox informa «{detail}», un estado que Quorum no conoce.',
  },
})

/** Formats a reason as the end of a sentence, to be placed after a colon. */
export const describeReason = ({ kind, detail }: Reason, language: Language): string =>
  interpolate(reasonTexts[language][kind], { detail })
