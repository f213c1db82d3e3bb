/**
 * Works out who is behind a Proxmox task, so that a recap of recent changes can say who did what.
 *
 * Every task has a user, but `root@pam` can be a human, the HA manager, a backup, or a node starting its guests at
 * boot. We use the context to tell them apart. For example, a `qmstart` by root during that node's `startall` belongs
 * to the boot, while one for an HA-managed guest belongs to HA. If we can't be sure, the result says so, as in
 * `haOrRoot`.
 *
 * We also recognize tasks that belong to a Quorum job, so that the recap doesn't list them twice.
 */
import { vmidOfSid } from '../../cluster/guests/ha-state.ts'
import { isByRoot } from '../../core/evidence/node-boot.ts'
import { hasFailed } from '../../core/evidence/task-exit.ts'
import type { Task } from '../../proxmox/port.ts'
import { taskUser } from '../../proxmox/tasks/task-history.ts'
import { endOfTaskMs } from './failed-backups.ts'
import type { Sources } from './read-sources.ts'
import type { Actor, Change } from './recap.ts'

export type TaskSources = Pick<Sources, 'tasks' | 'resources' | 'incidents' | 'ownTokens' | 'nowMs'>

/** Marks a task that belongs to a Quorum job. `nodeJob` is set if that job made a node stop or start all its guests. */
interface JobActor {
  kind: 'job'
  nodeJob?: Change
}

/** The tolerance when comparing times, because task timestamps are in whole seconds. */
const roundingMs = 2000
/** How long after a node job its `startall` may begin. The job ends as soon as the node responds again. */
const bootDelayMs = 60_000

/**
 * Returns whether the task only asks HA to do something, which is what a user's action on an HA-managed guest does. HA
 * then does the work in a separate task as `root@pam`.
 */
export const isHaRequest = ({ type }: Task): boolean => /^ha(?:start|stop|migrate)$/.test(type)

export const mayBeByHa = (task: Task): boolean =>
  isByRoot(task) && /^(?:qmigrate|vzmigrate|(?:qm|vz)(?:start|stop|shutdown))$/.test(task.type)

/** Returns whether a backup could have run this task. In `stop` or `suspend` mode, it runs these types for a VM. */
const mayBeByBackup = (task: Task): boolean => isByRoot(task) && /^qm(?:start|shutdown|pause|resume)$/.test(task.type)

/**
 * Attributes tasks to actors. Pass every task to `learnFrom`, oldest first. `find` is only valid for the task that was
 * passed last.
 */
export class TaskActors {
  readonly #sources: TaskSources
  /** The IDs of the tasks that Quorum's jobs started directly. */
  readonly #orderedUpids: ReadonlySet<string>
  readonly #nodeJobs: readonly Change[]
  readonly #jobsByVmid = new Map<number, Change[]>()
  /** The jobs that begin after the current task, newest first so that `pop` returns the next one. */
  readonly #laterJobs: Change[]
  /** The latest end time among the jobs that have begun so far. */
  #jobsRunUntilMs = 0

  /** The guests that are managed by HA now. */
  readonly #haVmids = new Set<number>()
  /** The earliest time at which we know each guest was managed by HA. Proxmox doesn't record when it was added. */
  readonly #haSeenMsByVmid = new Map<number, number>()
  /** Each node's latest `startall` or `stopall` task by `root@pam`. */
  readonly #bulkTasksByNode = new Map<string, Task>()
  readonly #backupJobsByNode = new Map<string, Task>()

  constructor(sources: TaskSources, jobs: readonly Change[]) {
    this.#sources = sources
    this.#orderedUpids = new Set(jobs.flatMap(({ order }) => order?.upids ?? []))
    this.#nodeJobs = jobs.filter(({ deed }) => deed.kind === 'node' && deed.verb !== 'maintenance')
    this.#laterJobs = jobs.toSorted((a, b) => b.atMs - a.atMs)

    for (const { vmid, haState } of sources.resources.guests) {
      if (haState && haState !== 'ignored') this.#haVmids.add(vmid)
    }

    for (const { affected, openedAt } of sources.incidents) {
      for (const { guest, haState } of affected) if (haState) this.#noteUnderHa(vmidOfSid(guest), Date.parse(openedAt))
    }

    for (const job of jobs) {
      for (const vmid of job.vmids) {
        this.#jobsByVmid.set(vmid, [...(this.#jobsByVmid.get(vmid) ?? []), job])
        if (job.order?.path === 'ha add' && job.outcome === 'done') this.#noteUnderHa(vmid, job.atMs)
      }
    }
  }

