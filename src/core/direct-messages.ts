/**
 * Addresses direct messages, and tells them apart from messages in a channel, on all chat platforms.
 *
 * In Slack and Discord, an account's ID is also the target of its direct messages. In the web chat, `web:ops` could be
 * both an account and a channel, so that account's direct messages are `web:@ops`. No channel's name begins with `@`.
 */
import type { Target } from './message.ts'
import type { Identity } from './roles.ts'

/** The user who wrote a message or clicked a button, and the channel in which they did it. */
export interface Speaker {
  identity: Identity
  target: Target
}

/** Returns the target of an account's direct messages. */
export const directTargetOf = (identity: Identity): Target => identity.replace(/^web:/, 'web:@')

/** Returns the account whose direct messages these are in the web chat, or `undefined` for any other target. */
export const webRecipientOf = (target: Target): Identity | undefined =>
  target.startsWith('web:@') ? target.replace('web:@', 'web:') : undefined

/** Returns whether the user is writing to Quorum in a direct message. The ID of a Slack DM starts with `D`. */
export function isDirectMessage({ identity, target }: Speaker): boolean {
  return target === directTargetOf(identity) || target.startsWith('slack:D')
}
