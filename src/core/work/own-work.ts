/**
 * Declares `OwnWork`, the single source of truth about Quorum's own jobs: which are unfinished, and what they recently
 * did.
 *
 * A cluster only shows a change once it is made, and never shows who requested it. So commands and the cluster watcher
 * check here before they report a guest as missing, a node as free or a stopped task as failed. None of these queries
 * sends a request to Proxmox.
 */
import { hasFailed } from '../evidence/task-exit.ts'
import type { OrderedJob } from '../order.ts'
import type { Identity } from '../roles.ts'
import type { StoredSteps } from '../steps.ts'
import type { JobView } from '../worker.ts'
import type { Subjects } from './subjects.ts'

/** The facts about a job that are known as soon as it is queued. */
export interface OwnOrder
  extends Pick<OrderedJob, 'id' | 'card' | 'cluster' | 'path' | 'values' | 'worker' | 'requester' | 'requesterName'> {
  createdAt: number
  /** What the job changes and uses. */
  subjects: Subjects
}

/**
 * The progress of a job that works through many guests. Each guest is given as a subject, such as `guest:100`. Guests
 * that are done aren't listed.
 */
export interface GuestProgress {
  /** When the job started on its first guest, in milliseconds since the epoch. */
  beganAt: number
  current: readonly string[]
  waiting: readonly string[]
  failed: readonly string[]
}

/** A job with its latest plan and state. */
export interface OwnJob
  extends OwnOrder,
    Pick<OrderedJob, 'payload' | 'title' | 'node' | 'placement'>,
    Pick<JobView, 'state' | 'progress' | 'error' | 'endedAt'> {
  /** Who asked to cancel the job. It may still be running, or may have completed anyway. */
  cancelledBy?: Identity | undefined
  /** Only set for a job on many guests, once it has started. */
  guestProgress?: GuestProgress | undefined
}

/** A job that was looked up by one of its Proxmox tasks. */
export interface TaskJob extends OwnJob {
  /** The user for whom Quorum stopped this task. Unlike `cancelledBy`, it isn't set if the task failed on its own. */
  taskStoppedBy?: Identity | undefined
}

/** A current or past outage that a job caused on purpose: a reboot, shutdown, update or drill. */
export interface NodeOutage {
  job: OwnJob
  node: string
  /** The guests that were running on the node beforehand, such as `vm:100`. */
  guests: readonly string[]
  /** When the job's effect on the node ended, or the latest time at which it will end. */
  untilMs: number
  /**
   * Whether the job explains the node being off right now. Once this is `false`, only the cluster watcher knows whether
   * the node has been back in the meantime.
   */
  isExpected: boolean
}

/** Selects jobs. Only matching jobs are loaded from Redis, so a narrow filter stays fast even with hundreds of jobs. */
export type WorkFilter = (job: OwnOrder) => boolean

export interface OwnWork {
  find(id: string): Promise<OwnJob | undefined>
  /** Like `listUnfinished`, but doesn't load each job's state, so it may include a job that has just finished. */
  listOrders(cluster: string): Promise<OwnOrder[]>
  /** Returns the queued and running jobs, newest first. Jobs that are scheduled for later aren't included. */
  listUnfinished(cluster: string, filter?: WorkFilter): Promise<OwnJob[]>
  /** Returns the unfinished jobs that a worker has started. A long queue doesn't slow this down. */
  listRunning(cluster: string, filter?: WorkFilter): Promise<OwnJob[]>
  /**
   * Returns the unfinished jobs and the jobs of the last minute, oldest first. They are cached in memory, so this is
   * fast even with hundreds of jobs, but the plan and state of an unfinished job may be stale.
   */
  listCurrent(cluster: string): Promise<OwnJob[]>
  /** Returns the finished jobs among the most recent ones, newest first. */
  listEnded(cluster: string, filter?: WorkFilter): Promise<OwnJob[]>
  /** Finds the job that started this Proxmox task within the last 30 days. */
  findByTask(cluster: string, upid: string): Promise<TaskJob | undefined>
  /** Returns the steps that a job has completed, with their results. */
  readSteps(id: string): Promise<StoredSteps>
  /** Returns the outages of the last 30 days, newest first. */
  listOutages(cluster: string): Promise<NodeOutage[]>
}

/** Filters out the tasks that Quorum stopped at a user's request, which Proxmox lists as failed. */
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
