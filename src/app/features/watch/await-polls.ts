/**
 * Notices in the bot that no worker watches a cluster. A dead worker reports nothing, which looks like a healthy cluster.
 *
 * Each round waits for a newer poll, so this loop hangs when the polls stop, and only a new poll ends its card.
 */
import { pause } from '../../../core/pause.ts'
import type { Runtime } from '../../runtime.ts'
import { openEventLog } from './watch.ts'

const checkIntervalMs = 2000
/** This is longer than a restart or the takeover by another worker. */
const minSilenceMs = 45_000
const toleratedPolls = 5

export function awaitPolls(runtime: Runtime, { name: cluster, pollMs }: { name: string; pollMs: number }): void {
  const events = openEventLog(runtime, cluster)
  const limitMs = Math.max(minSilenceMs, toleratedPolls * pollMs)

  runtime.loops.start({ name: 'watcher', cluster, limitMs, intervalMs: 0 }, async ({ signal, progress }) => {
    const polledAt = await events.lastPolledAt()
    do {
      // A new installation may start its bot long before its first worker.
      if (polledAt === undefined) progress()
      await pause(checkIntervalMs, signal)
    } while (!signal.aborted && (await events.lastPolledAt()) === polledAt)
  })
}
