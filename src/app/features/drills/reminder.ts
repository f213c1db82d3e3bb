/**
 * Posts a reminder every Monday morning that lists the HA groups whose failover no drill has tested for a long time. It
 * is enabled by `drills.remind: weekly`.
 *
 * Every worker tries to post it every ten minutes during the 24 hours from Monday 09:00, so it goes out even if no
 * worker was running at 09:00. All attempts use the same message key, so it is only posted once.
 */

import { CardStage } from '../../../core/cards/outbox.ts'
import type { Round } from '../../../engine/loops/loop.ts'
import { findNextCronTime } from '../../../engine/store/queues.ts'
import type { DrillServices } from '../../../features/drills/drills.ts'
import { overdueCard, readObstacles, readProvenGroups } from '../../../features/drills/overdue.ts'
import { openQuorumCheckedReaders } from '../../clusters.ts'
import type { Runtime } from '../../runtime.ts'
import { openIncidents } from '../incidents/incidents.ts'
import { openOwnPlaceSources } from '../power/own-place.ts'

const mondayMorning = '0 9 * * 1'
const dayMs = 24 * 3600_000
const checkIntervalMs = 10 * 60_000

export function startDrillReminder(
  runtime: Runtime,
  drills: DrillServices,
  { lab, now }: { lab: boolean; now(): number },
) {
  const { config, loops, outbox, recordCrypto } = runtime
  const { posts } = openIncidents(runtime, lab)
  const readers = openQuorumCheckedReaders(runtime)

  const remind = async (cluster: string, monday: number) => {
    const signal = readers.get(cluster).pace.signal('background')
    const groups = await readProvenGroups(readers.get(cluster), drills, { cluster, signal, now: now() })
    if (!groups.some(({ overdue }) => overdue)) return

    const sources = openOwnPlaceSources(config, runtime.environment)
    // Find the nodes that we shouldn't suggest for a drill, such as one whose loss would cost the cluster its quorum.
    const obstacles = await readObstacles(readers.get(cluster), sources, { cluster, signal })
    for (const { target, renderContext } of posts(cluster)) {
      const message = overdueCard(groups, drills.proofMaxAgeMs, renderContext, obstacles)
      const key = `overdue-${recordCrypto.name([cluster, monday, target]).slice(0, 12)}`
      const { language } = renderContext
      await outbox.put({ key, target, audience: { cluster }, message, language, stage: CardStage.final })
    }
  }

  const check = async ({ fail }: Pick<Round, 'fail'>): Promise<void> => {
    // Find the first Monday 09:00 since this time yesterday. If that is still ahead, no reminder is due.
    const monday = findNextCronTime({ pattern: mondayMorning, tz: config.oncall.tz }, now() - dayMs)
    if (monday === undefined || monday > now()) return
    for (const { name: cluster } of config.clusters) {
      await remind(cluster, monday).catch((error) => fail(error, { cluster }))
    }
  }

  const loop = loops.start({ name: 'drill-reminders', intervalMs: checkIntervalMs }, check)
  return { check, close: () => void loop.stop() }
}
