/**
 * Tells every bot process that somebody has been removed from the team, through Redis pub/sub. The web chat's open
 * streams then check their sessions at once. A stream that misses the notice checks at its next message or heartbeat.
 */
import { bestEffort } from '../../core/observed.ts'
import type { Runtime } from '../runtime.ts'

const channelOf = (prefix: string): string => `${prefix}:removal`

export async function announceRemoval({ queueRedis, prefix }: Runtime): Promise<void> {
  await queueRedis.publish(channelOf(prefix), '')
}

/** Subscribes to the notices. Returns a function that adds a listener, and whose result removes that listener again. */
export function subscribeToRemovals({ subscriber, prefix }: Runtime): (listener: () => void) => () => void {
  const listeners = new Set<() => void>()
  void bestEffort(subscriber.subscribe(channelOf(prefix)), 'a stream also checks its session before each message')
  subscriber.on('message', (channel: string) => {
    if (channel !== channelOf(prefix)) return
    for (const listener of listeners) listener()
  })

  return (listener) => {
    listeners.add(listener)
    return () => void listeners.delete(listener)
  }
}
