/**
 * Distinguishes a cluster join that is still running from one that has failed.
 *
 * A joining node gets its vote before it gets its certificate. In between, Proxmox returns the same error as for a node
 * whose join finished without a certificate.
 */
import { UserError } from '../errors.ts'
import { bestEffort } from '../observed.ts'
import type { ProxmoxPort } from '../ports.ts'
import { byWorker, type OwnWork } from './own-work.ts'

const isJoinJob = byWorker('cluster-join', 'cluster-join-address', 'blueprint-apply')

/**
 * Throws if a node that has no certificate is still joining. No other host can join in the meantime, so any running
 * join must be this node's.
 * @throws UserError `node-still-joining`
 */
export async function refuseIfStillJoining(node: string, proxmox: ProxmoxPort, work: OwnWork): Promise<void> {
  // Only count jobs that have progress. A job that is being replanned has none yet, so a repair doesn't block itself.
  const jobs = await work.listUnfinished(proxmox.cluster, isJoinJob)
  const isJoining =
    jobs.some(({ progress }) => progress !== undefined) || (await hasExternalJoinTask(node, proxmox, work))
  if (isJoining) throw new UserError('node-still-joining', { node })
}

/**
 * Returns whether a join that Quorum didn't start is running on the node. Quorum's own tasks are ignored, because the
 * cluster's task list lags and may show one as running after its job has finished.
 */
async function hasExternalJoinTask(node: string, proxmox: ProxmoxPort, work: OwnWork): Promise<boolean> {
  // Ask another node, and treat a failed request as if no join were running.
  const tasks = await bestEffort(proxmox.clusterTasks({ avoid: [node] }), 'the certificate is missing either way', [])
  const join = tasks.find((task) => task.node === node && task.type === 'clusterjoin' && task.exit === undefined)
  return join !== undefined && (await work.findByTask(proxmox.cluster, join.upid)) === undefined
}
