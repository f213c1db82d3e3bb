/** Tells direct messages apart from messages in a channel, on all chat platforms. */
import type { Target } from './message.ts'
import type { Identity } from './roles.ts'

/** The user who wrote a message or clicked a button, and the channel in which they did it. */
export interface Speaker {
  identity: Identity
  target: Target
}

/**
 * Returns whether the user is writing to Quorum in a direct message. That is the case if the target is their own
 * identity, or the ID of a Slack DM (which starts with `D`). The web chat has no direct messages: `web:ana` may be the
 * name of a channel.
 */
export function isDirectMessage({ identity, target }: Speaker): boolean {
  if (target.startsWith('web:')) return false
  return target === identity || target.startsWith('slack:D')
}
