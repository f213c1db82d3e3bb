import type { WriteAudit } from '../../core/audit.ts'
import { CardStage, type Outbox } from '../../core/cards/outbox.ts'
import type { Catalogue } from '../../core/catalogue.ts'
import { approvalClasses } from '../../core/command.ts'
import { Refused } from '../../core/errors.ts'
import { fill } from '../../core/language.ts'
import type { Message } from '../../core/message.ts'
import type { Enqueue } from '../../core/orders/order.ts'
import type { Words } from '../../core/ports.ts'
import { redact } from '../../core/redact.ts'
import type { Identity } from '../../core/roles.ts'
import type { Jobs } from '../../core/services.ts'
import { type JobView, mustRestore } from '../../core/worker.ts'
import { openQueue, type Queue } from '../store/queues.ts'
import type { RecordState, TrackRecord } from '../store/record-monitor.ts'
import type { Redis } from '../store/redis.ts'
import type { EndedJobs } from './ended-jobs.ts'
import { attemptsAllowed } from './job-state.ts'
import type { Locks } from './locks.ts'
import { firstJobOf, type JobRecord, jobCard, type Runs } from './runs.ts'

export const jobsQueue = 'jobs'

interface Options {
  redis: Redis
  prefix: string
  runs: Runs
  locks: Locks
  outbox: Outbox
  /** Jobs that have ended on this host. One that is cancelled in the queue ends here, without a worker. */
  ended?: EndedJobs
  audit: WriteAudit
  catalogue: Catalogue
  words: { en: Words; es: Words }
  nameOf(identity: Identity): string
  now: () => number
  /** The lines of a task's log; asked only when a person wants to see them. */
  taskLog: (cluster: string, upid: string, most: number) => Promise<string[]>
}

/** Puts jobs into the queue, and does what people ask of them: list, show, cancel, retry. JobRunner runs them. */
export class JobService implements Jobs {
  readonly queue: Queue
  readonly #o: Options
  readonly #track: TrackRecord

  constructor(options: Options) {
    this.#o = options
    this.#track = options.runs.monitor.register('queue-entry', (id) => this.#readQueueEntry(id))
    this.queue = openQueue(jobsQueue, options, {
      attempts: attemptsAllowed,
      backoff: { type: 'unavailable' },
      removeOnComplete: { age: 24 * 3600, count: 5000 },
      removeOnFail: { age: 24 * 3600, count: 5000 },
    })
  }

  enqueue: Enqueue = async (job) => {
    const { runs } = this.#o
    const record: JobRecord = { requesterName: this.#o.nameOf(job.requester), ...job, createdAt: this.#o.now() }
    const added = await runs.create(record)
    const stored = (await runs.record(job.id)) ?? record
    const view = await runs.view(job.id)
    // Also when it was stored before: a crash may have come between storing the order and queueing it.
    if (view.endedAt === undefined) await this.#addToQueue(stored)
    return { added, position: await this.queue.getWaitingCount() }
  }

  async #addToQueue(record: JobRecord): Promise<void> {
    for (const lock of this.lockNames(record)) await this.#o.locks.joinLine(lock, record.id, record.createdAt)
    await this.queue.add(record.worker, {}, { jobId: record.id })
    this.#track(record.id, { revision: 0 })
  }

