/**
 * An error as Proxmox words it. `message` has no final newline. Of several lines, the first becomes the HTTP reason phrase
 * and all of them the `message` of the body.
 */
export class PveFault extends Error {
  readonly status: number
  readonly errors: Record<string, string> | undefined
  /** No JSON: an empty body (401, 595, 596, unknown methods), or the text alone (errors of the HTTP server). */
  readonly bare: boolean | 'text'

  constructor(status: number, message: string, o: { errors?: Record<string, string>; bare?: boolean | 'text' } = {}) {
    super(message)
    this.status = status
    this.errors = o.errors
    this.bare = o.bare ?? false
  }
}

/** 500: nearly all errors that depend on the state of the cluster. */
export const fail = (message: string) => new PveFault(500, message)

/** 400 with a text for each parameter. */
export const badParams = (errors: Record<string, string>) =>
  new PveFault(400, 'Parameter verification failed.', { errors })

/** 403; `what` is the text in brackets, such as `/vms/100, VM.Audit`. */
export const forbidden = (what: string) =>
  new PveFault(403, `Permission check failed${what === '' ? '' : ` (${what})`}`)
