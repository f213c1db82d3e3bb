/**
 * Tells the channels of a time in which a cluster was not watched, and keeps it for `recap`.
 *
 * While no worker runs, a node can fail and come back without an alert. People must not take that silence for a quiet
 * night. If the gap follows a shutdown of the cluster, the card says so.
 */
import { CardStage } from '../../../core/cards/outbox.ts'
import { RedisHealthStore } from '../../../features/health/health-store.ts'
import { isUnfinished } from '../../../features/power/planned-outage.ts'
import type { UnwatchedPeriod } from '../../../features/watch/unwatched.ts'
import { unwatchedCard } from '../../../features/watch/unwatched-card.ts'
import type { Runtime } from '../../runtime.ts'
import { openIncidents } from '../incidents/incidents.ts'
import { openPower } from '../power/power.ts'

/** In a power cut, Quorum's own machine goes off within this time after the cluster. */
const offAfterShutdownMs = 3600_000

/** Each channel gets one message for a period, which is edited as more nodes can be read. */
export async function reportUnwatched(runtime: Runtime, cluster: string, period: UnwatchedPeriod): Promise<void> {
  const { queueRedis: redis, prefix, recordCrypto, outbox, now } = runtime

  await new RedisHealthStore({ redis, prefix, recordCrypto, now }).saveUnwatched(cluster, period)
  if (period.restarts === 'pending') return

  const shutdown = await openPower(runtime).readShutdown(cluster)
  const beganAtMs = shutdown?.beganAtMs
  const isRecent = beganAtMs !== undefined && period.fromMs - beganAtMs < offAfterShutdownMs
  const shutdownAtMs = isRecent || isUnfinished(shutdown) ? beganAtMs : undefined

  for (const { target, renderContext } of openIncidents(runtime, false).posts(cluster)) {
    await outbox.put({
      key: `unwatched-${recordCrypto.name([cluster, target, period.fromMs])}`,
      target,
      cluster,
      language: renderContext.language,
      message: unwatchedCard(period, { cluster, shutdownAtMs }, renderContext),
      order: CardStage.final,
    })
  }
}