  /** Undefined if no worker will get the job, although it has neither ended nor been cancelled. */
  async #readQueueEntry(id: string): Promise<RecordState | undefined> {
    const { runs } = this.#o
    if (!['completed', 'failed', 'unknown'].includes(await this.queue.getJobState(id))) return { revision: 0 }
    const mayBeDeleted = (await runs.view(id)).endedAt !== undefined || (await runs.read(id, 'cancel')) !== undefined
    return mayBeDeleted ? { revision: 0, mayBeDeleted } : undefined
  }

  /** The locks that a job needs, in alphabetical order. */
  lockNames(record: JobRecord): string[] {
    const worker = this.#o.catalogue.worker(record.worker)
    // A job with an unreadable payload never runs, and must not break the list of all jobs.
    const names = worker?.payload.safeParse(record.payload).success ? worker.locks(record.payload) : []
    return names.map((name) => `${record.cluster}:${name}`).sort()
  }

  /** Gives back the locks of a job, or leaves the line for them, and starts the jobs that are next. */
  async releaseLocks(record: JobRecord): Promise<void> {
    for (const lock of this.lockNames(record)) {
      await this.#o.locks.release(lock, record.id)
      await this.wakeNext(await this.#o.locks.firstInLine(lock))
    }
  }

  async list(filter: { cluster?: string; live?: boolean; most: number }): Promise<JobView[]> {
    const views: JobView[] = []
    for (const id of await this.#o.runs.ids(filter.live ? 500 : filter.most * 4)) {
      const view = await this.get(id)
      if (!view || (filter.cluster !== undefined && view.cluster !== filter.cluster)) continue
      if (filter.live && view.endedAt !== undefined) continue
      views.push(view)
      if (views.length >= filter.most) break
    }
    return views
  }

  async get(id: string): Promise<JobView | undefined> {
    const { runs, locks } = this.#o
    const record = await runs.record(id)
    if (!record) return undefined
    const view = await runs.view(id)
    const held = await Promise.all(
      this.lockNames(record).map(async (name) => {
        const owner = await locks.holderOf(name)
        return { name, ...(owner !== undefined && (await runs.record(owner)) ? { owner } : {}) }
      }),
    )
    return {
      id,
      worker: record.worker,
      title: record.title,
      cluster: record.cluster,
      requester: record.requester,
      ...(record.within === undefined ? {} : { within: record.within }),
      createdAt: record.createdAt,
      ...view,
      upids: await runs.upids(id),
      locks: view.endedAt === undefined ? held : [],
    }
  }

  async ofCard(card: string): Promise<JobView | undefined> {
    const id = await this.#o.runs.ofCard(card)
    return id === undefined ? undefined : this.get(id)
  }

  async log(id: string, most: number): Promise<string[]> {
    const record = await this.#o.runs.record(id)
    if (!record) return []
    const upids = await this.#o.runs.upids(id)
    const logs = await Promise.all(upids.map((upid) => this.#readTaskLog(record, upid, most)))
    return logs.flat().slice(-most).map(redact)
  }

  /** The cluster cannot read the task of a host that is not its member, so the job has saved that log. */
  async #readTaskLog({ id, cluster }: JobRecord, upid: string, maxLines: number): Promise<string[]> {
    try {
      return await this.#o.taskLog(cluster, upid, maxLines)
    } catch (error) {
      const saved = await this.#o.runs.read<string[]>(id, `log:${upid}`)
      if (saved === undefined) throw error
      return saved
    }
  }

  async cancel(id: string, by: Identity): Promise<'left-queue' | 'stopping' | 'ended'> {
    const { runs } = this.#o
    const record = await runs.record(id)
    const view = await runs.view(id)
    if (!record || view.endedAt !== undefined) return 'ended'
    const { cluster, path, target, card } = record
    const worker = this.#o.catalogue.worker(record.worker)
    const restores = worker !== undefined && mustRestore({ worker, payload: record.payload })
    // Stored before `hasBegun` is read, so that a job that starts in this moment finds the wish.
    if (restores) await runs.askToCancel(id, by)
    // An entry `cancelled` in the audit trail ends a job for good. One that still has to restore something must go on.
    const isAsked = restores && (await runs.hasBegun(id))
    const entry = isAsked ? { kind: 'asked' as const, line: `job cancel ${id}` } : { kind: 'cancelled' as const }
    await this.#o.audit({ ...entry, who: by, target, cluster, card, path, job: id })
    if (!restores) await runs.askToCancel(id, by)
    if (!(await runs.hasBegun(id)) && (await this.#removeFromQueue(id))) {
      await this.#endWithoutRun(record, by)
      return 'left-queue'
    }
    // Its worker ends it, and knows which tasks to stop and what is left on the cluster.
    await this.wakeNext(id)
    return 'stopping'
  }

  /** False while a worker process has the job. */
  async #removeFromQueue(id: string): Promise<boolean> {
    const job = await this.queue.getJob(id)
    if (!job) return false
    return job.remove().then(
      () => true,
      () => false,
    )
  }

  async #endWithoutRun(record: JobRecord, by: Identity): Promise<void> {
    const words = this.#o.words[record.language]
    await this.releaseLocks(record)
    await this.#o.runs.setView(record.id, { state: 'cancelled', endedAt: this.#o.now() })
    await this.#o.ended?.add(record.id, 'cancelled')
    await this.#show(record, CardStage.final, {
      title: fill(words.say.droppedTitle, { title: record.title }),
      state: 'warning',
      text: `${fill(words.say.stopped, { who: this.#o.nameOf(by) })} ${words.say.takenFromQueue}`,
      fields: record.shows,
    })
  }

  /** Starts a delayed job now, for example because the lock that it waits for is free. */
  async wakeNext(id: string | undefined): Promise<void> {
    if (id === undefined) return
    const job = await this.queue.getJob(id)
    if (job && (await job.isDelayed())) await job.promote().catch(() => {})
  }

  async retry(id: string, by: Identity, once?: string): Promise<{ id: string } | undefined> {
    const { runs } = this.#o
    const asked = await runs.record(id)
    const latest = asked && (await runs.ofCard(asked.card))
    const record = latest === undefined ? asked : await runs.record(latest)
    if (!record) return undefined
    const view = await runs.view(record.id)
    if (view.state !== 'failed' && view.state !== 'cancelled') return undefined
    // A confirmation or an approval is valid for one run, as the cluster may have changed since.
    const command = this.#o.catalogue.get(record.path)?.command
    const wasDecided = record.isConfirmed || record.approvedBy.length > 0
    if (!command || approvalClasses(command).length > 0 || wasDecided || record.isCumulative)
      throw new Refused('decide-again', { line: record.line })
    const words = this.#o.words[record.language]
    const { decision, retriedBy } = words.say
    const run = (record.run ?? 0) + 1
    const next: JobRecord = {
      ...record,
      shows: [
        ...record.shows.filter(({ name }) => name !== decision),
        { name: decision, value: fill(retriedBy, { who: this.#o.nameOf(by) }) },
      ],
      // Two clicks at the same time make the same id, and so one job.
      id: `${firstJobOf(record.id)}-r${run}`,
      run,
      requester: by,
      requesterName: this.#o.nameOf(by),
      createdAt: this.#o.now(),
    }
    const { cluster, path, target, card } = record
    if (once !== undefined && !(await runs.claim(cluster, `retry:${once}`, next.id))) return { id: record.id }
    await this.#o.audit({
      kind: 'retried',
      who: by,
      target,
      cluster,
      card,
      path,
      line: record.line,
      job: next.id,
    })
    await this.#show(next, CardStage.queued, {
      title: record.title,
      state: 'queued',
      fields: next.shows,
      actions: [{ id: 'cancel', label: words.actions.cancel }],
    })
    await this.enqueue(next)
    return { id: next.id }
  }

  async #show(record: JobRecord, order: number, message: Message): Promise<void> {
    await this.#o.outbox.put(jobCard(record, order, message))
  }

  async close(): Promise<void> {
    await this.queue.close()
  }
}
