/** Offers `cluster start` when the nodes of a cluster come back from a shutdown. */
import { offerStart } from '../../../features/power/start/offer.ts'
import type { DispatchServices } from '../../../orders/events.ts'
import type { Runtime } from '../../runtime.ts'
import { openEventLog } from '../watch/watch.ts'

const checkIntervalMs = 3000

export function watchForReturnedNodes(runtime: Runtime, services: DispatchServices): void {
  for (const { name: cluster } of runtime.config.clusters) {
    const eventLog = openEventLog(runtime, cluster)
    runtime.loops.start({ name: 'start-offers', cluster, intervalMs: checkIntervalMs }, () =>
      offerStart(cluster, eventLog, services),
    )
  }
}
