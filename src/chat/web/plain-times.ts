/**
 * Converts the timestamp markup in a message for clients of the web API.
 *
 * Quorum marks up timestamps so that each chat platform can show them in the reader's time zone. For the web API we
 * replace the markup with readable text, and attach a list that lets the page swap that text for local times.
 */
import type { ListedMessage, ListedTime } from '../../core/message.ts'
import { hasTimestamps, splitTimestamps, timestampsAsText } from '../../core/time.ts'

/**
 * Replaces the message's timestamps with text that includes the time zone. Adds a `times` list that maps each such text
 * to its ISO 8601 value, for clients that want to show another zone.
 */
export function withPlainTimes<T extends Pick<ListedMessage, 'message'>>(listed: T): T & Pick<ListedMessage, 'times'> {
  // Timestamps can be in any string of the message, so go through JSON and use a reviver to visit them all.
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
  // Put the longest text first, because clients replace them in order and `03:12 GMT-5` also matches the end of
  // `17 Dec, 03:12 GMT-5`.
  const sorted = [...times.values()].sort((a, b) => b.text.length - a.text.length)
  return { ...listed, message, times: sorted }
}
