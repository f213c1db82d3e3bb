/**
 * Creates the services that drills use. A drill deliberately takes a node down to measure how HA recovers. It needs
 * probes (tests of whether a guest responds), stored reports and schedules, image rendering, and a way to post to the
 * chat.
 *
 * In `quorum lab`, which runs against a simulated cluster, probes find their guests through the simulator's control
 * port (`labControl`).
 *
 * A drill's job may repeat a call after a crash. The keys of its chat messages (cards) are therefore derived from the
 * job, so that a repeated call edits the same card.
 */

import { createScope } from '../../../cluster/nodes/ownership.ts'
import { copyCardKey } from '../../../core/cards/card-keys.ts'
import { CardStage } from '../../../core/cards/outbox.ts'
import { wholeJobId } from '../../../core/worker.ts'
import { draw } from '../../../features/charts/draw.ts'
import type { DrillServices } from '../../../features/drills/drills.ts'
import { restoreWhileRedisFails } from '../../../features/drills/job/dead-man-switch.ts'
import { snapshotOfWatcher } from '../../../features/drills/job/observe.ts'
import { openReportStore } from '../../../features/drills/report/report-store.ts'
import { drillScheduleKind, type NewSchedule } from '../../../features/drills/schedules/drill-schedule.ts'
import { createRenderContext, eventCard } from '../../../features/incidents/cards/incident-lines.ts'
import { toDataUrl } from '../../../features/png/data-url.ts'
import { openProbes } from '../../../features/watch/signals/probes.ts'
import type { ClusterSnapshot } from '../../../features/watch/snapshot.ts'
import { nameOnlyCluster, readScopeOfGuests } from '../../cluster-entries.ts'
import { type Runtime, strings } from '../../runtime.ts'
import { openIncidents } from '../incidents/incidents.ts'
import { createIncidentUpdater } from '../incidents/updaters.ts'
import { openScheduleServices } from '../scheduled-runs.ts'
import type { ClusterContext } from '../types.ts'
import { openSignals } from '../watch/signals.ts'
import { openEventLog } from '../watch/watch.ts'

/** Added to two polling rounds to get the maximum age of a usable snapshot from the cluster watcher. */
const snapshotGraceMs = 1000

const maxIncidentsToSearch = 50

