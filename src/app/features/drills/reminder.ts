/**
 * Names, every Monday morning, the HA groups that no drill has tested for a long time.
 *
 * With `drills.remind: weekly`, every worker does so every ten minutes, for 24 hours from 9:00. The card has the same
 * key each time, so it is posted once, even if no worker was running at 9:00.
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
  const views = openQuorumCheckedReaders(runtime)

  const remind = async (cluster: string, monday: number) => {
    const signal = views.get(cluster).pace.signal('background')
    const groups = await readProvenGroups(views.get(cluster), drills, { cluster, signal, now: now() })
    if (!groups.some(({ overdue }) => overdue)) return

    const sources = openOwnPlaceSources(config, runtime.environment)
    const obstacles = await readObstacles(views.get(cluster), sources, { cluster, signal })
    for (const { target, renderContext } of posts(cluster)) {
      const message = overdueCard(groups, drills.proofMaxAgeMs, renderContext, obstacles)
      const key = `overdue-${recordCrypto.name([cluster, monday, target]).slice(0, 12)}`
      await outbox.put({ key, target, message, language: renderContext.language, order: CardStage.final })
    }
  }

  const check = async ({ fail }: Pick<Round, 'fail'>): Promise<void> => {
    const monday = findNextCronTime({ pattern: mondayMorning, tz: config.oncall.tz }, now() - dayMs)
    if (monday === undefined || monday > now()) return
    for (const { name: cluster } of config.clusters) {
      await remind(cluster, monday).catch((error) => fail(error, { cluster }))
    }
  }

  const loop = loops.start({ name: 'drill-reminders', intervalMs: checkIntervalMs }, check)
  return { check, close: () => void loop.stop() }
}
