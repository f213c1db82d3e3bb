/**
 * Maps each student of the Proxmox course to their private conversation with Quorum.
 *
 * This matters because the place where a command is typed decides which cluster it acts on. In the student's
 * conversation, `vm stop web1` acts on their simulated cluster. Anywhere else, including the thread of a real alert, it
 * acts on a real one.
 *
 * In Slack and Discord, the conversation is the student's direct messages. In the web chat it's a dedicated channel:
 * the identity `web:ana` gets `web:learn.ana`.
 */
import { createHash } from 'node:crypto'
import { isDirectMessage } from '../../../core/direct-messages.ts'
import type { Target } from '../../../core/message.ts'
import type { Identity } from '../../../core/roles.ts'
import type { TypedLine } from '../../../orders/events.ts'

/** Who typed a message, and where. */
export type LineOrigin = Pick<TypedLine, 'identity' | 'target' | 'thread'>

const webPrefix = 'web:learn.'

/** Returns a 32-character hash of the identity, for use in a student's file names and Redis keys. */
export const studentIdOf = (identity: Identity): string =>
  createHash('sha256').update(identity).digest('hex').slice(0, 32)

/** Returns where to post a student's messages: `learn.NAME` in the web chat, or their direct messages elsewhere. */
export function conversationOf(identity: Identity): Target {
  if (!identity.startsWith('web:')) return identity
  const name = identity.slice('web:'.length)
  // Hash names that are long or have special characters. Unhashed names are shorter than a hash, so nobody can pick a
  // name that collides with another student's channel.
  return webPrefix + (/^[\p{L}\p{N}_.-]{1,30}$/u.test(name) ? name : studentIdOf(identity))
}

/** Returns the web chat channel with a student's course. For Slack and Discord students, it holds a copy. */
export function courseChannelOf(identity: Identity): string {
  const target = identity.startsWith('web:') ? conversationOf(identity) : webPrefix + studentIdOf(identity)
  return target.slice('web:'.length)
}

export const isCourseChannel = (target: Target): boolean => target.startsWith(webPrefix)

export function isInOwnConversation({ identity, target }: LineOrigin): boolean {
  if (target === conversationOf(identity)) return true
  // In the web chat the course has its own channel, so direct messages are always about the real clusters.
  return !identity.startsWith('web:') && isDirectMessage({ identity, target })
}
