/**
 * Starts the cluster watchers, which poll each cluster and turn its changes into events, such as a node going offline.
 *
 * Quorum detects failures by comparing each poll with the previous one. The events and the watcher's state are stored
 * in an `EventLog` in Redis, from which other code builds incidents. Because the state is stored, another worker can
 * continue the comparison after a crash.
 */
import type { Config } from '../../../config.ts'
import type { Log } from '../../../core/log.ts'
import { steadyNow } from '../../../core/time.ts'
import type { OwnWork } from '../../../core/work/own-work.ts'
import { openCounterStore, withCounterReadings } from '../../../features/usage/counters.ts'
import { ClusterPoller } from '../../../features/watch/cluster-poller.ts'
import { compareSnapshot } from '../../../features/watch/compare.ts'
import { EventLog, readLastPoll, readStoredState } from '../../../features/watch/event-log.ts'
import { withKnownNames } from '../../../features/watch/known-names.ts'
import type { MonitoringGap } from '../../../features/watch/monitoring-gap.ts'
import type { SignalMonitor } from '../../../features/watch/signals/monitor.ts'
import type { WatchState } from '../../../features/watch/state.ts'
import { Watcher } from '../../../features/watch/watcher.ts'
import { withLostStorages } from '../../../features/watch/with-lost-storages.ts'
import { createClusters } from '../../../proxmox/clusters.ts'
import type { Clusters, Proxmox } from '../../../proxmox/port.ts'
import type { Runtime } from '../../runtime.ts'
import { reportUnwatched } from './unwatched.ts'

type Connections = Pick<Runtime, 'queueRedis' | 'subscriber' | 'prefix' | 'recordCrypto'>

/** Opens a cluster's event log, which also records when the cluster was last polled. */
export const openEventLog = (
  { queueRedis, subscriber, prefix, recordCrypto }: Connections,
  cluster: string,
): EventLog<WatchState> => new EventLog<WatchState>({ redis: queueRedis, subscriber, prefix, cluster, recordCrypto })

/**
 * Wraps Proxmox clients so that their results include what only the watcher knows: which storages are lost, and the
 * guests of a dead node.
 */
export function addWatchedFacts({ requestRedis: redis, prefix, recordCrypto }: Runtime, readers: Clusters): Clusters {
  const wrapClient = (cluster: string): Proxmox => {
    const store = { redis, prefix, recordCrypto, cluster }
    const withNames = withKnownNames(readers.get(cluster), async () => (await readStoredState<WatchState>(store)).state)
    return withLostStorages(withNames, () => readLastPoll(store), Date.now)
  }
  return createClusters(readers.names.map(wrapClient))
}

/** Creates the watcher for one cluster. Every worker has one, but only one of them polls at a time. */
export function createWatcher(parts: {
  cluster: string
  log: EventLog<WatchState>
  proxmox: ConstructorParameters<typeof ClusterPoller>[0]['proxmox']
  pollMs: number
  /** Identifies this process when it holds the right to poll. */
  holder: string
  clock: { now(): number; steady(): number }
  /**
   * Returns the simulator's time in milliseconds. If omitted, the clock skew is measured from the HA manager's
   * timestamps.
   */
  clusterTime?: (() => number) | undefined
  warn: Log['warn']
  /** Called for a period in which no worker was watching the cluster. */
  onMonitoringGap?: ((period: MonitoringGap) => Promise<void>) | undefined
  /** The ID of the client's API token, which we mention in the advice if Proxmox rejects it. */
  token?: string | undefined
  /** Receives each snapshot, and returns what is known about whether the guests respond. */
  signals?: Pick<SignalMonitor, 'observe'> | undefined
  work?: OwnWork
}): Watcher {
  const { cluster, clusterTime, clock, warn } = parts
  // In the lab we know the simulator's clock, so set the skew (its time minus ours) directly.
  const withClockSkew = (state: WatchState | undefined) =>
    state && clusterTime ? { ...state, clockSkewMs: Math.round(clusterTime() - clock.now()) } : state

  let lastClusterTimeMs: number | undefined
  /** Returns the simulated time since the previous call, or `undefined` on the first call and for a real cluster. */
  function measureSimulatedGap(): number | undefined {
    const previousMs = lastClusterTimeMs
    lastClusterTimeMs = clusterTime?.()
    return previousMs === undefined ? undefined : lastClusterTimeMs! - previousMs
  }

  const poller = new ClusterPoller({
    proxmox: parts.proxmox,
    wasStoppedOnRequest: async (upid) => (await parts.work?.findByTask(cluster, upid))?.taskStoppedBy !== undefined,
    onError: throttle(clock, (error) => warn({ cluster, error }, 'a request to the cluster failed')),
  })

  return new Watcher({
    ...parts,
    async poll(state, time) {
      const snapshot = await poller.poll(state, time)
      const signals = parts.signals?.observe(snapshot, state)
      return { ...snapshot, signals, simulatedGapMs: measureSimulatedGap(), token: parts.token }
    },
    compare: (state, snapshot, earlierEvents) =>
      compareSnapshot(cluster, withClockSkew(state), snapshot, earlierEvents),
    onForged: () => warn({ cluster }, "somebody else changed the watcher's state in Redis; it starts with a new one"),
  })
}

