/**
 * Wires cluster power management into the bot and worker processes: shutting down and starting a whole cluster, and the
 * UPS that can trigger this in a power cut.
 *
 * Workers monitor each UPS, and suggest `cluster start` in the chat once the nodes are back. The bot handles the button
 * that aborts the countdown to a shutdown.
 */
import { powerMiddleware } from '../../../features/power/answers/middleware.ts'
import type { Power } from '../../../features/power/power.ts'
import { suggestStart } from '../../../features/power/start/offer.ts'
import { abortClicks } from '../../../features/power/ups/abort-clicks.ts'
import { type Countdowns, openCountdowns } from '../../../features/power/ups/countdowns.ts'
import { UpsStore } from '../../../features/power/ups/ups-store.ts'
import type { DispatchServices } from '../../../orders/events.ts'
import type { Feature } from '../types.ts'
import { openEventLog } from '../watch/watch.ts'
import { openPower } from './power.ts'
import { startUpsMonitors } from './ups.ts'

declare module '../../../core/services.ts' {
  interface Services {
    power: Power
    upsCountdowns: Countdowns
  }
}

declare module '../../../core/worker.ts' {
  interface RunServices {
    power: Power
  }
}

const startOfferIntervalMs = 3000

export const powerFeature = {
  services({ runtime }): Pick<DispatchServices, 'power' | 'upsCountdowns'> {
    const { queueRedis, prefix, recordCrypto, audit, access } = runtime

    return {
      power: openPower(runtime),
      upsCountdowns: openCountdowns({
        store: new UpsStore(queueRedis, prefix, recordCrypto),
        audit: audit.log.append,
        access,
        hash: (value) => recordCrypto.name(value),
      }),
    }
  },

  jobServices: ({ services }) => ({ power: services.power }),
  clicks: () => abortClicks,
  middleware: powerMiddleware,

  startInWorker({ runtime, services, clusters, jobs, lab }) {
    for (const { name: cluster } of runtime.config.clusters) {
      const eventLog = openEventLog(runtime, cluster)
      runtime.loops.start({ name: 'start-offers', cluster, intervalMs: startOfferIntervalMs }, () =>
        suggestStart(cluster, clusters.get(cluster), eventLog, services),
      )
    }
    return startUpsMonitors(runtime, { enqueue: jobs.enqueue, lab })
  },
} satisfies Feature
