/**
 * Sorts Discord's errors by what the delivery of Quorum's messages should do: wait after a rate limit, give up after a
 * permanent refusal such as a deleted channel, and retry after anything else.
 */
import { DiscordAPIError, RateLimitError } from 'discord.js'
import type { DeliveryErrors } from '../cards.ts'

/** Discord's error codes (docs: opcodes-and-status-codes#json). */
export const Code = {
  unknownChannel: 10_003,
  unknownMember: 10_007,
  unknownMessage: 10_008,
  unknownUser: 10_013,
  unknownWebhook: 10_015,
  unknownInteraction: 10_062,
  tooLarge: 40_005,
  forumChannel: 40_058,
  alreadyAcknowledged: 40_060,
  missingAccess: 50_001,
  cannotMessageUser: 50_007,
  notTextChannel: 50_008,
  missingPermissions: 50_013,
  wrongChannelType: 50_024,
  invalidToken: 50_027,
  invalidRecipient: 50_033,
  invalidBody: 50_035,
  threadArchived: 50_083,
  noMutualServer: 50_278,
  threadExists: 160_004,
  threadLocked: 160_005,
  tooManyThreads: 160_006,
} as const

/** After one of these, Discord will never accept the message. */
const permanentFailureCodes: readonly number[] = [
  Code.unknownChannel,
  Code.unknownMessage,
  Code.unknownUser,
  Code.tooLarge,
  Code.forumChannel,
  Code.notTextChannel,
  Code.noMutualServer,
  Code.missingAccess,
  Code.cannotMessageUser,
  Code.missingPermissions,
  Code.invalidRecipient,
  Code.invalidBody,
  Code.threadArchived,
  Code.threadLocked,
]

/** Reads the code of an error that Discord has answered with. Other errors have none. */
export const codeOf = (error: unknown): number | undefined =>
  error instanceof DiscordAPIError && typeof error.code === 'number' ? error.code : undefined

export const isCode = (error: unknown, ...codes: readonly number[]): boolean => codes.includes(codeOf(error) ?? -1)

export const isGone = (error: unknown): boolean => isCode(error, ...permanentFailureCodes)

/** The channel or thread takes no message, whatever it says. */
export const isPlaceClosed = (error: unknown): boolean =>
  isGone(error) && !isCode(error, Code.invalidBody, Code.tooLarge)

/** Translates an error for the delivery of cards. */
export function toDeliveryError(error: unknown, errors: DeliveryErrors): unknown {
  if (error instanceof RateLimitError) {
    return errors.throttled(Math.ceil(Math.max(error.retryAfter, error.timeToReset, error.sublimitTimeout)))
  }
  return isGone(error) ? errors.gone(`${codeOf(error)} ${(error as Error).message}`) : error
}
