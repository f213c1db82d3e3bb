/**
 * An error response of the simulated Proxmox API, which endpoint handlers throw.
 *
 * `message` has no trailing newline. Its first line becomes the HTTP reason phrase, and the whole text becomes the
 * `message` in the body.
 */
export class PveFault extends Error {
  readonly status: number
  readonly errors: Record<string, string> | undefined
  /**
   * Whether the response isn't JSON. `true` means an empty body (401, 595, 596 and unknown methods), and `text` means
   * only the message (errors from the HTTP server itself).
   */
  readonly bare: boolean | 'text'

  constructor(
    status: number,
    message: string,
    options: { errors?: Record<string, string>; bare?: boolean | 'text' } = {},
  ) {
    super(message)
    this.status = status
    this.errors = options.errors
    this.bare = options.bare ?? false
  }
}

/** Creates a 500 error, which Proxmox uses for nearly all errors that depend on the cluster's state. */
export const fail = (message: string) => new PveFault(500, message)

/** Creates a 400 error with a message for each invalid parameter. */
export const badParams = (errors: Record<string, string>) =>
  new PveFault(400, 'Parameter verification failed.', { errors })

/** Creates a 403 error. `what` is the text in parentheses, such as `/vms/100, VM.Audit`. */
export const forbidden = (what: string) =>
  new PveFault(403, `Permission check failed${what === '' ? '' : ` (${what})`}`)
