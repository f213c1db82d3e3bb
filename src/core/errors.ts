import type { Values } from './language.ts'
import { redact } from './redact.ts'

/**
 * An error that the person can do something about: wrong input, a missing right, something on the cluster in the way. It is
 * never retried. Its text is found by `code` as `{says, hint}`, in the command or worker that refuses or in the shared texts.
 * `raw` is Proxmox's own message, without what looks like a secret.
 */
export class UserError extends Error {
  override readonly name = 'UserError'
  readonly code: string
  readonly values: Values
  readonly raw: string | undefined
  /** Other faults in the same input, so that people see all of them at once. */
  readonly others: readonly UserError[]

  /** `values.arg` names the wrong argument: a form shows the text at its field. */
  constructor(
    code: string,
    values: Values = {},
    options: { raw?: string | undefined; cause?: unknown; others?: readonly UserError[] } = {},
  ) {
    super(`${code} ${JSON.stringify(values)}`, { cause: options.cause })
    this.code = code
    this.values = values
    this.raw = options.raw === undefined ? undefined : redact(options.raw)
    this.others = options.others ?? []
  }
}

/** Throws all faults of one input as one refusal; does nothing without any. */
export function refuseAll(faults: readonly UserError[]): void {
  const [first, ...others] = faults
  if (first) throw new UserError(first.code, first.values, { others })
}

/** A service did not answer, or is too busy. Jobs retry with backoff. */
export class Unavailable extends Error {
  override readonly name: string = 'Unavailable'
  readonly code: string
  /** The service as people know it: `Proxmox main`, `Redis`. */
  readonly service: string
  readonly retryAfterMs: number | undefined

  constructor(code: string, options: { service: string; retryAfterMs?: number | undefined; cause?: unknown }) {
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
 * `button` is the label of a button that runs its first line.
 */
export type ErrorText = { says: string; hint: string; button?: string }
