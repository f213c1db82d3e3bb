/** Lists the web chat's channels for a user, and finds the channel that a request means. */
import type { StoredMessage } from '../../core/message.ts'
import type { Identity } from '../../core/roles.ts'
import type { ListedChannel } from './page/wire.ts'
import { directLogOf, openReader, type ReaderPorts } from './readers.ts'
import { webIdentity } from './session.ts'

export interface ChannelPorts extends ReaderPorts {
  channels: {
    exists(log: string): Promise<boolean>
    newest(log: string, count: number): Promise<StoredMessage[]>
  }
  /** Lists the names of the channels that are configured or in use, and of everybody's direct messages. */
  listChannels(): Promise<string[]>
  /** Returns whether Quorum itself provides the channel, as opposed to one that a user created by typing in it. */
  isProvided(channel: string): boolean
}

/** How many of a channel's latest changes we search for a message that the user may read. */
const searchedCount = 50

/**
 * Returns the channel that a request means. A user's own name stands for their direct messages, unless there is a
 * channel with that name.
 * @param identity `undefined` without sign-in
 */
export async function resolveChannel(
  identity: Identity | undefined,
  name: string,
  ports: ChannelPorts,
): Promise<string> {
  if (identity !== webIdentity(name) || ports.isProvided(name)) return name
  return (await ports.channels.exists(name)) ? name : directLogOf(identity)
}

/** Lists the channels that the user can open, each with the time of the newest message that they may read. */
export async function listChannelsFor(identity: Identity | undefined, ports: ChannelPorts): Promise<ListedChannel[]> {
  const names = await ports.listChannels()
  const channels = await Promise.all(names.map((name) => describeChannel(identity, name, ports)))
  return channels.filter((channel) => channel !== undefined)
}

async function describeChannel(
  identity: Identity | undefined,
  name: string,
  ports: ChannelPorts,
): Promise<ListedChannel | undefined> {
  const reader = await openReader(identity, name, ports)
  if (reader.standing === 'outsider' || reader.standing === 'barred') return undefined

  let at = ''
  for (const stored of await ports.channels.newest(name, searchedCount)) {
    // Without sign-in, the page hides the private images of others, so these must not make a channel look unread.
    const isHiddenByPage = identity === undefined && stored.onlyTo !== undefined && stored.message.image !== undefined
    if (stored.at > at && !isHiddenByPage && (await reader.mayRead(stored))) at = stored.at
  }
  if (at !== '') return { name, at }
  if (identity === undefined || ports.isProvided(name)) return { name }

  // A user chose this name, which may be about anything. So it has the same readers as a typed line.
  return (await ports.access.may(identity, 'viewer', { channel: `web:${name}` })) ? { name } : undefined
}
