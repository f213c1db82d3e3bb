/**
 * Starts the loops that follow the UPS of a cluster through a power cut.
 *
 * The monitor reads the UPS every two seconds and applies the cluster's rule, which can count down and then order the
 * shutdown as a job. The reporter turns what the monitor has stored into an incident. They are separate loops, so that
 * a failure to report does not hold up the shutdown.
 *
 * The state of an outage is in Redis, so after a crash any worker goes on from there.
 */

import type { Enqueue } from '../../../core/order.ts'
import { type RunningLoop, stopAll } from '../../../engine/loops/loops.ts'
import { createRenderContext } from '../../../features/incidents/cards/incident-lines.ts'
import { pagerClient } from '../../../features/incidents/oncall/pagerduty.ts'
import { UpsObserver } from '../../../features/power/nut/observer.ts'
import { resolveFormerPagerAlert } from '../../../features/power/ups/former-pager-alert.ts'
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
const pagerIntervalMs = 5000

/** A job needs a place for its card, also if nobody can read it there. */
const fallbackChannel = { target: 'web:general', language: 'en' } as const

interface Options {
  enqueue: Enqueue
  lab: boolean
}

/** Starts to follow the UPS of each cluster that has one. Every worker process does. */
export function startUpsMonitors(runtime: Runtime, options: Options): { close(): Promise<unknown> } {
  const { config, log, loops, queueRedis, prefix, recordCrypto } = runtime
  const clusters = config.clusters.filter(({ ups }) => ups !== undefined)
  const running: RunningLoop[] = []

  for (const { name: cluster } of clusters) {
    const store = new UpsStore(queueRedis, prefix, recordCrypto)
    const monitor = openMonitor(runtime, { ...options, cluster, store })
    running.push(loops.start({ name: 'ups', cluster, intervalMs: pollIntervalMs }, () => monitor.poll()))

    // The pager has a loop of its own, because it is often out of reach in a power failure.
    const send = openPagerClient(runtime)
    if (!send) continue

    const warn = ({ message }: Error) => log.warn({ cluster, error: message }, 'the pager was not told of the outage')
    const sync = () => resolveFormerPagerAlert({ cluster, store, send, onRefused: warn })
    running.push(loops.start({ name: 'former-pager-alerts', cluster, intervalMs: pagerIntervalMs }, sync))
  }

  return { close: () => stopAll(running) }
}

function openMonitor(
  runtime: Runtime,
  { cluster, store, enqueue, lab }: Options & { cluster: string; store: UpsStore },
) {
  const { config, audit, outbox, runs, locks, recordCrypto } = runtime
  const hash = (value: unknown) => recordCrypto.name(value)
  const posts = openIncidents(runtime, lab).posts(cluster)
  const events = openEventLog(runtime, cluster)

  const findPlace = () => {
    const [post] = posts
    const place = post ? { target: post.target, language: post.renderContext.language } : fallbackChannel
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
      findPlace,
      runs,
      locks,
      enqueue,
      outbox,
      hash,
      audit: audit.log.append,
      trail: audit.trail,
    }),
    toCardTime: openCardClock(runtime),
    async readClusterSeenAtMs() {
      const poll = await events.lastPoll()
      return poll?.view.state === 'fresh' ? poll.at : undefined
    },
    now: Date.now,
  })
}

function openPagerClient({ config }: Runtime): ReturnType<typeof pagerClient> | undefined {
  const { pager } = config.oncall
  return pager?.key ? pagerClient({ url: pager.url, key: pager.key }) : undefined
}

/** Starts the loop that makes an incident of each power cut of a cluster. */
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

/** The clock of a lab can run fast or stand still. So each moment is converted once, and then stays the same on all cards. */
function openCardClock(runtime: Runtime): (ms: number) => number {
  const { labTime } = runtime
  if (!labTime) return (ms) => ms

  const labTimes = labTimesByRuntime.get(runtime) ?? new Map<number, number>()
  labTimesByRuntime.set(runtime, labTimes)
  return (ms) => {
    const labMs = labTimes.get(ms) ?? Math.round(ms + labTime() - Date.now())
    labTimes.set(ms, labMs)
    return labMs
  }
}
