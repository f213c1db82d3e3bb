/**
 * Implements `OwnWork`, the interface for querying Quorum's own jobs. It is a read-only view of the stored jobs and
 * their expectations (the changes that each job has announced it will cause).
 *
 * Every command that changes something runs such a query, so we cache the immutable part of each job (`OwnOrder`) in
 * memory. A query then costs one Redis request for the job IDs, plus one for each matching job.
 */
import type { StoredSteps } from '../../core/steps.ts'
import type { NodeOutage, OwnJob, OwnOrder, OwnWork, TaskJob, WorkFilter } from '../../core/work/own-work.ts'
import { listJobSubjects } from '../../core/work/subjects.ts'
import type { Catalogue } from '../../syntax/catalogue.ts'
import { CurrentJobs } from './current-jobs.ts'
import type { Expectations } from './expectations.ts'
import type { JobRecord, JobStore, TaskStop } from './job-store.ts'
import { listJobLocks } from './locks.ts'

/** How many of the most recent jobs `listEnded` searches. */
const recentJobCount = 400
const maxCachedOrders = 5000

export class StoredWork implements OwnWork {
  readonly #jobStore: JobStore
  readonly #catalogue: Catalogue
  readonly #expectations: Expectations
  /** The immutable part of each job that we have read, by job ID. The oldest entry is evicted first. */
  readonly #orders = new Map<string, OwnOrder>()
  /** Caches the orders per result of `queuedIds`, which returns the same array until the queue changes. */
  readonly #ordersByQueue = new WeakMap<readonly string[], OwnOrder[]>()
  readonly #current: CurrentJobs

  constructor(jobStore: JobStore, catalogue: Catalogue, expectations: Expectations) {
    this.#jobStore = jobStore
    this.#catalogue = catalogue
    this.#expectations = expectations
    this.#current = new CurrentJobs(jobStore, (id) => this.find(id))
  }

  async find(id: string): Promise<OwnJob | undefined> {
    const { record, status, cancelledBy, guestProgress } = await this.#jobStore.summary(id)
    if (!record) return undefined

    const order = this.#describe(record)
    this.#orders.set(id, order)
    if (this.#orders.size > maxCachedOrders) this.#orders.delete(this.#orders.keys().next().value!)

    const { payload, title, node, placement } = record
    return { payload, title, node, placement, cancelledBy, guestProgress, ...order, ...status }
  }

  async listOrders(cluster: string): Promise<OwnOrder[]> {
    const ids = await this.#jobStore.queue.queuedIds()
    const orders = this.#ordersByQueue.get(ids) ?? (await this.#readOrders(ids))
    this.#ordersByQueue.set(ids, orders)
    return orders.filter((order) => order.cluster === cluster)
  }

  async #readOrders(ids: readonly string[]): Promise<OwnOrder[]> {
    await Promise.all(ids.filter((id) => !this.#orders.has(id)).map((id) => this.find(id)))
    return ids
      .map((id) => this.#orders.get(id))
      .filter((order) => order !== undefined)
      .sort((a, b) => b.createdAt - a.createdAt)
  }

  async listUnfinished(cluster: string, filter?: WorkFilter): Promise<OwnJob[]> {
    const jobs = await this.#read(await this.#jobStore.queue.queuedIds(), cluster, filter)
    return jobs.filter(({ endedAt }) => endedAt === undefined)
  }

  async listRunning(cluster: string, filter?: WorkFilter): Promise<OwnJob[]> {
    const jobs = await this.#read(await this.#jobStore.queue.takenIds(), cluster, filter)
    return jobs.filter(({ state }) => state === 'running')
  }

  async listCurrent(cluster: string): Promise<OwnJob[]> {
    return (await this.#current.list()).filter((job) => job.cluster === cluster)
  }

  async listEnded(cluster: string, filter?: WorkFilter): Promise<OwnJob[]> {
    const jobs = await this.#read(await this.#jobStore.ids(recentJobCount), cluster, filter)
    return jobs.filter(({ endedAt }) => endedAt !== undefined)
  }

  async findByTask(cluster: string, upid: string): Promise<TaskJob | undefined> {
    const id = await this.#jobStore.ownerOf(cluster, upid)
    const job = id === undefined ? undefined : await this.find(id)
    if (job?.cancelledBy === undefined) return job

    // The job was cancelled. If it stopped this task as a result, attribute the stop to the user who cancelled.
    const stop = await this.#jobStore.read<TaskStop>(job.id, `stop:${upid}`)
    return stop === 'sent' ? { ...job, taskStoppedBy: job.cancelledBy } : job
  }

  readSteps(id: string): Promise<StoredSteps> {
    return this.#jobStore.results(id)
  }

  async listOutages(cluster: string): Promise<NodeOutage[]> {
    const newestFirst = (await this.#expectations.list(cluster)).sort((a, b) => b.from - a.from)
    const outages = newestFirst.map(async ({ job: id, changes, until, overBy }): Promise<NodeOutage[]> => {
      // Only a change that has `interrupts` takes nodes down, so skip expectations without one.
      const { nodes = [], interrupts: guests, remains } = changes.find(({ interrupts }) => interrupts) ?? {}
      const job = guests && (await this.find(id))
      if (!guests || !job) return []

      // `remains` means that the node is meant to stay off after the job, as with a shutdown.
      const isExpected = Date.now() < (remains ? overBy : until)
      return nodes.map((node) => ({ job, node, guests, untilMs: until, isExpected }))
    })
    return (await Promise.all(outages)).flat()
  }

  /** Returns the jobs that belong to the cluster and pass the filter, newest first. */
  async #read(ids: readonly string[], cluster: string, filter: WorkFilter = () => true): Promise<OwnJob[]> {
    const matches = (order: OwnOrder): boolean => order.cluster === cluster && filter(order)
    const mayMatch = (id: string): boolean => !this.#orders.has(id) || matches(this.#orders.get(id)!)

    const jobs = await Promise.all(ids.filter(mayMatch).map((id) => this.find(id)))
    return jobs
      .filter((job) => job !== undefined)
      .filter(matches)
      .sort((a, b) => b.createdAt - a.createdAt)
  }

  /**
   * Returns the part of a job that is cached, including its subjects (the guests, nodes and so on that it changes or
   * uses).
   */
  #describe(record: JobRecord): OwnOrder {
    const { id, card, cluster, path, values, worker, requester, requesterName = requester, createdAt } = record
    const subjects = listJobSubjects(record, this.#catalogue.get(path)?.command, listJobLocks(record, this.#catalogue))
    return { id, card, cluster, path, values, worker, requester, requesterName, createdAt, subjects }
  }
}
