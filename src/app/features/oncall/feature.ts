/**
 * Connects on-call to the processes: the rotation, pages (a person calls another with `page`), the external pager and the
 * heartbeat.
 *
 * The secrets are split. Workers have those that send to phones and to the pager, so they do the notifying. The bot has the one
 * that verifies the pager's webhook, by which Quorum learns what people have done with an alert there.
 */

import { followWindows, followWindowsIntervalMs } from '../../../features/incidents/follow-windows.ts'
import { probeSender } from '../../../features/incidents/oncall/heartbeat.ts'
import type { Oncall } from '../../../features/incidents/oncall/oncall.ts'
import { applyPagerAction } from '../../../features/incidents/oncall/pager-sync.ts'
import { pagerHook } from '../../../features/incidents/oncall/pagerduty.ts'
import { pageClicks } from '../../../features/incidents/oncall/pages/page-clicks.ts'
import type { Pages } from '../../../features/incidents/oncall/pages/pages.ts'
import { openIncidents } from '../incidents/incidents.ts'
import type { Feature, RunningInBot } from '../types.ts'
import { openOncall, openPages, startOncall } from './oncall.ts'

declare module '../../../core/services.ts' {
  interface Services {
    oncall: Oncall
    pages: Pages
  }
}

export const oncallFeature = {
  services: ({ runtime, lab }) => ({
    oncall: openOncall(runtime),
    pages: openPages(runtime, openIncidents(runtime, lab).incidents),
  }),
  clicks: () => pageClicks,
  extendBot: ({ runtime }) => ({ senders: runtime.config.heartbeat ? [probeSender] : [] }),

  startInBot({ runtime, services }): RunningInBot {
    const hookSecret = runtime.config.oncall.pager?.hookSecret
    if (!hookSecret) return {}

    const onAction = applyPagerAction({ ...runtime, redis: runtime.queueRedis }, services.incidents)
    return { addWebhooks: (app) => pagerHook(app, hookSecret, onAction, runtime.log) }
  },

  startInWorker({ runtime, services }) {
    for (const cluster of services.clusterNames) {
      runtime.loops.start({ name: 'maintenance', cluster, intervalMs: followWindowsIntervalMs }, () =>
        followWindows(services.clusters.get(cluster), services, cluster),
      )
    }
    return {}
  },

  startInWorkerProcess: ({ runtime, lab }) => startOncall(runtime, openIncidents(runtime, lab)),
} satisfies Feature
