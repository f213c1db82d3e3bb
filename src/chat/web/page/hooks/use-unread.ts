/**
 * Works out which channels have unread messages.
 *
 * The server doesn't track what has been read, so the browser stores the time of the newest message that it has shown
 * in each channel. For a channel that has never been opened, messages count as unread from the first visit to the page.
 */
import { useEffect } from 'preact/hooks'
import type { Settings } from '../settings.ts'
import { newestOf, type Timeline } from '../timeline.ts'
import { useChannels } from './use-channels.ts'

export interface ChannelMark {
  name: string
  /** Whether the channel has messages that this browser hasn't shown. */
  unread: boolean
}

/** Returns the sorted channels with their unread flags, and saves the open channel and its read position. */
export function useUnread(
  openChannel: string,
  timeline: Timeline,
  { read, since }: Settings,
  change: (change: Partial<Settings>) => void,
): ChannelMark[] {
  const channels = useChannels()
  const newest = newestOf(timeline.values())

  useEffect(() => change({ channel: openChannel }), [openChannel])
  useEffect(() => {
    // Right after a channel switch, the timeline still has the previous channel's messages.
    const belongsToOpenChannel = timeline.values().next().value?.channel === openChannel
    if (belongsToOpenChannel && newest > (read[openChannel] ?? '')) change({ read: { ...read, [openChannel]: newest } })
  }, [openChannel, newest])
  // On the first visit, treat everything that has been posted so far as read.
  useEffect(() => {
    if (since === undefined && channels.length > 0) change({ since: newestOf(channels) || new Date().toISOString() })
  }, [channels])

  const marks = channels.map(({ name, at = '' }) => ({
    name,
    unread: name !== openChannel && since !== undefined && at > (read[name] ?? since),
  }))
  const isListed = marks.some(({ name }) => name === openChannel)
  return (isListed ? marks : [...marks, { name: openChannel, unread: false }]).sort((a, b) =>
    a.name.localeCompare(b.name),
  )
}
