/**
 * The errors that the fake Discord server returns. A request handler throws `new ApiError(10003)`, for example, and the
 * bot receives Discord's "Unknown Channel" response.
 */
import type { Fields } from '../slack/fields.ts'

/**
 * The HTTP status and message for each JSON error code that we use (see "Opcodes and Status Codes" in Discord's docs).
 */
const ERRORS = {
  0: [404, '404: Not Found'],
  10003: [404, 'Unknown Channel'],
  10004: [404, 'Unknown Guild'],
  10007: [404, 'Unknown Member'],
  10008: [404, 'Unknown Message'],
  10013: [404, 'Unknown User'],
  10015: [404, 'Unknown Webhook'],
  10062: [404, 'Unknown interaction'],
  40003: [400, 'You are opening direct messages too fast'],
  40060: [400, 'Interaction has already been acknowledged.'],
  50001: [403, 'Missing Access'],
  50007: [403, 'Cannot send messages to this user'],
  50008: [400, 'Cannot send messages in a non-text channel'],
  50013: [403, 'Missing Permissions'],
  50024: [400, 'Cannot execute action on this channel type'],
  50027: [401, 'Invalid Webhook Token'],
  50033: [400, 'Invalid Recipient(s)'],
  50035: [400, 'Invalid Form Body'],
  50083: [400, 'Thread is archived'],
  160004: [400, 'A thread has already been created for this message'],
  160005: [403, 'Thread is locked'],
  160006: [400, 'Maximum number of active threads reached'],
  200000: [400, 'Message was blocked by automatic moderation'],
  400001: [403, 'Access to file uploads has been limited for this guild'],
} as const satisfies Record<number, readonly [status: number, message: string]>

export type ApiErrorCode = keyof typeof ERRORS

/** An error response from Discord. `toJSON` returns its body. */
export class ApiError extends Error {
  override readonly name = 'ApiError'
  readonly code: number
  readonly status: number
  /** What is wrong with the request body. Each message includes the path of the field. */
  readonly problems: string[]

  constructor(code: ApiErrorCode, problems: string[] = []) {
    super(ERRORS[code][1])
    this.code = code
    this.status = ERRORS[code][0]
    this.problems = problems
  }

  toJSON(): Fields {
    if (this.problems.length === 0) return { message: this.message, code: this.code }
    const errors = { _errors: this.problems.map((message) => ({ code: 'INVALID', message })) }
    return { message: this.message, code: this.code, errors }
  }
}
