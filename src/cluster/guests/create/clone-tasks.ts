/**
 * Recognizes the clone task that a job has already started, so that it doesn't create a second clone after a crash.
 *
 * That is tricky because Proxmox lists a clone task under the VMID of the source: if two jobs clone template 9000 at
 * the same time, their tasks look the same. We therefore identify our task by the new VMID in its log, and a finished
 * clone by the job ID that we put in its description.
 */
import { hasSucceeded } from '../../../core/evidence/task-exit.ts'
import type { ChosenGuest } from '../../../core/work/chosen-guest.ts'
import type { TaskFilter } from '../../../proxmox/calls/task.ts'
import { lockTimeout } from '../../../proxmox/lock-timeouts.ts'
import type { GuestRef, Proxmox, Task } from '../../../proxmox/port.ts'
import { taskType, type WithSteps } from '../guest-job.ts'
import { isLostRace } from './create-guest.ts'
import { isCreatedBy, listOwnTasks, type NewGuestPayload } from './own-guest.ts'

/** How many lines of a clone task's log to search for the new VMID, which appears near the top. */
const searchedLogLineCount = 50
const logPolling = { intervalMs: 500, timeoutMs: 5000 }
const endPolling = { intervalMs: 5000, timeoutMs: 10 * 60_000 }

type Context = WithSteps<never, NewGuestPayload>

interface CloneTask {
  upid: string
  running: boolean
}

/** The tasks in which Quorum's API token has cloned one source, as seen by one job. */
export class CloneTasks {
  readonly #context: Context
  readonly #source: GuestRef

  constructor(context: Context, source: GuestRef) {
    this.#context = context
    this.#source = source
  }

  /** Looks for a clone that this job started before Redis lost the job's steps, and with them the chosen VMID. */
  async findStartedClone(): Promise<ChosenGuest | undefined> {
    const { payload, job, reserve } = this.#context
    if (!job.mayHaveSentWrite) return undefined

    for (const { upid, endtime } of await this.#list()) {
      const running = endtime === undefined
      const vmid = await this.#waitForNewVmid({ upid, running })
      const isWantedVmid = payload.vmid === undefined || payload.vmid === vmid
      if (vmid === undefined || !isWantedVmid) continue

      // A clone in progress has no description yet, so treat it as ours unless another job has reserved its VMID.
      const isOurs = (await this.#hasOurJobId(vmid)) || (running && (await reserve(`vmid:${vmid}`)))
      if (isOurs) return { vmid, node: payload.node }
    }
    return undefined
  }

  /** Returns whether the task creates the VMID that this job has chosen. */
  async createsVmid(task: CloneTask, vmid: number): Promise<boolean> {
    const loggedVmid = await this.#waitForNewVmid(task)
    if (loggedVmid !== undefined) return loggedVmid === vmid

    // If only one task's log shows no VMID, assume that it is ours. Waiting for the wrong task is better than cloning
    // twice.
    const upids = await this.#listUpidsWithoutVmid(task, vmid)
    if (upids.length === 1) return upids[0] === task.upid

    return this.#endsWithOurClone(task, vmid)
  }

  /** Returns the running and finished tasks. */
  #list(): Promise<Task[]> {
    const { proxmox, job } = this.#context
    const source = this.#source

    const filter: TaskFilter = { typefilter: taskType(source, 'clone'), vmid: source.vmid }
    // Filter by time only if the job's timestamp came from this node, because the clocks of other nodes may differ.
    if (job.ordered.node === source.node) filter.since = Math.floor(job.ordered.at)
    return listOwnTasks(proxmox, source.node, filter)
  }

  /** Returns the IDs of the tasks that could be mistaken for `task`, because their logs show no VMID either. */
  async #listUpidsWithoutVmid(task: CloneTask, vmid: number): Promise<string[]> {
    const upids: string[] = []
    for (const { upid, exit = '' } of await this.#list()) {
      // Ignore earlier attempts that failed on a lock or a taken VMID before they could log a new disk.
      const hasFailedEarly = lockTimeout.test(exit) || (upid !== task.upid && isLostRace(exit, vmid))
      if (hasFailedEarly) continue

      if ((await this.#readNewVmid(upid)) === undefined) upids.push(upid)
    }
    return upids
  }

  /** Waits for the task to end, because only then does a clone get the description that shows which job made it. */
  async #endsWithOurClone(task: CloneTask, vmid: number): Promise<boolean> {
    const { proxmox, pollUntil } = this.#context

    const exit = await pollUntil(async () => (await proxmox.task(task.upid)).exit, endPolling)
    // A full clone can take hours. If the task is still running, follow it as if it were ours.
    if (exit === undefined) return true
    return hasSucceeded({ exit }) && this.#hasOurJobId(vmid)
  }

  #hasOurJobId(vmid: number): Promise<boolean> {
    const { payload, proxmox, job } = this.#context
    return isCreatedBy(proxmox, { node: payload.node, kind: this.#source.kind, vmid }, job.id)
  }

  /** Returns the VMID that the task creates. If the task is running, waits a few seconds for the log to show it. */
  #waitForNewVmid({ upid, running }: CloneTask): Promise<number | undefined> {
    if (!running) return this.#readNewVmid(upid)
    return this.#context.pollUntil(() => this.#readNewVmid(upid), logPolling)
  }

  #readNewVmid(upid: string): Promise<number | undefined> {
    return readNewVmidFromLog(this.#context.proxmox, upid, this.#source.vmid)
  }
}

/**
 * Returns the VMID that a clone task creates, or `undefined` if its log doesn't show it. Newer Proxmox versions log the
 * VMID itself (`with ID 105`). In older ones, it only appears in the names of the new disks (`vm-105-disk-0`).
 */
export async function readNewVmidFromLog(proxmox: Proxmox, upid: string, source: number): Promise<number | undefined> {
  const { lines } = await proxmox.taskLog(upid, { start: 0, limit: searchedLogLineCount })
  for (const line of lines) {
    const loggedVmid = /\bwith ID (\d+)/.exec(line)?.[1]
    if (loggedVmid !== undefined) return Number(loggedVmid)

    const diskOwners = [...line.matchAll(/\b(?:vm|subvol)-(\d+)-/g)].map((match) => Number(match[1]))
    const otherVmid = diskOwners.find((vmid) => vmid !== source)
    if (otherVmid !== undefined) return otherVmid
  }
  return undefined
}
