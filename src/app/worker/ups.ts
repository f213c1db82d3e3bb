import type { Enqueue } from '../../core/orders/order.ts'
import { repeat } from '../../core/repeat.ts'
import { pagerClient } from '../../features/incidents/oncall/pagerduty.ts'
import { pageOncall, syncPager } from '../../features/power/ups/alert-oncall.ts'
import { RuleJobs } from '../../features/power/ups/rule-jobs.ts'
import { UpsMonitor } from '../../features/power/ups/ups-monitor.ts'
import { UpsStore } from '../../features/power/ups/ups-store.ts'
import { openRecipients } from '../contacts.ts'
import { openIncidents } from '../incidents.ts'
import { openOncall, openPages } from '../oncall.ts'
import { openPower } from '../power.ts'
import type { Runtime } from '../runtime.ts'
import { openEventLog } from '../watch.ts'

const pollEveryMs = 2000
const pagerEveryMs = 5000

/** A job needs a place for its card, also if nobody can read it there. */
const placeWithoutChannels = { target: 'web:general', language: 'en' } as const

interface Options {
  enqueue: Enqueue
  lab: boolean
}

/** Starts to follow the UPS of each cluster that has one. Every worker process does. */
export function startUpsMonitors(runtime: Runtime, options: Options): { close(): Promise<unknown> } {
  const { config, log, queueRedis, prefix, seal } = runtime
  const clusters = config.clusters.filter(({ ups }) => ups !== undefined)
  const stop = new AbortController()
  const { signal } = stop
  const loops: Promise<void>[] = []

  for (const { name: cluster } of clusters) {
    const store = new UpsStore(queueRedis, prefix, seal)
    const monitor = openMonitor(runtime, { ...options, cluster, store })
    const onError = (err: Error) => log.error({ cluster, err }, 'the UPS could not be followed')
    loops.push(repeat(() => monitor.poll(), { everyMs: pollEveryMs, signal, onError }))

    // The pager has a loop of its own, because it is often out of reach in a power failure.
    const send = openPagerClient(runtime)
    if (!send) continue

    const warn = ({ message }: Error) => log.warn({ cluster, error: message }, 'the pager was not told of the outage')
    const sync = () => syncPager({ cluster, store, send, onRefused: warn })
    loops.push(repeat(sync, { everyMs: pagerEveryMs, signal, onError: warn }))
  }

  return {
    close() {
      stop.abort()
      return Promise.all(loops)
    },
  }
}

function openMonitor(
  runtime: Runtime,
  { cluster, store, enqueue, lab }: Options & { cluster: string; store: UpsStore },
) {
  const { config, access, audit, outbox, runs, locks, seal } = runtime
  const hash = (value: unknown) => seal.name(value)
  const posts = openIncidents(runtime, lab).posts(cluster)
  const events = openEventLog(runtime, cluster)
  const { readerOf } = openRecipients(runtime)

  const findPlace = () => {
    const [post] = posts
    const place = post ? { target: post.target, language: post.reader.language } : placeWithoutChannels
    return { ...place, tz: config.oncall.tz }
  }
  const paging = {
    cluster,
    hash,
    oncall: openOncall(runtime),
    pages: openPages(runtime),
    languageOf: async (person: string) => (await readerOf(person)).language,
    nameOf: (identity: string) => access.nameOf(identity),
    now: Date.now,
  }

  return new UpsMonitor({
    cluster,
    store,
    outbox,
    posts,
    hash,
    power: openPower(runtime),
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
    page: (outage) => pageOncall(outage, paging),
    async readClusterSeenAtMs() {
      const poll = await events.lastPoll()
      return poll?.view.state === 'fresh' ? poll.at : undefined
    },
    now: Date.now,
  })
}

/** An outage counts as critical, so the pager is told if the policy for critical incidents uses it. */
function openPagerClient({ config }: Runtime): ReturnType<typeof pagerClient> | undefined {
  const { pager, policy } = config.oncall
  const isInPolicy = policy.critical.some(({ notify }) => notify.includes('pager'))
  return pager?.key && isInPolicy ? pagerClient({ url: pager.url, key: pager.key }) : undefined
}
