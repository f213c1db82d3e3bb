/**
 * Connects the signal monitors, which ask guests whether they answer, to quorum.yaml, the probes and the announced work.
 *
 * Students get none: their clusters share one process, and no lesson needs one.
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

/** A worker that has just started has much else to read, and one that keeps crashing asks no guest. */
const startDelayMs = 30_000
/** Which VMIDs the other clusters have is read again after this time. */
const scopeMaxAgeMs = 10 * 60_000

export const openSignals = ({ queueRedis, prefix, recordCrypto, now }: Runtime): SignalStore =>
  openSignalStore({ redis: queueRedis, prefix, recordCrypto, now })

/** Starts the monitor of a cluster, unless nothing is to be asked. */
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
    async isAnnounced(guest) {
      const [windows, expectations] = await Promise.all([services.oncall.windows(), runtime.expectations.list(cluster)])
      const running = expectations.filter(({ until }) => Date.now() < until)
      return isGuestAnnounced({ ...guest, cluster }, windows, running, services.oncall.now())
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

/** Whether `watch.except` names the guest. */
export const isLeftOut = ({ watch: { except } }: Config, cluster: string, sid: string): boolean =>
  except.includes(sid) || except.includes(`${cluster}/${sid}`)

const listOwnNames = (entries: readonly { name: string; cluster?: string }[], cluster: string): Set<string> =>
  new Set(entries.filter((entry) => (entry.cluster ?? cluster) === cluster).map(({ name }) => name))

function openWatchedProbes(
  { runtime, config, environment: { labControl }, readers }: WorkerContext,
  cluster: string,
): MonitorOptions['probes'] {
  const configured = listOwnNames(listEntries(config.probes), cluster)
  const hasLabProbes = runtime.labTime !== undefined && labControl !== undefined
  const scope = { cluster, read: () => readScopeOfGuests(readers, cluster) }

  let opened: { probes: Probes; at: number } | undefined
  return {
    has: (sid) => config.watch.probes === 'on' && (hasLabProbes || configured.has(sid)),
    ask(sid) {
      if (!opened || steadyNow() - opened.at > scopeMaxAgeMs) {
        opened = { probes: openProbes(config.probes, labControl, scope), at: steadyNow() }
      }
      return opened.probes.watchProbe(sid)
    },
  }
}
