/**
 * Starts the background loops that turn cluster events into incidents in the chat.
 *
 * The cluster watcher writes events, such as a node going offline, to a log in Redis. For each cluster we then run:
 *
 * - an `IncidentUpdater`, which groups the events into incidents and updates their chat messages
 * - an `OutageFollower`, which checks how a shutdown of the whole cluster ends
 * - a `VerdictPoster`, which explains why a node went down
 * - if the cluster has a UPS, a loop that reports power cuts
 */

import { openConfigStore } from '../../../cluster/guests/config/config-store.ts'
import { StartBlockerCache } from '../../../cluster/ha/prediction/start-blocker-cache.ts'
import { WakeAddresses } from '../../../cluster/nodes/wake-addresses.ts'
import { audienceOf } from '../../../core/cards/audience.ts'
import { CardStage } from '../../../core/cards/outbox.ts'
import { type Reply, routeReply } from '../../../core/cards/replies.ts'
import { steadyNow } from '../../../core/time.ts'
import { omitDowntimeInDrill } from '../../../features/drills/thread-events.ts'
import { findStep, isImplied } from '../../../features/incidents/cards/event-steps.ts'
import { createRenderContext, expectedEventCard } from '../../../features/incidents/cards/incident-lines.ts'
import type { ReadCluster } from '../../../features/incidents/cluster-observer.ts'
import { diagnoseFaults } from '../../../features/incidents/faults/diagnose.ts'
import { IncidentUpdater } from '../../../features/incidents/incident-updater.ts'
import { endMaintenanceOfReplacedGuests } from '../../../features/incidents/mutes.ts'
import { readCluster } from '../../../features/incidents/read-cluster.ts'
import { addStorageDependents } from '../../../features/incidents/storage-dependents.ts'
import { VerdictPoster } from '../../../features/incidents/verdicts/verdict-poster.ts'
import { OutageFollower } from '../../../features/power/outage-follower.ts'
import type { Proxmox } from '../../../proxmox/port.ts'
import { type Runtime, strings } from '../../runtime.ts'
import { openOncall } from '../oncall/oncall.ts'
import { openPower } from '../power/power.ts'
import { startOutageReporter } from '../power/ups.ts'
import { openPowerDevices } from '../power-devices.ts'
import { openSignals } from '../watch/signals.ts'
import { openEventLog } from '../watch/watch.ts'
import { openIncidents } from './incidents.ts'

interface UpdaterOptions {
  cluster: string
  proxmox: Proxmox
  lab: boolean
  /** The address of the simulator's control port. Undefined for a real cluster. */
  labControl: string | undefined
  /** A longer pause for the loop while it is idle. */
  restMs?: number | undefined
}

/**
 * Creates an updater without starting its loop. Any number of updaters may work on the same cluster, so a job that has
 * an event to report creates its own.
 */
