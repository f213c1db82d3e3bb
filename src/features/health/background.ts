import type { DispatchServices } from '../../orders/events.ts'
import { isPowerJob, isUnfinished } from '../power/planned-outage.ts'
import { announceFindings, type Channel } from './announce.ts'
import { afterEachWait } from './gate.ts'
import { listFindings, type Report } from './report.ts'
import { runChecks } from './run-checks.ts'

/** The pause before each request, which keeps the checks of a cluster and of its tokens under one request a second. */
export const requestPauseMs = 1400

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
  const agents = { maxCount: 250, signal }
  const check = (): Promise<Report> =>
    runChecks({ proxmox, services, cluster }, { maxGuests: 500, agents, gate: afterEachWait(wait), signal })

  const beganAtMs = services.health.now()
  const endedBefore = await listEndedJobIds(services, cluster)
  let report = await check()

  // A round takes minutes, in which a job may have fixed what the round had already found.
  const hasJobEnded = (await listEndedJobIds(services, cluster)).some((id) => !endedBefore.includes(id))
  if (hasJobEnded && (await hasUnpostedFinding(services, cluster, report))) report = await check()

  if (channels.length === 0 || wasBeingMaintained || (await isBeingMaintained(services, cluster))) return
  await announceFindings(services, cluster, report, channels, beganAtMs)
}

async function listEndedJobIds({ jobs }: DispatchServices, cluster: string): Promise<string[]> {
  const newest = await jobs.list({ cluster, limit: 100 })
  return newest.filter(({ endedAt }) => endedAt !== undefined).map(({ id }) => id)
}

async function hasUnpostedFinding({ health }: DispatchServices, cluster: string, report: Report): Promise<boolean> {
  const { lastSeenAtMsById } = await health.announced(cluster)
  return listFindings(report).some(({ id }) => !(id in lastSeenAtMsById))
}

/** During such work versions differ, reboots are pending, or HA and Ceph are held. What is left of that is posted afterwards. */
async function isBeingMaintained({ oncall, jobs, power }: DispatchServices, cluster: string): Promise<boolean> {
  const nowMs = oncall.now()
  const windows = await oncall.windows()
  if (windows.some((window) => window.cluster === cluster && window.from <= nowMs && nowMs < window.until)) return true
  if (isUnfinished(await power.readShutdown(cluster))) return true

  const liveJobs = await jobs.list({ cluster, live: true, limit: 1000 })
  return liveJobs.some((job) => job.worker === 'node-update' || isPowerJob(job))
}
