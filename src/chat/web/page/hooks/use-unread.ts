import { useEffect } from 'preact/hooks'
import type { Settings } from '../settings.ts'
import { newestOf, type Timeline } from '../timeline.ts'
import { useChannels } from './use-channels.ts'

export interface ChannelMark {
  name: string
  /** It has messages that this browser has not shown. */
  unread: boolean
}

/** All channels, with those that have unread messages marked. */
export function useUnread(
  open: string,
  timeline: Timeline,
  { read, since }: Settings,
  change: (change: Partial<Settings>) => void,
): ChannelMark[] {
  const channels = useChannels()
  const newest = newestOf(timeline.values())

  useEffect(() => change({ channel: open }), [open])
  useEffect(() => {
    // Just after a change of channel the timeline still has the messages of the previous one.
    const isOfOpen = timeline.values().next().value?.channel === open
    if (isOfOpen && newest > (read[open] ?? '')) change({ read: { ...read, [open]: newest } })
  }, [open, newest])
  useEffect(() => {
    if (since === undefined && channels.length > 0) change({ since: newestOf(channels) || new Date().toISOString() })
  }, [channels])

  const marks = channels.map(({ name, at = '' }) => ({
    name,
    unread: name !== open && since !== undefined && at > (read[name] ?? since),
  }))
  const isListed = marks.some(({ name }) => name === open)
  return (isListed ? marks : [...marks, { name: open, unread: false }]).sort((a, b) => a.name.localeCompare(b.name))
}