export function createIncidentUpdater(
  runtime: Runtime,
  { cluster, proxmox, lab, labControl, restMs }: UpdaterOptions,
): IncidentUpdater {
  const { store, posts } = openIncidents(runtime, lab)
  const { config, recordCrypto, outbox, log, expectations, access } = runtime
  const oncall = openOncall(runtime)
  // After a reset, the lab numbers its events from 1 again while the old incidents' messages remain in the chat.
  // Include the reset count in the IDs to keep them unique.
  const { labResets } = runtime.environment
  const makeId = (value: unknown) => recordCrypto.name(labResets ? [labResets, value] : value)
  const wakeAddresses = new WakeAddresses(runtime.queueRedis, runtime.prefix)
  const signals = openSignals(runtime)

  const { pollMs } = config.clusters.find(({ name }) => name === cluster)!
  const events = openEventLog(runtime, cluster)
  const devices = openPowerDevices(runtime, { labControl }, cluster)
  // For an urgent alert, reuse the HA status from the watcher's latest poll if it is still fresh.
  const read: ReadCluster = (options) => {
    const isForAlert = options.wait === 'urgent'
    return readCluster(proxmox, { ...options, haEntries: isForAlert ? runtime.polledHa.findFresh(cluster) : undefined })
  }
  return new IncidentUpdater({
    cluster,
    store,
    events,
    pollMs,
    restMs,
    severities: config.oncall.severity,
    outbox,
    posts: posts(cluster),
    expectations: () => expectations.list(cluster),
    // An event that a running job expected is posted as a reply to that job instead of opening an incident.
    async showExpected({ job, shown: { card, ...place } }, event) {
      if (isImplied(event)) return

      const context = createRenderContext(strings, access, { ...place, tz: config.oncall.tz })
      const message = expectedEventCard(await omitDowntimeInDrill(event, () => runtime.jobStore.record(job)), context)
      const step = findStep(event)
      // The start and end of a step, such as fencing a node, share a topic, and users only see a topic's last reply.
      const reply: Reply = { ...message, job }
      if (step) reply.topic = `${card}.${job}.${makeId(step.subject)}`

      // Rank a step's end higher, so that a start that is posted again after a crash can't replace it.
      const stage = step?.isEnd ? CardStage.final + 1 : CardStage.final
      const key = `${card}.${job}.${makeId(event.key)}`
      const record = await runtime.jobStore.record(job)
      const audience = record ? audienceOf(record) : { cluster }
      // On Slack and Discord, `routeReply` makes the replies of one topic share a message.
      await outbox.put(routeReply({ ...place, key, stage, audience, message: reply }))
    },
    maintenanceWindows: () => oncall.windows(),
    endMaintenanceOfReplacedGuests: (applied) => endMaintenanceOfReplacedGuests(applied, { oncall, proxmox, cluster }),
    audit: runtime.audit.log.append,
    readCluster: async (options) => read({ ...options, signals: await signals.read(cluster) }),
    addStorageDependents: (applied) => addStorageDependents(proxmox, applied),
    diagnose: (faults, signal) => diagnoseFaults(proxmox, faults, signal),
    startBlockers: new StartBlockerCache(proxmox, openConfigStore({ ...runtime, redis: runtime.queueRedis })),
    power: {
      refresh: (signal) => wakeAddresses.refresh(cluster, proxmox, signal),
      listManualNodes: (nodes) => devices.listUnwakeableNodes(cluster, nodes),
    },
    makeId,
    // There are three clocks because they differ in the lab: real time, the time on incidents, and the simulator's
    // time.
    now: Date.now,
    incidentNow: runtime.now,
    clusterTime: runtime.labTime,
    log,
  })
}

/** Starts the incident, shutdown and power cut loops for each cluster. Every worker process runs them. */
export function startIncidentUpdaters(
  runtime: Runtime,
  clusters: { get(name: string): Proxmox },
  lab: boolean,
  { labControl, restMs }: { labControl?: string | undefined; restMs?: number | undefined } = {},
): { stop(): Promise<void> }[] {
  const { config, loops, expectations } = runtime
  const power = openPower(runtime)

  return config.clusters.flatMap(({ name: cluster, ups }) => {
    const updater = createIncidentUpdater(runtime, { cluster, proxmox: clusters.get(cluster), lab, labControl, restMs })
    const follower = new OutageFollower({
      cluster,
      power,
      expectations,
      events: openEventLog(runtime, cluster),
      readCluster: (options) => readCluster(clusters.get(cluster), options),
      report: (unstarted) => updater.report(unstarted),
      now: Date.now,
    })
    const running = [updater.start(loops), follower.start(loops)]
    return ups ? [...running, startOutageReporter(runtime, { cluster, lab })] : running
  })
}

/** Starts one loop per cluster that explains why a node went down. Every worker process runs them. */
export function startVerdictPosters(
  runtime: Runtime,
  clusters: { get(name: string): Proxmox },
  lab: boolean,
): VerdictPoster[] {
  const { store, posts } = openIncidents(runtime, lab)
  const { config, outbox, audit, loops } = runtime

  return config.clusters.map(({ name }) =>
    new VerdictPoster({
      proxmox: clusters.get(name),
      store,
      outbox,
      posts: posts(name),
      trail: audit.trail,
      now: steadyNow,
      incidentNow: runtime.now,
      events: runtime.labTime ? undefined : openEventLog(runtime, name),
    }).start(loops),
  )
}
