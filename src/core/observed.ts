/**
 * A reading of the cluster, which is known, or unknown with its reason.
 *
 * A failed read that becomes an empty list looks like "nothing is wrong". So code that goes on after a failed read gets an
 * `Observed`, and cannot reach the value without deciding what to say when there is none:
 *
 *     const tasks = await observe(proxmox.clusterTasks())
 *     if (!tasks.isKnown) return describeReason(tasks.reason, language) // 'the token lacks Sys.Audit (/). …'
 */
import { Cancelled, LostJob, Unavailable, UserError } from './errors.ts'
import { defineTexts, interpolate, type Language } from './language.ts'
import type { Log } from './log.ts'
import { redact } from './redact.ts'

export interface Reason {
  kind: 'privilege' | 'offline' | 'no-answer' | 'error' | 'unfamiliar'
  /** The missing privilege, Proxmox's error, or the unfamiliar word. */
  detail: string
  /** With `no-answer`: the time ran out, which does not show that anything is down. */
  isTimeout?: true
}

export interface Unobserved {
  isKnown: false
  reason: Reason
}

/** It is plain JSON, so a step of a job can store it. */
export type Observed<T> = { isKnown: true; value: T } | Unobserved

export const known = <T>(value: T): Observed<T> => ({ isKnown: true, value })

export const unobserved = (kind: Reason['kind'], detail = ''): Unobserved => ({
  isKnown: false,
  reason: { kind, detail: quote(detail) },
})

export const lateAnswer: Unobserved = { isKnown: false, reason: { kind: 'no-answer', detail: '', isTimeout: true } }

export const isTimeout = (error: unknown): boolean =>
  error instanceof Unavailable ? error.code === 'proxmox-slow' : error instanceof Error && error.name === 'TimeoutError'

/** These end a job or a plan, or are mistakes in the code. They say nothing about the cluster. */
const rethrownErrors = [Cancelled, LostJob, UserError, TypeError, ReferenceError, RangeError]

/** Turns a failed read into an unknown reading. */
export async function observe<T>(reading: Promise<T>): Promise<Observed<T>> {
  try {
    return known(await reading)
  } catch (error) {
    if (rethrownErrors.some((type) => error instanceof type)) throw error
    return unobservedAfter(error)
  }
}

/** An error that is an answer of Proxmox explains itself. Any other means that no answer arrived. */
export function unobservedAfter(error: unknown): Unobserved {
  if (isTimeout(error)) return lateAnswer

  const explainsItself = error instanceof Error && 'reading' in error
  return explainsItself ? (error.reading as Unobserved) : unobserved('no-answer')
}

export const mapObserved = <T, U>(observed: Observed<T>, map: (value: T) => U): Observed<U> =>
  observed.isKnown ? known(map(observed.value)) : observed

/** One log for the whole process, since most callers of `bestEffort` are given none. */
let log: Pick<Log, 'warn'> = { warn: (fields, message) => console.warn(message, fields) }

export function logUnexpectedErrorsTo(processLog: Pick<Log, 'warn'>): void {
  log = processLog
}

/**
 * Goes on after the failure of work on which no claim rests, such as a list for completion. An unexpected error is logged.
 * @param why says why nothing false can follow, to the reader of the call and of the log
 */
export function bestEffort<T>(work: Promise<T>, why: string): Promise<T | undefined>
export function bestEffort<T>(work: Promise<T>, why: string, fallback: NoInfer<T>): Promise<T>
export function bestEffort<T>(work: Promise<T>, why: string, fallback?: T): Promise<T | undefined> {
  return work.catch((error: unknown) => {
    if (isExpected(error)) return fallback

    // Only the stack is logged, because other properties can hold a request with its secrets.
    const stack = error instanceof Error ? error.stack : error
    log.warn({ why, error: redact(String(stack)) }, 'an unexpected error was ignored')
    return fallback
  })
}

const builtInErrors: unknown[] = [Error, TypeError, ReferenceError, RangeError, SyntaxError, URIError]

/** ioredis gives the errors of an outage neither a class nor a code. */
const redisOutage = /^(?:Connection is closed|Command timed out|Stream isn't writeable)/

/** A failure that somebody has foreseen has a class of its own, such as `Unavailable`, or a code, such as `ENOENT`. */
function isExpected(error: unknown): boolean {
  if (!(error instanceof Error) || error.name === 'ZodError') return false
  if (!builtInErrors.includes(error.constructor) || redisOutage.test(error.message)) return true

  // `fetch` wraps a network's error in a TypeError. Node's own TypeErrors have a code too, but are mistakes.
  if (error instanceof TypeError) return isExpected(error.cause)
  return 'code' in error && !(error instanceof RangeError)
}

export type Conclusion<Problem> =
  | { verdict: 'clear' }
  | { verdict: 'problems'; problems: Problem[] }
  | { verdict: 'unknown'; reason: Reason }

/** Sums up searches for problems. Only `clear` allows "Nothing to do" or "as before", and it needs every search to be known. */
export function conclude<Problem>(
  ...searches: [Observed<readonly Problem[]>, ...Observed<readonly Problem[]>[]]
): Conclusion<Problem> {
  const problems = searches.flatMap((search) => (search.isKnown ? search.value : []))
  if (problems.length > 0) return { verdict: 'problems', problems }

  const failed = searches.find((search) => !search.isKnown)
  return failed ? { verdict: 'unknown', reason: failed.reason } : { verdict: 'clear' }
}

const maxQuoteLength = 120

/** Makes a text from outside fit into a sentence: one short line, without secrets or code marks. */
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

/** Gives the end of a sentence, to follow a colon. */
export const describeReason = ({ kind, detail }: Reason, language: Language): string =>
  interpolate(reasonTexts[language][kind], { detail })
