/** Offers `cluster start` when the nodes of a cluster come back from a shutdown. */
import { repeat } from '../../../core/repeat.ts'
import { offerStart } from '../../../features/power/start/offer.ts'
import type { DispatchServices } from '../../../orders/events.ts'
import type { Runtime } from '../../runtime.ts'
import { openEventLog } from '../watch/watch.ts'

const checkIntervalMs = 3000

/** Returns a function that stops the loops. */
export function watchForReturnedNodes(runtime: Runtime, services: DispatchServices): () => void {
  const stopping = new AbortController()

  for (const { name: cluster } of runtime.config.clusters) {
    const eventLog = openEventLog(runtime, cluster)
    void repeat(() => offerStart(cluster, eventLog, services), {
      intervalMs: checkIntervalMs,
      signal: stopping.signal,
      onError: (error) => runtime.log.warn({ cluster, error: error.message }, 'the offer to start the cluster'),
    })
  }
  return () => stopping.abort()
}
