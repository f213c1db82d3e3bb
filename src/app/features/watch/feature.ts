/**
 * Wires the cluster watchers into the bot and worker processes. A watcher polls a cluster and turns its changes into
 * events.
 *
 * Workers run the watchers. The bot checks that they are running, and serves the webhook for Proxmox's own
 * notifications, which makes the watcher poll early.
 */
import { proxmoxHook } from '../../../chat/http/hooks.ts'
import type { SignalStore } from '../../../features/watch/signals/signal-store.ts'
import type { Feature, RunningInBot } from '../types.ts'
import { awaitPolls } from './await-polls.ts'
import { isLeftOut, openSignals, startSignalMonitor } from './signals.ts'
import { addWatchedFacts, openEventLog, readWatchMetrics, startWatchers } from './watch.ts'

declare module '../../../core/services.ts' {
  interface Services {
    /** The stored results of checking whether guests respond. If omitted, that is unknown. */
    signals?: SignalStore
    /** Returns whether background checks must not query this guest's agent, because that can hang some systems. */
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
    // Use the Redis connection that fails immediately during an outage, so that HTTP requests don't hang.
    const failFastRuntime = { ...runtime, queueRedis: runtime.requestRedis }
    const logs = new Map(services.clusterNames.map((name) => [name, openEventLog(failFastRuntime, name)]))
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
