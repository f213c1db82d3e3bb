import type { DispatchServices } from '../core/events.ts'
import { announceFindings, type Channel } from './announce.ts'
import { afterEachWait } from './gate.ts'
import { runChecks } from './run-checks.ts'

/** The pause before each request, which keeps the checks of a cluster under one request a second. */
export const requestPauseMs = 1250

interface Round {
  cluster: string
  channels: readonly Channel[]
  signal: AbortSignal
  /** Is awaited before each request. */
  wait(): Promise<void>
}

/** Checks a cluster slowly and posts what is new. */
export async function checkInBackground(
  services: DispatchServices,
  { cluster, channels, signal, wait }: Round,
): Promise<void> {
  const wasBeingMaintained = await isBeingMaintained(services, cluster)
  const proxmox = services.clusters.get(cluster)
  const report = await runChecks({ proxmox, services, cluster }, { mostGuests: 500, gate: afterEachWait(wait), signal })
  if (channels.length === 0 || wasBeingMaintained || (await isBeingMaintained(services, cluster))) return
  await announceFindings(services, cluster, report, channels)
}

/** Versions differ and reboots are pending during such work. What is left of that is posted afterwards. */
async function isBeingMaintained({ oncall, jobs }: DispatchServices, cluster: string): Promise<boolean> {
  const nowMs = oncall.now()
  const windows = await oncall.windows()
  if (windows.some((window) => window.cluster === cluster && window.from <= nowMs && nowMs < window.until)) return true
  return (await jobs.list({ cluster, live: true, most: 1000 })).some(({ worker }) => worker === 'node-update')
}
