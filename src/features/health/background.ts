/**
 * One round of the health checks that run without being asked for. It reads the cluster slowly, to add little load, and
 * posts what is new.
 *
 * Nothing is posted during a maintenance window, a rolling update or a shutdown of the cluster, when findings such as
 * differing versions are expected. A round that is interrupted before it stores its report is simply lost, and the next
 * one reads again.
 */

import type { DispatchServices } from '../../orders/events.ts'
import { listNodeWindows } from '../incidents/maintenance.ts'
import { isPowerJob, isUnfinished } from '../power/planned-outage.ts'
import { announceFindings, type Channel } from './announce.ts'
import { listDisturbances, readSeenFailures } from './disturbances.ts'
import { afterEachWait } from './gate.ts'
import { listFindings, type Report } from './report.ts'
import { runChecks } from './run-checks.ts'

const maxGuestsPerRound = 500
const maxAgentsPerRound = 250

/** The pause before each request, which keeps the checks of a cluster and of its tokens under one request a second. */
export const requestPauseMs = 1400

interface Round {
  cluster: string
  channels: readonly Channel[]
  signal: AbortSignal
  /** Is awaited before each request. */
  wait(): Promise<void>
}

export async function checkInBackground(
  services: DispatchServices,
  { cluster, channels, signal, wait }: Round,
): Promise<void> {
  const wasBeingMaintained = await isBeingMaintained(services, cluster)
  const proxmox = services.clusters.get(cluster)
  const agents = { maxCount: maxAgentsPerRound, signal }
  const runRound = (): Promise<Report> =>
    runChecks(
      { proxmox, services, cluster },
      { maxGuests: maxGuestsPerRound, agents, gate: afterEachWait(wait), signal },
    )

  const beganAtMs = services.health.now()
  const start = { atMs: beganAtMs, realAtMs: Date.now() }
  const endedBefore = await listEndedJobIds(services, cluster)
  let report = await runRound()

  // A round takes minutes, in which a job may have fixed what the round had already found.
  const hasJobEnded = (await listEndedJobIds(services, cluster)).some((id) => !endedBefore.includes(id))
  if (hasJobEnded && (await hasUnpostedFinding(services, cluster, report))) report = await runRound()

  if (channels.length === 0 || wasBeingMaintained || (await isBeingMaintained(services, cluster))) return

  const seenFailures = await readSeenFailures(proxmox, report)
  const disturbances = await listDisturbances(services, cluster, start)
  await announceFindings(services, cluster, report, channels, { beganAtMs, seenFailures, disturbances })
}

async function listEndedJobIds({ work }: DispatchServices, cluster: string): Promise<string[]> {
  return (await work.listEnded(cluster)).map(({ id }) => id)
}

async function hasUnpostedFinding({ health }: DispatchServices, cluster: string, report: Report): Promise<boolean> {
  const { lastSeenAtMsById } = await health.announced(cluster)
  return listFindings(report).some(({ id }) => !(id in lastSeenAtMsById))
}

/** During such work versions differ, reboots are pending, or HA and Ceph are held. What is left of that is posted afterwards. */
async function isBeingMaintained({ oncall, work, power }: DispatchServices, cluster: string): Promise<boolean> {
  if (listNodeWindows(await oncall.windows(), cluster, oncall.now()).length > 0) return true
  if (isUnfinished(await power.readShutdown(cluster))) return true

  const jobs = await work.listUnfinished(cluster, (job) => job.worker === 'node-update' || isPowerJob(job))
  return jobs.length > 0
}
