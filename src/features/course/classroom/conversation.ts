/**
 * Maps a student of the course to their private conversation.
 *
 * Which cluster a command means depends on where it is typed: in that conversation it acts on the student's simulated
 * cluster, and elsewhere, or in the thread of a real alert, on a real one. In Slack and Discord the conversation is the
 * direct messages with Quorum. In the web chat it is a channel of its own: the identity `web:ana` gets `web:learn.ana`.
 */
import { createHash } from 'node:crypto'
import { isDirectMessage } from '../../../core/direct-messages.ts'
import type { Target } from '../../../core/message.ts'
import type { Identity } from '../../../core/roles.ts'
import type { TypedLine } from '../../../orders/events.ts'

export type LineOrigin = Pick<TypedLine, 'identity' | 'target' | 'thread' | 'isDirect'>

const webPrefix = 'web:learn.'

/** A name for the files and the Redis keys of a student. */
export const studentIdOf = (identity: Identity): string =>
  createHash('sha256').update(identity).digest('hex').slice(0, 32)

/** Where a student's cards go: the channel `learn.NAME` of the web chat, or direct messages in Slack and Discord. */
export function conversationOf(identity: Identity): Target {
  if (!identity.startsWith('web:')) return identity
  const name = identity.slice('web:'.length)
  // A plain name is shorter than an id, so nobody can be named like the channel of another person.
  return webPrefix + (/^[\p{L}\p{N}_.-]{1,30}$/u.test(name) ? name : studentIdOf(identity))
}

/** The channel of the web chat that holds a student's course, or the copy of it if they study in Slack or Discord. */
export function courseChannelOf(identity: Identity): string {
  const target = identity.startsWith('web:') ? conversationOf(identity) : webPrefix + studentIdOf(identity)
  return target.slice('web:'.length)
}

export const isCourseChannel = (target: Target): boolean => target.startsWith(webPrefix)

export const isInOwnConversation = ({ identity, target, isDirect = false }: LineOrigin): boolean =>
  isDirect || isDirectMessage({ identity, target }) || target === conversationOf(identity)
