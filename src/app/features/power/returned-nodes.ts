import { repeat } from '../../../core/repeat.ts'
import { offerStart } from '../../../features/power/start/offer.ts'
import type { DispatchServices } from '../../../orders/events.ts'
import type { Runtime } from '../../runtime.ts'
import { openEventLog } from '../watch/watch.ts'

const checkIntervalMs = 3000

/** Offers `cluster start` when the nodes of a cluster come back from a shutdown. Returns a function that stops it. */
export function watchForReturnedNodes(runtime: Runtime, services: DispatchServices): () => void {
  const stopping = new AbortController()

  for (const { name: cluster } of runtime.config.clusters) {
    const watch = openEventLog(runtime, cluster)
    void repeat(() => offerStart(cluster, watch, services), {
      intervalMs: checkIntervalMs,
      signal: stopping.signal,
      onError: (error) => runtime.log.warn({ cluster, error: error.message }, 'the offer to start the cluster'),
    })
  }
  return () => stopping.abort()
}
