/**
 * Looks in the cluster for signs of a drill's fault.
 *
 * The job stores that it is about to take the node down, but Redis can lose its last second of writes. A resumed job
 * therefore also looks for traces, such as a boot since the drill was requested.
 */
import { isStorageActive } from '../../../cluster/storage/storage-probes.ts'
import { bestEffort } from '../../../core/observed.ts'
import { readSurvivors } from './observe.ts'
import type { DrillContext } from './prepare.ts'
import { undoUncertainFault } from './undo-fault.ts'

/**
 * Detects a fault that this drill may have injected even though no step records it, because Redis lost its last writes.
 * Returns the earliest time at which it may have happened, or `undefined` if there was no fault.
 *
 * @throws if the node's boot time can't be read, so that the caller doesn't inject a fault
 */
export async function findUnrecordedFault(context: DrillContext): Promise<number | undefined> {
  const { payload, job, proxmox, drills } = context
  const { node, kind } = payload
  // `mayHaveSentWrite` is only set after a crash, a manual retry or a loss of data in Redis.
  if (!job.mayHaveSentWrite) return undefined

  // Don't look back beyond the latest report, because one job can run several drills in a row.
  const reports = await drills.list(job.cluster)
  const since = Math.max(job.ordered.at, ...reports.map(({ endedAt }) => endedAt))

  // A network or storage cut leaves no trace once it has been undone, so assume that it happened.
  if (kind === 'network' || kind === 'storage') return since
  if (await isInEffect(context)) {
    const lostPowerAt = kind === 'power' ? await readLastHaReport(context) : undefined
    return Math.max(since, lostPowerAt ?? since)
  }

  // The node is up. If it has booted in the meantime, it may have been down because of this drill.
  const now = await proxmox.nodeTime(node)
  const { uptime } = await proxmox.hostStatus(node)
  const bootedAt = now - uptime
  return bootedAt > since ? since : undefined
}

/**
 * Returns when the node last wrote its HA status, in seconds. It does so every 10 seconds, which makes this a good
 * estimate of when it lost power. The time of the request isn't, since the approval may have taken minutes.
 */
async function readLastHaReport({ payload: { node }, proxmox }: DrillContext): Promise<number | undefined> {
  const manager = await proxmox.managerStatus({ avoid: [node] })
  return manager?.lrms[node]?.timestamp
}

/**
 * Restores the node if Redis has lost the record that the drill had started at all. In that case the first phase runs
 * again and rejects the drill, because the node is down. We restore what we can without knowing the cluster's earlier
 * state.
 */
export async function undoUnrecordedFault(context: DrillContext): Promise<void> {
  const faultAt = await bestEffort(findUnrecordedFault(context), 'the job fails anyway, and its card reads the node')
  if (faultAt !== undefined) await undoUncertainFault(context)
}

/** Returns whether the fault has taken effect: the node is offline or shutting down, or has lost its storage. */
export async function isInEffect({ payload: { node, storage }, proxmox }: DrillContext): Promise<boolean> {
  if (storage !== undefined) {
    const active = await isStorageActive(proxmox, node, storage)
    return !active
  }

  const { online, leaving } = await readSurvivors(proxmox, node)
  return !online.includes(node) || leaving.includes(node)
}
