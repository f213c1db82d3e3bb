/**
 * Replaces the time markup in a message for clients of the web API. Quorum marks times so that each chat can show them
 * in the reader's zone. Here they become readable text, plus a list with which the page replaces that text by local
 * times.
 */
import type { ListedMessage, ListedTime } from '../../core/message.ts'
import { hasTimestamps, splitTimestamps, timestampsAsText } from '../../core/time.ts'

/** Writes out the times of a message with their zone. `times` has them as ISO 8601, for clients that show them in another zone. */
export function withPlainTimes<T extends Pick<ListedMessage, 'message'>>(listed: T): T & Pick<ListedMessage, 'times'> {
  const json = JSON.stringify(listed.message)
  if (!hasTimestamps(json)) return listed
  const times = new Map<string, ListedTime>()
  const reviveTimestamps = (_: string, value: unknown) => {
    if (typeof value !== 'string') return value
    for (const part of splitTimestamps(value)) {
      if (typeof part === 'string') continue
      const { text, seconds, style } = part
      times.set(text, { text, at: new Date(seconds * 1000).toISOString(), style })
    }
    return timestampsAsText(value)
  }
  const message = JSON.parse(json, reviveTimestamps)
  // Clients replace them in this order: `03:12 GMT-5` is also the end of `17 Dec, 03:12 GMT-5`.
  const sorted = [...times.values()].sort((a, b) => b.text.length - a.text.length)
  return { ...listed, message, times: sorted }
}