export function openDrills(
  runtime: Runtime,
  { labControl, lab = false }: { labControl?: string | undefined; lab?: boolean },
): DrillServices {
  const { config, log, outbox, queueRedis, jobStore, recordCrypto } = runtime
  const { tz } = config.oncall
  const { incidents, posts } = openIncidents(runtime, lab)
  const eventLogs = new Map(config.clusters.map(({ name }) => [name, openEventLog(runtime, name)]))
  const onlyCluster = nameOnlyCluster(config)
  // Decides which probes belong to the cluster. This scope treats the other clusters' guests as unknown.
  const guestScope = createScope(onlyCluster, [...eventLogs.keys()], () => 'unknown')

  return {
    // With several clusters, `limitDrillsTo` replaces these probes with ones for the right cluster.
    ...openProbes(config.probes, labControl, { cluster: onlyCluster, read: async () => guestScope }),
    tz,
    nameOf: (identity) => runtime.access.nameOf(identity),
    proofMaxAgeMs: config.drills.proofMaxAgeMs,
    // Poll a real cluster less than once a second, and the simulator more often because its clock may run fast.
    polling:
      labControl === undefined ? { intervalMs: 1050, hasRealClock: true } : { intervalMs: 150, hasRealClock: false },

    readSignals: openSignals(runtime).read,
    ...openReportStore(queueRedis, runtime.prefix, recordCrypto),
    ...openScheduleServices<NewSchedule>(runtime, drillScheduleKind),

    // Lets the drill reuse the cluster watcher's latest poll, if it is no older than two polling rounds plus a second.
    async watcherSnapshot(cluster) {
      const shared = await eventLogs.get(cluster)?.sharedSnapshot<ClusterSnapshot>()
      if (!shared) return undefined

      const pollMs = config.clusters.find(({ name }) => name === cluster)?.pollMs ?? 0
      const ageMs = Date.now() - shared.at
      // Accept older snapshots from a slow cluster, which can least afford having everything read a second time.
      const lagMs = runtime.nodes.get(cluster)?.pace.lagMs ?? 0
      const isFresh = Math.abs(ageMs) < (pollMs + lagMs) * 2 + snapshotGraceMs
      if (!isFresh) return undefined

      const snapshot = snapshotOfWatcher(shared)
      return snapshot && { ...snapshot, ageMs }
    },
    // Starts a background task that brings the node back if Redis fails or loses the job during the drill.
    restoreWithoutRedis(about, restore) {
      const job = wholeJobId(about.drill)
      const readJobState = async () => {
        if (!(await jobStore.record(job))) return 'lost'
        return (await jobStore.status(job)).endedAt === undefined ? 'running' : 'ended'
      }
      void restoreWhileRedisFails({ redis: queueRedis, log, about, readJobState, restore })
    },
    async draw(picture) {
      try {
        return toDataUrl(await draw(picture))
      } catch (error) {
        log.warn({ error: (error as Error).message }, 'the picture of a drill')
        return undefined
      }
    },

    // Announces the start or end of a drill in the job's thread and in the cluster's other channels.
    async postEvent({ kind, node, drill, at }) {
      // `drill` may be the ID of one part of a job, such as `j-1.002`, and `at` is in seconds.
      const record = await jobStore.record(wholeJobId(drill))
      if (!record) throw new Error(`${drill} is not a job of this installation`)

      const { cluster, card, target, thread = card, language } = record
      const event = { kind, cluster, key: kind, severity: 'info' as const, at: new Date(at * 1000).toISOString(), node }
      const context = createRenderContext(strings, runtime.access, { language, tz })
      const message = { ...eventCard(event, context), job: drill }
      const key = `${card}.${drill}.${kind}`
      await outbox.put({ key, target, thread, language, audience: { cluster }, message, stage: CardStage.final })

      // The other channels get a single card, which shows the start and is later edited to show the end.
      const stage = kind === 'drill.started' ? CardStage.running : CardStage.final
      for (const other of posts(cluster).filter((post) => post.target !== target)) {
        const { language } = other.renderContext
        const card = eventCard(event, other.renderContext)
        const key = copyCardKey(drill, recordCrypto.name(other.target).slice(0, 8))
        await outbox.put({ key, target: other.target, language, audience: { cluster }, message: card, stage })
      }
    },
    reportEvents: (cluster, proxmox, events) =>
      createIncidentUpdater(runtime, { cluster, proxmox, lab, labControl }).report(events),
    // Returns the incidents with events that the drill didn't predict, and how long each took to be acknowledged.
    async incidentsOf(cluster, drill) {
      const recentIncidents = await incidents.list({ cluster, limit: maxIncidentsToSearch })
      return (
        recentIncidents
          // `beyond` marks an event that a running job didn't predict, and names that job.
          .filter(({ timeline }) => timeline.some(({ event }) => event?.beyond?.job === wholeJobId(drill)))
          .map(({ id, learntAt, firstAckAt }) => {
            if (!firstAckAt) return { incident: id }
            const waitedSeconds = Math.round((Date.parse(firstAckAt) - Date.parse(learntAt)) / 1000)
            return { incident: id, ackSeconds: Math.max(0, waitedSeconds) }
          })
      )
    },
  }
}

/** Returns drill services whose probes can only reach the guests of `cluster`, for use by one plan or job. */
export function limitDrillsTo(
  cluster: string,
  drills: DrillServices,
  { runtime: { config }, environment, clients }: ClusterContext,
): DrillServices {
  if (config.clusters.length <= 1) return drills

  const scope = { cluster, read: () => readScopeOfGuests(clients, cluster) }
  return { ...drills, ...openProbes(config.probes, environment.labControl, scope) }
}
