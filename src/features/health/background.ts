/**
 * Runs one round of the periodic background health checks, and posts the new findings in the chat. It reads the cluster
 * slowly, so as to add little load.
 *
 * Nothing is posted during a maintenance window, a rolling update or a cluster shutdown, when findings such as
 * differing versions are expected. If a round is interrupted before it stores its report, it is simply lost, and the
 * next round reads everything again.
 */

import type { ProxmoxPort } from '../../core/ports.ts'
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

/** The pause before each request. It keeps a cluster's health and token checks below one request per second. */
export const requestPauseMs = 1400

interface Round {
  cluster: string
  proxmox: ProxmoxPort
  channels: readonly Channel[]
  signal: AbortSignal
  /** Awaited before each request, to limit the request rate. */
  wait(): Promise<void>
}

export async function checkInBackground(
  services: DispatchServices,
  { cluster, proxmox, channels, signal, wait }: Round,
): Promise<void> {
  const wasBeingMaintained = await isBeingMaintained(services, cluster)
  const agents = { maxCount: maxAgentsPerRound, signal }
  const runRound = (): Promise<Report> =>
    runChecks(
      { proxmox, services, cluster },
      { maxGuests: maxGuestsPerRound, agents, gate: afterEachWait(wait), signal },
    )

  const beganAtMs = services.health.now()
  // The health store's clock may be a simulated one, so also note the real time.
  const start = { atMs: beganAtMs, realAtMs: Date.now() }
  const endedBefore = await listEndedJobIds(services, cluster)
  let report = await runRound()

  // A round takes minutes, during which a job may have fixed something that we had already found. Check again before
  // posting it.
  const hasJobEnded = (await listEndedJobIds(services, cluster)).some((id) => !endedBefore.includes(id))
  if (hasJobEnded && (await hasUnpostedFinding(services, cluster, report))) report = await runRound()

  if (channels.length === 0 || wasBeingMaintained || (await isBeingMaintained(services, cluster))) return

  // Collect the failures, incidents and jobs that may explain some findings, so that those aren't posted.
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

/**
 * Returns whether planned work is under way, during which versions differ, reboots are pending, or HA and Ceph are on
 * hold. Whatever is still wrong afterwards is posted then.
 */
async function isBeingMaintained({ oncall, work, power }: DispatchServices, cluster: string): Promise<boolean> {
  if (listNodeWindows(await oncall.windows(), cluster, oncall.now()).length > 0) return true
  if (isUnfinished(await power.readShutdown(cluster))) return true

  const jobs = await work.listUnfinished(cluster, (job) => job.worker === 'node-update' || isPowerJob(job))
  return jobs.length > 0
}