/**
 * Starts a watcher for each cluster. `monitors` maps cluster names to the monitors that check whether guests respond.
 */
export function startWatchers(
  runtime: Runtime,
  config: Config,
  clusters: Clusters,
  monitors?: ReadonlyMap<string, SignalMonitor | undefined>,
) {
  const watchers = config.clusters.map(({ name, pollMs, tokens }) =>
    createWatcher({
      cluster: name,
      log: openEventLog(runtime, name),
      // Save what the polls fetch anyway: the HA status for urgent alerts, and the usage counters for `top`.
      proxmox: runtime.polledHa.record(name, withSavedCounters(runtime, name, clusters.get(name))),
      pollMs,
      holder: runtime.process,
      clock: { now: Date.now, steady: () => performance.now() },
      clusterTime: runtime.labTime,
      token: tokens.read?.id,
      signals: monitors?.get(name),
      work: runtime.work,
      // A simulated cluster is frozen while its lab is stopped, so there is nothing to miss.
      onMonitoringGap: runtime.labTime ? undefined : (period) => reportUnwatched(runtime, name, period),
      warn: (about, text) => runtime.log.warn(about, text),
    }).start(runtime.loops.supervise({ name: 'watcher', cluster: name })),
  )

  return { close: () => Promise.all(watchers.map((watcher) => watcher.stop())) }
}

/**
 * Wraps a client so that it saves the guests' usage counters. The `top` command needs an earlier sample, and the
 * watcher fetches the list of guests anyway.
 */
function withSavedCounters(
  { queueRedis, prefix, recordCrypto, labTime, log }: Runtime,
  cluster: string,
  proxmox: Proxmox,
): Proxmox {
  const store = openCounterStore({ redis: queueRedis, prefix, recordCrypto })
  const warn = (error: unknown): void =>
    log.warn({ cluster, error: String(error) }, 'the counters of guests were not saved')
  return withCounterReadings(proxmox, {
    now: labTime ?? steadyNow,
    save: (reading) => void store.save(cluster, reading).catch(warn),
  })
}

/**
 * Returns Prometheus metrics for each cluster: the time since the last poll, and whether a node with quorum responded.
 */
export async function readWatchMetrics(
  logs: ReadonlyMap<string, EventLog<WatchState>>,
  now: () => number,
): Promise<string> {
  const rows = await Promise.all(
    [...logs].map(async ([cluster, log]) => {
      const [polledAt, view] = await Promise.all([log.lastPolledAt(), log.view()])
      if (polledAt === undefined) return []

      const label = `{cluster="${cluster}"}`
      const ageSeconds = Math.max(0, (now() - polledAt) / 1000)
      return [
        `quorum_watch_last_look_age_seconds${label} ${ageSeconds}`,
        `quorum_watch_fresh${label} ${view?.state === 'fresh' ? 1 : 0}`,
      ]
    }),
  )

  const help = [
    '# HELP quorum_watch_last_look_age_seconds Time since the watcher last looked at the cluster.',
    '# TYPE quorum_watch_last_look_age_seconds gauge',
    '# HELP quorum_watch_fresh 1 while a node with quorum answers.',
    '# TYPE quorum_watch_fresh gauge',
  ]
  return `${[...help, ...rows.flat()].join('\n')}\n`
}

const repeatErrorAfterMs = 10 * 60_000
const maxRememberedErrors = 100

/** Returns an error handler that logs each distinct error at most once every ten minutes, rather than on every poll. */
function throttle(clock: { steady(): number }, log: (error: string) => void): (error: unknown) => void {
  const loggedAt = new Map<string, number>()
  return (error) => {
    const text = String(error)
    const lastLoggedAt = loggedAt.get(text)
    if (lastLoggedAt !== undefined && clock.steady() - lastLoggedAt < repeatErrorAfterMs) return

    if (loggedAt.size > maxRememberedErrors) loggedAt.clear()
    loggedAt.set(text, clock.steady())
    log(text)
  }
}
