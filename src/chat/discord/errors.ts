/**
 * Sorts Discord's errors by what the delivery of Quorum's messages should do: wait after a rate limit, give up after a
 * permanent refusal such as a deleted channel, and retry after anything else. The HTTP status decides, because Discord
 * has hundreds of error codes and adds more.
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

/** These say nothing about the message: the token is wrong, or the request came too slowly or too soon. */
const temporaryStatuses = [401, 408, 429]
/** Rate limits that can come with another status than 429: slow mode, of a channel, of a server, and of a resource. */
const tooFastCodes = [Code.directMessagesTooFast, 20_016, 20_028, 20_029, 40_062]
const tooLargeStatus = 413
const notFoundStatus = 404

/** Reads the code of an error that Discord has answered with. Other errors have none. */
const codeOf = (error: unknown): number | undefined =>
  error instanceof DiscordAPIError && typeof error.code === 'number' ? error.code : undefined

export const isCode = (error: unknown, ...codes: readonly number[]): boolean => codes.includes(codeOf(error) ?? -1)

/** Discord will not accept this request, however often it is sent. An answer without a code comes from a proxy. */
export function isGone(error: unknown): error is DiscordAPIError {
  if (!(error instanceof DiscordAPIError) || temporaryStatuses.includes(error.status)) return false
  if (isCode(error, ...tooFastCodes)) return false
  return codeOf(error) !== undefined || error.status === tooLargeStatus
}

/** The refusal may be about what the message holds, so a simpler one is worth a try. */
export const mayAcceptSimpler = (error: unknown): boolean => isGone(error) && error.status !== notFoundStatus

/** The refusal may be about the channel or thread, so another place is worth a try. */
export const isPlaceClosed = (error: unknown): boolean =>
  isGone(error) && error.status !== tooLargeStatus && !isCode(error, Code.invalidBody, Code.tooLarge)

const describeRefusal = (error: DiscordAPIError): string => `${codeOf(error) ?? error.status} ${error.message}`

export type SendResult =
  | { kind: 'shown'; posted: string }
  | { kind: 'rejected'; reason: string; isPlaceClosed?: boolean }

/** Turns a permanent refusal into a result. Any other error is thrown, so that the delivery retries. */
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

/** Translates an error for the delivery of cards. */
export function throwDeliveryError(error: unknown): never {
  if (error instanceof RateLimitError) {
    throw new Throttled(Math.ceil(Math.max(error.retryAfter, error.timeToReset, error.sublimitTimeout)))
  }
  throw isGone(error) ? new Gone(describeRefusal(error)) : error
}
