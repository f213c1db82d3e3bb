/**
 * Lets the bot detect that no worker is polling a cluster. A dead worker reports nothing, which would otherwise look
 * like a healthy cluster.
 *
 * Each round of this loop waits until a worker records a newer poll. If the polls stop, the round exceeds its time
 * limit, and the loop is reported in the chat as hanging. Only a new poll clears that warning.
 */
import { pause } from '../../../core/pause.ts'
import type { Runtime } from '../../runtime.ts'
import { openEventLog } from './watch.ts'

const checkIntervalMs = 2000
/** The shortest gap between polls that we report. It is longer than a restart or a takeover by another worker. */
const minSilenceMs = 45_000
/** How many poll intervals may pass without a poll. */
const toleratedPolls = 5

export function awaitPolls(runtime: Runtime, { name: cluster, pollMs }: { name: string; pollMs: number }): void {
  const events = openEventLog(runtime, cluster)
  const limitMs = Math.max(minSilenceMs, toleratedPolls * pollMs)

  runtime.loops.start({ name: 'watcher', cluster, limitMs, intervalMs: 0 }, async ({ signal, progress }) => {
    const polledAt = await events.lastPolledAt()
    do {
      // Don't time out before the first poll. A new installation may start its bot long before its first worker.
      if (polledAt === undefined) progress()
      await pause(checkIntervalMs, signal)
    } while (!signal.aborted && (await events.lastPolledAt()) === polledAt)
  })
}
