/**
 * For a recap: decides who is behind a Proxmox task.
 *
 * A task names a user, but `root@pam` can be a person, the high-availability (HA) manager, a backup, or a node that
 * starts its guests at boot. The context tells them apart: a `qmstart` by root during that node's `startall` belongs to
 * the boot, and one for a guest under HA to HA. Where that is not certain, the answer says so, as in `haOrRoot`. Tasks
 * that belong to a job of Quorum are recognised too, so that they are not listed twice.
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

/** The task belongs to a job of Quorum. `nodeJob` is the one for which a node has stopped or started all its guests. */
interface JobActor {
  kind: 'job'
  nodeJob?: Change
}

/** Tasks are dated in whole seconds. */
const roundingMs = 2000
/** A node begins to start its guests a little after it answers again, which ends the job. */
const bootDelayMs = 60_000

/** For a guest under HA, the order of a person is only such a request. HA then does the work with a task of `root@pam`. */
export const isHaRequest = ({ type }: Task): boolean => /^ha(?:start|stop|migrate)$/.test(type)

export const mayBeByHa = (task: Task): boolean =>
  isByRoot(task) && /^(?:qmigrate|vzmigrate|(?:qm|vz)(?:start|stop|shutdown))$/.test(task.type)

/** A backup in the mode `stop` or `suspend` runs these for a VM. */
const mayBeByBackup = (task: Task): boolean => isByRoot(task) && /^qm(?:start|shutdown|pause|resume)$/.test(task.type)

/** Pass every task to `learnFrom`, oldest first. `find` is valid only for the task that was passed last. */
export class TaskActors {
  readonly #sources: TaskSources
  readonly #orderedUpids: ReadonlySet<string>
  readonly #nodeJobs: readonly Change[]
  readonly #jobsByVmid = new Map<number, Change[]>()
  /** The jobs that begin after the current task, the next one last. */
  readonly #laterJobs: Change[]
  #jobsRunUntilMs = 0

  readonly #haVmids = new Set<number>()
  /** The first time at which each guest is known to have been under HA. Proxmox does not record when it was added. */
  readonly #haSeenMsByVmid = new Map<number, number>()
  /** The last `startall` or `stopall` of `root@pam`, and the last backup job. */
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

  learnFrom(task: Task, vmid: number | undefined): void {
    const startMs = task.starttime * 1000
    if (vmid !== undefined && isHaRequest(task)) this.#noteUnderHa(vmid, startMs)
    if (/^(?:start|stop)all$/.test(task.type) && isByRoot(task)) this.#bulkTasksByNode.set(task.node, task)
    if (task.type === 'vzdump' && vmid === undefined) this.#backupJobsByNode.set(task.node, task)

    while ((this.#laterJobs.at(-1)?.atMs ?? Number.POSITIVE_INFINITY) <= startMs + roundingMs) {
      this.#jobsRunUntilMs = Math.max(this.#jobsRunUntilMs, this.#endOfJobMs(this.#laterJobs.pop()!))
    }
  }

  find(task: Task, vmid: number | undefined): Actor | JobActor {
    if (this.#orderedUpids.has(task.upid)) return { kind: 'job' }

    // A task of a job can start further ones, which the audit trail does not name.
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

  endMs(task: Task): number {
    return task.exit === undefined ? this.#sources.nowMs : endOfTaskMs(task)
  }

  /** It is HA for sure only if the guest was under HA before the task, and still is. */
  #findHa(task: Task, vmid: number): Actor | JobActor | undefined {
    const wasUnderHa =
      (this.#haSeenMsByVmid.get(vmid) ?? Number.POSITIVE_INFINITY) <= task.starttime * 1000 + roundingMs
    const isUnderHa = this.#haVmids.has(vmid)
    if (!wasUnderHa && !isUnderHa) return undefined

    if (this.#jobsByVmid.get(vmid)?.some((job) => this.#isDuringJob(task, job, roundingMs))) return { kind: 'job' }
    return wasUnderHa && isUnderHa ? { kind: 'ha' } : { kind: 'haOrRoot' }
  }

  /** A guest that fails to stop or start with its node is news, also if a job of Quorum has rebooted the node. */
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

  #endOfJobMs({ outcome, endMs }: Change): number {
    return outcome === 'unconfirmed' ? this.#sources.nowMs : endMs
  }
}
