/**
 * Decides who reads which messages of the web chat. Every route that returns a message, or acts on one, asks here.
 *
 * The messages of each channel are stored in a log with the channel's name. A user's direct messages have a log of
 * their own, such as `@ana`. It also holds what that user typed in channels where they have no role, and our replies.
 * Without sign-in we don't know who is reading, so everybody reads everything.
 */

import { directTargetOf } from '../../core/direct-messages.ts'
import type { Audience, MessageEntry } from '../../core/message.ts'
import type { Access, Identity } from '../../core/roles.ts'
import { type SessionPorts, withoutWeb } from './session.ts'

/**
 * What a channel is to a user:
 *
 * - `owner`: it is meant for them, such as their direct messages or their course. They read all of it.
 * - `member`: they have a role there, and read the messages that it covers.
 * - `outsider`: they have no role there. What they type is answered privately and stays out of the channel.
 * - `barred`: it is meant for somebody else.
 */
export type Standing = 'owner' | 'member' | 'outsider' | 'barred'

export interface ReaderPorts extends Pick<SessionPorts, 'signIn'> {
  access: Pick<Access, 'may'>
  standingIn(identity: Identity, channel: string): Promise<Standing>
}

/** One user's view of one channel. */
export interface Reader {
  /** `undefined` without sign-in. */
  standing: Standing | undefined
  /** The name of the log that has the messages. */
  log: string
  mayRead(message: MessageEntry): Promise<boolean>
}

/** Returns the name of the log with a user's direct messages, such as `@ana`. */
export const directLogOf = (identity: Identity): string => withoutWeb(directTargetOf(identity))

/** @param identity `undefined` without sign-in */
export async function openReader(identity: Identity | undefined, channel: string, ports: ReaderPorts): Promise<Reader> {
  if (identity === undefined) return { standing: undefined, log: channel, mayRead: async () => ports.signIn === 'none' }

  const standing = await ports.standingIn(identity, channel)
  if (standing === 'outsider')
    return { standing, log: directLogOf(identity), mayRead: async ({ typedIn }) => typedIn === channel }

  // A channel has up to 2,000 messages but few audiences, so look each one up once.
  const verdicts = new Map<string, Promise<boolean>>()
  const covers = ({ cluster, pools, role = 'viewer' }: Audience): Promise<boolean> => {
    const key = JSON.stringify([cluster, pools, role])
    const scope = { channel: `web:${channel}`, pools }
    const verdict = verdicts.get(key) ?? ports.access.may(identity, role, cluster ? { ...scope, cluster } : scope)
    verdicts.set(key, verdict)
    return verdict
  }

  return {
    standing,
    log: channel,
    async mayRead({ author, onlyTo, audience = {} }) {
      if (standing === 'barred') return false
      if (onlyTo !== undefined) return onlyTo === identity
      if (standing === 'owner' || author === identity || audience.asker === identity) return true
      return covers(audience)
    },
  }
}
