/**
 * Classifies Discord's errors by what message delivery should do: wait after a rate limit, give up after a permanent
 * rejection such as a deleted channel, and retry after anything else. We mostly go by the HTTP status, because Discord
 * has hundreds of error codes and keeps adding more.
 */
import { DiscordAPIError, RateLimitError } from 'discord.js'
import { Gone, Throttled } from '../../core/cards/sending.ts'

/** Discord's error codes (docs: opcodes-and-status-codes#json). */
export const Code = {
  unknownChannel: 10_003,
  unknownMember: 10_007,
  unknownMessage: 10_008,
  unknownUser: 10_013,
  unknownWebhook: 10_015,
  unknownInteraction: 10_062,
  directMessagesTooFast: 40_003,
  tooLarge: 40_005,
  alreadyAcknowledged: 40_060,
  missingAccess: 50_001,
  invalidToken: 50_027,
  invalidRecipient: 50_033,
  invalidBody: 50_035,
  threadExists: 160_004,
} as const

/** Statuses that aren't the message's fault: the token is wrong, or the request was too slow or too soon. */
const temporaryStatuses = [401, 408, 429]
/**
 * Rate limit codes that can come with a status other than 429: for direct messages, slow mode, a channel, a server and
 * a resource.
 */
const tooFastCodes = [Code.directMessagesTooFast, 20_016, 20_028, 20_029, 40_062]
const tooLargeStatus = 413
const notFoundStatus = 404

/** Returns the code from an error response of Discord, or `undefined` for any other error. */
const codeOf = (error: unknown): number | undefined =>
  error instanceof DiscordAPIError && typeof error.code === 'number' ? error.code : undefined

export const isCode = (error: unknown, ...codes: readonly number[]): boolean => codes.includes(codeOf(error) ?? -1)

/**
 * Returns whether Discord has rejected the request permanently, so that retrying is pointless. A response without an
 * error code comes from a proxy, and only counts if it says that the request is too large.
 */
export function isGone(error: unknown): error is DiscordAPIError {
  if (!(error instanceof DiscordAPIError) || temporaryStatuses.includes(error.status)) return false
  if (isCode(error, ...tooFastCodes)) return false
  return codeOf(error) !== undefined || error.status === tooLargeStatus
}

/** Returns whether the rejection may be due to the message's content, so that a simpler one is worth trying. */
export const mayAcceptSimpler = (error: unknown): boolean => isGone(error) && error.status !== notFoundStatus

/** Returns whether the rejection may be due to the channel or thread, so that another place is worth trying. */
export const isPlaceClosed = (error: unknown): boolean =>
  isGone(error) && error.status !== tooLargeStatus && !isCode(error, Code.invalidBody, Code.tooLarge)

const describeRefusal = (error: DiscordAPIError): string => `${codeOf(error) ?? error.status} ${error.message}`

export type SendResult =
  { kind: 'shown'; posted: string } | { kind: 'rejected'; reason: string; isPlaceClosed?: boolean }

/** Converts a permanent rejection to a result. Rethrows any other error, so that delivery retries. */
export function toRejection(error: unknown): SendResult {
  if (!isGone(error)) throw error
  return { kind: 'rejected', reason: describeRefusal(error), isPlaceClosed: isPlaceClosed(error) }
}

export const trySend = (sending: Promise<string>): Promise<SendResult> =>
  sending.then((posted) => ({ kind: 'shown', posted }), toRejection)

export function requirePosted(result: SendResult): string {
  if (result.kind === 'rejected') throw new Gone(result.reason)
  return result.posted
}

/** Rethrows an error for card delivery: a rate limit as `Throttled`, and a permanent rejection as `Gone`. */
export function throwDeliveryError(error: unknown): never {
  if (error instanceof RateLimitError) {
    // Wait for the longest of the delays that discord.js reports, all in milliseconds.
    throw new Throttled(Math.ceil(Math.max(error.retryAfter, error.timeToReset, error.sublimitTimeout)))
  }
  throw isGone(error) ? new Gone(describeRefusal(error)) : error
}
