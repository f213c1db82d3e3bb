/**
 * Caches the unfinished and recently finished jobs in memory, for `OwnWork.listCurrent`.
 *
 * If 300 `vm create` commands arrive at once, each needs to know about all the others. To keep that fast, we normally
 * read a job only when we first see it and when it leaves the queue, and callers that arrive during a refresh share the
 * next one.
 */

import { setImmediate } from 'node:timers/promises'
import { steadyNow } from '../../core/time.ts'
import type { OwnJob } from '../../core/work/own-work.ts'
import type { JobStore } from './job-store.ts'

/** How long a finished job is still listed. */
const keepEndedMs = 60_000
/** How many of the newest jobs each refresh looks at, to catch jobs that started and finished between two refreshes. */
const newestJobCount = 30
/**
 * How many jobs with a choice of nodes we periodically read again, oldest first, because they may have picked a
 * different node by now. For the remaining jobs, the plans predict which node will be picked.
 */
const rereadJobCount = 3
const rereadIntervalMs = 1000

export class CurrentJobs {
  readonly #jobStore: JobStore
  readonly #readJob: (id: string) => Promise<OwnJob | undefined>
  #jobs: OwnJob[] = []
  #rereadAtMs = 0
  #currentRefresh: Promise<unknown> = Promise.resolve()
  #nextRefresh: Promise<OwnJob[]> | undefined

  constructor(jobStore: JobStore, readJob: (id: string) => Promise<OwnJob | undefined>) {
    this.#jobStore = jobStore
    this.#readJob = readJob
  }

  /** Refreshes the cache and returns the unfinished and recently finished jobs, oldest first. */
  list(): Promise<OwnJob[]> {
    this.#nextRefresh ??= this.#currentRefresh.then(async () => {
      // Let the calling plan send its Proxmox requests first, so that this refresh runs while it waits for the
      // responses.
      await setImmediate()
      this.#nextRefresh = undefined
      const jobs = this.#read()
      this.#currentRefresh = Promise.allSettled([jobs])
      return jobs
    })
    return this.#nextRefresh
  }

  async #read(): Promise<OwnJob[]> {
    const [queuedIds, newestIds] = await Promise.all([
      this.#jobStore.queue.queuedIds(),
      this.#jobStore.ids(newestJobCount),
    ])
    const queued = new Set(queuedIds)
    const sinceMs = Date.now() - keepEndedMs
    const isCurrent = ({ id, createdAt, endedAt = createdAt }: OwnJob): boolean => queued.has(id) || endedAt > sinceMs

    // Discard the cached jobs that may have changed, then read those and any jobs that we haven't seen yet.
    const unfinished = this.#jobs.filter(({ endedAt }) => endedAt === undefined)
    const perhapsEnded = unfinished.filter(({ id }) => !queued.has(id))
    const outdated = new Set([...perhapsEnded, ...this.#pickUnsettled(unfinished)])
    const kept = this.#jobs.filter((job) => !outdated.has(job))

    const unreadIds = new Set([...queuedIds, ...newestIds, ...Array.from(outdated, ({ id }) => id)])
    for (const { id } of kept) unreadIds.delete(id)
    const fresh = await Promise.all(Array.from(unreadIds, (id) => this.#readJob(id)))

    // Keep the newest jobs cached even when they are no longer current, so that we don't read them again on every
    // refresh.
    this.#jobs = [...kept, ...fresh.filter((job) => job !== undefined)]
      .filter((job) => isCurrent(job) || newestIds.includes(job.id))
      .sort((a, b) => a.createdAt - b.createdAt || (a.id < b.id ? -1 : 1))
    return this.#jobs.filter(isCurrent)
  }

  /** Returns a few jobs whose choice of node may have changed. Does so at most once per `rereadIntervalMs`. */
  #pickUnsettled(jobs: readonly OwnJob[]): OwnJob[] {
    if (steadyNow() < this.#rereadAtMs) return []

    this.#rereadAtMs = steadyNow() + rereadIntervalMs
    return jobs.filter(({ placement }) => placement && placement.nodes.length > 1).slice(0, rereadJobCount)
  }
}
