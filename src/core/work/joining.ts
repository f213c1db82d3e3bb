/**
 * Tells a join that still runs from one that has failed.
 *
 * A joining node gets its vote before its certificate. In between, Proxmox gives the same error as for a node whose join
 * has ended without one.
 */
import { UserError } from '../errors.ts'
import { bestEffort } from '../observed.ts'
import type { ProxmoxPort } from '../ports.ts'
import { byWorker, type OwnWork } from './own-work.ts'

const mayJoin = byWorker('cluster-join', 'cluster-join-address', 'blueprint-apply')

/**
 * For a node without a certificate. No other host can join meanwhile, so any join that runs is its own.
 * @throws UserError `node-still-joining`
 */
export async function refuseIfStillJoining(node: string, proxmox: ProxmoxPort, work: OwnWork): Promise<void> {
  // A job that is being planned again has no progress yet, so a repair does not refuse itself.
  const jobs = await work.listUnfinished(proxmox.cluster, mayJoin)
  const isJoining = jobs.some(({ progress }) => progress !== undefined) || (await isJoinedByOthers(node, proxmox, work))
  if (isJoining) throw new UserError('node-still-joining', { node })
}

/** The cluster's list of tasks lags, so it does not count for a task of Quorum, whose job has ended. */
async function isJoinedByOthers(node: string, proxmox: ProxmoxPort, work: OwnWork): Promise<boolean> {
  const tasks = await bestEffort(proxmox.clusterTasks({ avoid: [node] }), 'the certificate is missing either way', [])
  const join = tasks.find((task) => task.node === node && task.type === 'clusterjoin' && task.exit === undefined)
  return join !== undefined && (await work.findByTask(proxmox.cluster, join.upid)) === undefined
}
