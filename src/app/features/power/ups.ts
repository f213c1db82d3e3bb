/**
 * Starts the background loops that monitor a cluster's UPS and react to a power cut.
 *
 * The monitor reads the UPS every two seconds and applies the cluster's shutdown rule, which can start a countdown and
 * then queue the shutdown as a job. The reporter turns the state that the monitor stored into an incident in the chat.
 * They are separate loops so that a failure to report can't delay the shutdown.
 *
 * The state of an outage is kept in Redis, so any worker can continue after a crash.
 */

import type { Enqueue } from '../../../core/order.ts'
import { type RunningLoop, stopAll } from '../../../engine/loops/loops.ts'
import { createRenderContext } from '../../../features/incidents/cards/incident-lines.ts'
import { UpsObserver } from '../../../features/power/nut/observer.ts'
import { OutageReporter } from '../../../features/power/ups/outage-reporter.ts'
import { RuleJobs } from '../../../features/power/ups/rule-jobs.ts'
import { UpsMonitor } from '../../../features/power/ups/ups-monitor.ts'
import { UpsStore } from '../../../features/power/ups/ups-store.ts'
import { type Runtime, strings } from '../../runtime.ts'
import { openIncidents } from '../incidents/incidents.ts'
import { openEventLog } from '../watch/watch.ts'
import { openPower } from './power.ts'

const pollIntervalMs = 2000
const reportIntervalMs = 500

/** Used if the cluster has no channel. Every job needs a channel for its message, even if nobody can read it there. */
const fallbackChannel = { target: 'web:general', language: 'en' } as const

interface Options {
  enqueue: Enqueue
  lab: boolean
}

/** Starts monitoring the UPS of each cluster that has one. Every worker process calls this. */
export function startUpsMonitors(runtime: Runtime, options: Options): { close(): Promise<unknown> } {
  const { config, loops, queueRedis, prefix, recordCrypto } = runtime
  const clusters = config.clusters.filter(({ ups }) => ups !== undefined)
  const running: RunningLoop[] = []

  for (const { name: cluster } of clusters) {
    const store = new UpsStore(queueRedis, prefix, recordCrypto)
    const monitor = openMonitor(runtime, { ...options, cluster, store })
    running.push(loops.start({ name: 'ups', cluster, intervalMs: pollIntervalMs }, () => monitor.poll()))
  }

  return { close: () => stopAll(running) }
}

function openMonitor(
  runtime: Runtime,
  { cluster, store, enqueue, lab }: Options & { cluster: string; store: UpsStore },
) {
  const { config, audit, outbox, jobStore, locks, recordCrypto } = runtime
  const hash = (value: unknown) => recordCrypto.name(value)
  const posts = openIncidents(runtime, lab).posts(cluster)
  const events = openEventLog(runtime, cluster)

  const findJobChannel = () => {
    const [channel] = posts
    const place = channel ? { target: channel.target, language: channel.renderContext.language } : fallbackChannel
    return { ...place, tz: config.oncall.tz }
  }

  return new UpsMonitor({
    cluster,
    store,
    outbox,
    posts,
    hash,
    power: openPower(runtime),
    observer: new UpsObserver(),
    jobs: new RuleJobs({
      cluster,
      findPlace: findJobChannel,
      jobStore,
      locks,
      enqueue,
      outbox,
      hash,
      audit: audit.log.append,
      trail: audit.trail,
    }),
    toCardTime: openCardClock(runtime),
    // The time of the watcher's last poll, if a node with quorum responded to it.
    async readClusterSeenAtMs() {
      const poll = await events.lastPoll()
      return poll?.view.state === 'fresh' ? poll.at : undefined
    },
    now: Date.now,
  })
}

/** Starts the loop that opens an incident for each of a cluster's power cuts. */
export function startOutageReporter(
  runtime: Runtime,
  { cluster, lab }: { cluster: string; lab: boolean },
): RunningLoop {
  const { config, access, outbox, loops, queueRedis, prefix, recordCrypto, now } = runtime
  const { store, posts } = openIncidents(runtime, lab)
  const reporter = new OutageReporter({
    cluster,
    ups: new UpsStore(queueRedis, prefix, recordCrypto),
    incidents: store,
    power: openPower(runtime),
    severities: config.oncall.severity,
    outbox,
    posts: posts(cluster),
    readerIn: (language) => createRenderContext(strings, access, { language, tz: config.oncall.tz }),
    toCardTime: openCardClock(runtime),
    hash: (value) => recordCrypto.name(value),
    now,
  })

  return loops.start({ name: 'power-cuts', cluster, intervalMs: reportIntervalMs }, () => reporter.report())
}

const labTimesByRuntime = new WeakMap<Runtime, Map<number, number>>()

/**
 * Returns a function that converts a real timestamp to the time shown in chat messages. Outside the lab, they are the
 * same.
 *
 * The lab's simulated clock can run fast or be paused, so we cache each conversion. That way a moment shows the same
 * time in every message.
 */
function openCardClock(runtime: Runtime): (ms: number) => number {
  const { labTime } = runtime
  if (!labTime) return (ms) => ms

  const labTimes = labTimesByRuntime.get(runtime) ?? new Map<number, number>()
  labTimesByRuntime.set(runtime, labTimes)
  return (ms) => {
    // Shift the timestamp by the current offset between the simulated and the real clock.
    const labMs = labTimes.get(ms) ?? Math.round(ms + labTime() - Date.now())
    labTimes.set(ms, labMs)
    return labMs
  }
}
