/**
 * Connects the watchers, which poll each cluster and turn its changes into events, to the processes.
 *
 * Workers run the watchers. The bot checks that they do, and serves the webhook for Proxmox's own notifications, which wakes
 * the watcher before its next poll is due.
 */
import { proxmoxHook } from '../../../chat/http/hooks.ts'
import type { SignalStore } from '../../../features/watch/signals/signal-store.ts'
import type { Feature, RunningInBot } from '../types.ts'
import { awaitPolls } from './await-polls.ts'
import { isLeftOut, openSignals, startSignalMonitor } from './signals.ts'
import { addWatchedFacts, openEventLog, readWatchMetrics, startWatchers } from './watch.ts'

declare module '../../../core/services.ts' {
  interface Services {
    /** Whether guests answer. Without it, nothing is known of that. */
    signals?: SignalStore
    /** Whether no background check may ask this guest's agent, since that can hang some systems. */
    isLeftOut?(cluster: string, sid: string): boolean
  }
}

export const watchFeature = {
  services: ({ runtime, config }) => ({
    signals: openSignals(runtime),
    isLeftOut: (cluster: string, sid: string) => isLeftOut(config, cluster, sid),
  }),

  wrapReaders: addWatchedFacts,

  startInBot({ runtime, services }) {
    // An HTTP request must fail at once while Redis does not answer.
    const failingFast = { ...runtime, queueRedis: runtime.requestRedis }
    const logs = new Map(services.clusterNames.map((name) => [name, openEventLog(failingFast, name)]))
    for (const cluster of runtime.config.clusters) awaitPolls(runtime, cluster)

    const running: RunningInBot = { metrics: () => readWatchMetrics(logs, Date.now) }

    const secret = runtime.config.http.hooks?.proxmox?.secret
    if (secret) {
      const hook = proxmoxHook({ secret, clusters: [...logs.keys()], wake: async (name) => logs.get(name)?.wake() })
      running.addWebhooks = (app) => app.route('/', hook)
    }
    return running
  },

  startInWorker(context) {
    const { runtime, config, readers } = context
    const monitors = new Map(config.clusters.map((cluster) => [cluster.name, startSignalMonitor(context, cluster)]))
    return startWatchers(runtime, config, readers, monitors)
  },
} satisfies Feature
