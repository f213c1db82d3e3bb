import type { Target } from './message.ts'
import type { Identity } from './roles.ts'

/** Who writes or clicks, and where. */
export interface Speaker {
  identity: Identity
  target: Target
}

/**
 * Whether somebody is in their direct messages with Quorum. Their identity is a target that means these, and Slack also has an id
 * for the conversation. The web chat has none: `web:ana` may be the name of a channel.
 */
export function isDirectMessage({ identity, target }: Speaker): boolean {
  if (target.startsWith('web:')) return false
  return target === identity || target.startsWith('slack:D')
}