  /** Remembers what the task reveals about later ones: HA membership, a bulk action or a backup job. */
  learnFrom(task: Task, vmid: number | undefined): void {
    const startMs = task.starttime * 1000
    if (vmid !== undefined && isHaRequest(task)) this.#noteUnderHa(vmid, startMs)
    if (/^(?:start|stop)all$/.test(task.type) && isByRoot(task)) this.#bulkTasksByNode.set(task.node, task)
    if (task.type === 'vzdump' && vmid === undefined) this.#backupJobsByNode.set(task.node, task)

    // Advance through the jobs that had begun by the time of this task.
    while ((this.#laterJobs.at(-1)?.atMs ?? Number.POSITIVE_INFINITY) <= startMs + roundingMs) {
      this.#jobsRunUntilMs = Math.max(this.#jobsRunUntilMs, this.#endOfJobMs(this.#laterJobs.pop()!))
    }
  }

  /**
   * Returns who ran the task. Tries Quorum's jobs and tokens, HA, a node's bulk action and a backup, in that order, and
   * falls back to the task's own user.
   */
  find(task: Task, vmid: number | undefined): Actor | JobActor {
    if (this.#orderedUpids.has(task.upid)) return { kind: 'job' }

    // A job's task can start further tasks that aren't in the audit trail. So attribute any task by Quorum's token to a
    // job if one was running at the time.
    const user = taskUser(task)
    if (this.#sources.ownTokens.includes(user)) {
      return task.starttime * 1000 <= this.#jobsRunUntilMs + roundingMs ? { kind: 'job' } : { kind: 'ownToken' }
    }

    if (vmid !== undefined && mayBeByHa(task)) {
      const actor = this.#findHa(task, vmid) ?? this.#findNode(task)
      if (actor) return actor
    }

    const isDuringBackup = this.#isDuringTask(task, this.#backupJobsByNode.get(task.node))
    return isDuringBackup && mayBeByBackup(task) ? { kind: 'backupOrRoot' } : { kind: 'proxmox', user }
  }

  /** Returns when the task ended, or the current time if it is still running. */
  endMs(task: Task): number {
    return task.exit === undefined ? this.#sources.nowMs : endOfTaskMs(task)
  }

  /**
   * Attributes a task to HA, or to the Quorum job that was acting on the guest at the time. We are only sure that it
   * was HA if the guest was managed by HA before the task and still is.
   */
  #findHa(task: Task, vmid: number): Actor | JobActor | undefined {
    const wasUnderHa =
      (this.#haSeenMsByVmid.get(vmid) ?? Number.POSITIVE_INFINITY) <= task.starttime * 1000 + roundingMs
    const isUnderHa = this.#haVmids.has(vmid)
    if (!wasUnderHa && !isUnderHa) return undefined

    if (this.#jobsByVmid.get(vmid)?.some((job) => this.#isDuringJob(task, job, roundingMs))) return { kind: 'job' }
    return wasUnderHa && isUnderHa ? { kind: 'ha' } : { kind: 'haOrRoot' }
  }

  /**
   * Attributes a task to its node's `startall` or `stopall`, or to the Quorum job behind that. A failed task always
   * goes to the node, so that the recap lists it even if a Quorum job rebooted the node.
   */
  #findNode(task: Task): Actor | JobActor | undefined {
    const { node, exit } = task
    const bulk = this.#bulkTasksByNode.get(node)
    if (!bulk || !this.#isDuringTask(task, bulk)) return undefined

    const nodeJob = this.#nodeJobs.findLast(
      (job) => job.nodes.includes(node) && this.#isDuringJob(bulk, job, bootDelayMs),
    )
    return nodeJob && !hasFailed({ exit }) ? { kind: 'job', nodeJob } : { kind: 'node', node }
  }

  #noteUnderHa(vmid: number, atMs: number): void {
    this.#haSeenMsByVmid.set(vmid, Math.min(atMs, this.#haSeenMsByVmid.get(vmid) ?? atMs))
  }

  #isDuringTask({ starttime }: Task, earlier: Task | undefined): boolean {
    return earlier !== undefined && starttime * 1000 <= this.endMs(earlier)
  }

  #isDuringJob({ starttime }: Task, job: Change, afterEndMs: number): boolean {
    return job.atMs - roundingMs <= starttime * 1000 && starttime * 1000 <= this.#endOfJobMs(job) + afterEndMs
  }

  /** Returns when the job ended. A job without a recorded result counts as still running. */
  #endOfJobMs({ outcome, endMs }: Change): number {
    return outcome === 'unconfirmed' ? this.#sources.nowMs : endMs
  }
}
