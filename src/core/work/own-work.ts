/**
 * The one account of Quorum's own work: which jobs are unfinished, and what Quorum has just done on request.
 *
 * A cluster shows a change only once it is made, and never who asked for it. Plans, answers and the watcher ask here
 * before they call a guest missing, a node free, or a stopped task a failure. Asking sends nothing to Proxmox.
 */
import type { OrderedJob } from '../order.ts'
import type { Identity } from '../roles.ts'
import type { JobView } from '../worker.ts'
import type { Subjects } from './subjects.ts'

/** What is known of a job from the moment that it is queued. */
export interface OwnOrder
  extends Pick<OrderedJob, 'id' | 'card' | 'cluster' | 'path' | 'values' | 'worker' | 'requester' | 'requesterName'> {
  createdAt: number
  subjects: Subjects
}

/** A job with its newest plan and state. */
export interface OwnJob
  extends OwnOrder,
    Pick<OrderedJob, 'payload' | 'title' | 'node'>,
    Pick<JobView, 'state' | 'progress' | 'error' | 'endedAt'> {
  /** Who has asked to cancel it. It may still run, or have reached its result all the same. */
  cancelledBy?: Identity | undefined
}

/** Only the jobs that match are read from Redis, so a narrow filter stays fast beside hundreds of jobs. */
export type WorkFilter = (job: OwnOrder) => boolean

export interface OwnWork {
  find(id: string): Promise<OwnJob | undefined>
  /** Like `listUnfinished`, but without reading any job's state. One that has just ended may still be listed. */
  listOrders(cluster: string): Promise<OwnOrder[]>
  /** The jobs that are queued or run, newest first. Those that wait for their time are left out. */
  listUnfinished(cluster: string, filter?: WorkFilter): Promise<OwnJob[]>
  /** Those of the newest jobs that have ended, newest first. */
  listEnded(cluster: string, filter?: WorkFilter): Promise<OwnJob[]>
  /** The job that has started this task of Proxmox within the last week. */
  findByTask(cluster: string, upid: string): Promise<OwnJob | undefined>
}

export const byWorker =
  (...workers: string[]): WorkFilter =>
  ({ worker }) =>
    workers.includes(worker)
