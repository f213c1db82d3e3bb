/** Runs a `LoopMonitor` for each cluster in the bot, and gives its results to `/readyz`. */
import { repeat } from '../../../core/repeat.ts'
import type { IncidentChannel } from '../../../features/incidents/cards/post-incident.ts'
import type { Runtime } from '../../runtime.ts'
import { LoopMonitor } from './loop-health.ts'
import { openEventLog } from './watch.ts'

const checkIntervalMs = 2000

export interface LoopHealth {
  /** For `/readyz`: `{ 'watcher:main': false }` for each loop that fails. */
  failingParts(): Record<string, false>
  stop(): void
}

export function monitorLoops(
  runtime: Runtime,
  postsOf: (cluster: string) => IncidentChannel[],
  isStoreWritable: () => boolean,
): LoopHealth {
  const { queueRedis: redis, prefix, outbox, log } = runtime
  const stop = new AbortController()

  const monitors = runtime.config.clusters.map(({ name: cluster, pollMs }) => {
    const events = openEventLog(runtime, cluster)
    const monitor = new LoopMonitor({
      redis,
      prefix,
      cluster,
      pollMs,
      outbox,
      checkIntervalMs,
      posts: postsOf(cluster),
      lastPolledAt: () => events.lastPolledAt(),
    })

    // While Redis takes no writes, no worker can store a poll. The alarm reports that with its real cause.
    const check = async (): Promise<void> => {
      if (isStoreWritable()) await monitor.check()
    }
    void repeat(check, {
      intervalMs: checkIntervalMs,
      signal: stop.signal,
      onError: (error) => log.warn({ cluster, error: error.message }, 'the health of the watcher could not be checked'),
    })

    return { cluster, monitor }
  })

  return {
    failingParts() {
      const parts: Record<string, false> = {}
      for (const { cluster, monitor } of monitors) {
        for (const loop of monitor.failing) parts[`${loop}:${cluster}`] = false
      }
      return parts
    },
    stop: () => stop.abort(),
  }
}
