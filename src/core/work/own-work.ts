/**
 * The one account of Quorum's own work: which jobs are unfinished, and what Quorum has just done on request.
 *
 * A cluster shows a change only once it is made, and never who asked for it. Plans, answers and the watcher ask here
 * before they call a guest missing, a node free, or a stopped task a failure. Asking sends nothing to Proxmox.
 */
import { hasFailed } from '../evidence/task-exit.ts'
import type { OrderedJob } from '../order.ts'
import type { Identity } from '../roles.ts'
import type { StoredSteps } from '../steps.ts'
import type { JobView } from '../worker.ts'
import type { Subjects } from './subjects.ts'

/** What is known of a job from the moment that it is queued. */
export interface OwnOrder
  extends Pick<OrderedJob, 'id' | 'card' | 'cluster' | 'path' | 'values' | 'worker' | 'requester' | 'requesterName'> {
  createdAt: number
  subjects: Subjects
}

/**
 * How far a job on many guests has come. Each guest is a subject, such as `guest:100`. Those that are done are left
 * out.
 */
export interface GuestProgress {
  /** When the job turned to its first guest, in milliseconds. */
  beganAt: number
  current: readonly string[]
  waiting: readonly string[]
  failed: readonly string[]
}

/** A job with its newest plan and state. */
export interface OwnJob
  extends OwnOrder,
    Pick<OrderedJob, 'payload' | 'title' | 'node' | 'placement'>,
    Pick<JobView, 'state' | 'progress' | 'error' | 'endedAt'> {
  /** Who has asked to cancel it. It may still run, or have reached its result all the same. */
  cancelledBy?: Identity | undefined
  /** Only a job on many guests has this, once it has begun. */
  guestProgress?: GuestProgress | undefined
}

export interface TaskJob extends OwnJob {
  /** For whom Quorum has stopped this task. Another task of a cancelled job may have failed by itself. */
  taskStoppedBy?: Identity | undefined
}

/** A job takes a node down on purpose, or has done so: a reboot, a shutdown, an update or a drill. */
export interface NodeOutage {
  job: OwnJob
  node: string
  /** The guests that ran there before, as in `vm:100`. */
  guests: readonly string[]
  /** When the job's effect on the node ends at the latest, or has ended. */
  untilMs: number
  /** If the node is off now, that is the job's doing. Later only the watcher knows whether it has been back. */
  isExpected: boolean
}

/** Only the jobs that match are read from Redis, so a narrow filter stays fast beside hundreds of jobs. */
export type WorkFilter = (job: OwnOrder) => boolean

export interface OwnWork {
  find(id: string): Promise<OwnJob | undefined>
  /** Like `listUnfinished`, but without reading any job's state. One that has just ended may still be listed. */
  listOrders(cluster: string): Promise<OwnOrder[]>
  /** The jobs that are queued or run, newest first. Those that wait for their time are left out. */
  listUnfinished(cluster: string, filter?: WorkFilter): Promise<OwnJob[]>
  /** Those of the unfinished jobs that a worker has begun. The length of the queue does not slow this down. */
  listRunning(cluster: string, filter?: WorkFilter): Promise<OwnJob[]>
  /**
   * The unfinished jobs and those of the last minute, oldest first. They come from memory, so this stays fast beside hundreds
   * of jobs, but the plan and the state of an unfinished one may be old.
   */
  listCurrent(cluster: string): Promise<OwnJob[]>
  /** Those of the newest jobs that have ended, newest first. */
  listEnded(cluster: string, filter?: WorkFilter): Promise<OwnJob[]>
  /** The job that has started this task of Proxmox within the last 30 days. */
  findByTask(cluster: string, upid: string): Promise<TaskJob | undefined>
  /** The steps that a job has finished, with their results. */
  readSteps(id: string): Promise<StoredSteps>
  /** The outages of the last 30 days, newest first. */
  listOutages(cluster: string): Promise<NodeOutage[]>
}

/** Leaves out the tasks that Quorum has stopped on request. Proxmox lists them as failed. */
export async function withoutStoppedTasks<T extends { upid: string; exit?: string | undefined }>(
  tasks: readonly T[],
  { work, cluster }: { work: OwnWork | undefined; cluster: string },
): Promise<T[]> {
  const jobs = await Promise.all(
    tasks.map((task) => (hasFailed(task) ? work?.findByTask(cluster, task.upid) : undefined)),
  )
  return tasks.filter((_, index) => jobs[index]?.taskStoppedBy === undefined)
}

export const byWorker =
  (...workers: string[]): WorkFilter =>
  ({ worker }) =>
    workers.includes(worker)
