/**
 * Reports a period in which Quorum wasn't watching a cluster. We post it in the cluster's channels and store it for the
 * `recap` command.
 *
 * While no worker is running, a node can fail and come back without an alert, and users shouldn't mistake that silence
 * for a quiet night. If the gap follows a shutdown of the cluster, the message says so.
 */
import { CardStage } from '../../../core/cards/outbox.ts'
import { RedisHealthStore } from '../../../features/health/health-store.ts'
import { isUnfinished } from '../../../features/power/planned-outage.ts'
import type { MonitoringGap } from '../../../features/watch/monitoring-gap.ts'
import { unwatchedCard } from '../../../features/watch/unwatched-card.ts'
import type { Runtime } from '../../runtime.ts'
import { openIncidents } from '../incidents/incidents.ts'
import { openPower } from '../power/power.ts'

/**
 * A gap that begins within this time of a cluster shutdown is attributed to it. In a power cut, Quorum's own machine
 * goes off some time after the cluster.
 */
const offAfterShutdownMs = 3600_000

/** Stores the period and posts one message per channel. Later calls edit it as more nodes become readable. */
export async function reportUnwatched(runtime: Runtime, cluster: string, period: MonitoringGap): Promise<void> {
  const { queueRedis: redis, prefix, recordCrypto, outbox, now } = runtime

  await new RedisHealthStore({ redis, prefix, recordCrypto, now }).saveUnwatched(cluster, period)
  // Don't post until we have the first list of guests, or have given up waiting for it.
  if (period.restarts === 'pending') return

  const shutdown = await openPower(runtime).readShutdown(cluster)
  const beganAtMs = shutdown?.beganAtMs
  const isRecent = beganAtMs !== undefined && period.fromMs - beganAtMs < offAfterShutdownMs
  // Also attribute the gap to an older shutdown if the cluster hasn't been started again since.
  const shutdownAtMs = isRecent || isUnfinished(shutdown) ? beganAtMs : undefined

  for (const { target, renderContext } of openIncidents(runtime, false).posts(cluster)) {
    await outbox.put({
      key: `unwatched-${recordCrypto.name([cluster, target, period.fromMs])}`,
      target,
      cluster,
      language: renderContext.language,
      message: unwatchedCard(period, { cluster, shutdownAtMs }, renderContext),
      stage: CardStage.final,
    })
  }
}
