/**
 * Starts the signal monitors, which regularly check that guests still respond, through their guest agent or a
 * configured probe. This file supplies them with the `watch` settings, the probes, and the maintenance windows and jobs
 * that explain a silent guest.
 *
 * Students' simulated clusters get no monitor, because they share one process and no lesson needs one.
 */

import { listEntries } from '../../../config/entry-keys.ts'
import type { Config } from '../../../config.ts'
import { steadyNow } from '../../../core/time.ts'
import { isGuestAnnounced } from '../../../features/incidents/maintenance.ts'
import { type MonitorOptions, SignalMonitor } from '../../../features/watch/signals/monitor.ts'
import { openProbes, type Probes } from '../../../features/watch/signals/probes.ts'
import { turnMs } from '../../../features/watch/signals/schedule.ts'
import { openSignalStore, type SignalStore } from '../../../features/watch/signals/signal-store.ts'
import { readScopeOfGuests } from '../../cluster-entries.ts'
import type { Runtime } from '../../runtime.ts'
import type { WorkerContext } from '../types.ts'

/**
 * Delays the first check. A worker has a lot else to read on startup, and one that keeps crashing then never queries
 * any guest.
 */
const startDelayMs = 30_000
/** How long we reuse the probes before reading again which VMIDs the other clusters have. */
const scopeMaxAgeMs = 10 * 60_000

export const openSignals = ({ queueRedis, prefix, recordCrypto, now }: Runtime): SignalStore =>
  openSignalStore({ redis: queueRedis, prefix, recordCrypto, now })

/**
 * Starts a cluster's monitor. Returns `undefined` for a student's cluster, or if both agents and probes are turned off.
 */
export function startSignalMonitor(
  context: WorkerContext,
  { name: cluster, pollMs }: { name: string; pollMs: number },
): SignalMonitor | undefined {
  const { runtime, config, readers, services, isAlone } = context
  const { agents, probes } = config.watch
  if (isAlone || (agents === 'off' && probes === 'off')) return undefined

  const isSimulated = runtime.labTime !== undefined
  const onError = (error: unknown): void =>
    runtime.log.warn({ cluster, error: String(error) }, 'guests could not be asked whether they answer')

  const monitor = new SignalMonitor({
    cluster,
    proxmox: readers.get(cluster),
    store: openSignals(runtime),
    pollMs,
    clock: { now: runtime.now, steady: steadyNow },
    isSimulated,
    asksAgents: agents === 'on',
    probes: openWatchedProbes(context, cluster),
    isExcluded: (sid) => isLeftOut(config, cluster, sid),
    // Whether a maintenance window or a running job covers the guest, so that it isn't expected to respond.
    async isAnnounced(guest) {
      const [windows, expectations] = await Promise.all([services.oncall.windows(), runtime.expectations.list(cluster)])
      const activeExpectations = expectations.filter(({ until }) => Date.now() < until)
      return isGuestAnnounced({ ...guest, cluster }, windows, activeExpectations, services.oncall.now())
    },
    isOutsideFault: (error) => services.explain(error) !== undefined,
    onError,
  })

  runtime.loops.start(
    { name: 'guest-signals', cluster, intervalMs: turnMs, startDelayMs: isSimulated ? 0 : startDelayMs },
    () => monitor.takeTurn(),
  )
  return monitor
}

/** Returns whether `watch.except` lists the guest, either by its ID (`vm:100`) or with its cluster (`main/vm:100`). */
export const isLeftOut = ({ watch: { except } }: Config, cluster: string, sid: string): boolean =>
  except.includes(sid) || except.includes(`${cluster}/${sid}`)

/** Returns the names of the entries that belong to `cluster` or don't specify a cluster. */
const listNamesInCluster = (entries: readonly { name: string; cluster?: string }[], cluster: string): Set<string> =>
  new Set(entries.filter((entry) => (entry.cluster ?? cluster) === cluster).map(({ name }) => name))

function openWatchedProbes(
  { runtime, config, environment: { labControl }, readers }: WorkerContext,
  cluster: string,
): MonitorOptions['probes'] {
  const guestsWithProbe = listNamesInCluster(listEntries(config.probes), cluster)
  // In the lab, every guest counts as having a probe.
  const hasLabProbes = runtime.labTime !== undefined && labControl !== undefined
  const scope = { cluster, read: () => readScopeOfGuests(readers, cluster) }

  let cached: { probes: Probes; at: number } | undefined
  return {
    has: (sid) => config.watch.probes === 'on' && (hasLabProbes || guestsWithProbe.has(sid)),
    ask(sid) {
      if (!cached || steadyNow() - cached.at > scopeMaxAgeMs) {
        cached = { probes: openProbes(config.probes, labControl, scope), at: steadyNow() }
      }
      return cached.probes.watchProbe(sid)
    },
  }
}
