/**
 * Keeps the unfinished and the just ended jobs in memory, for `OwnWork.listCurrent`.
 *
 * Each of 300 `vm create` at once asks about all the others. So a job is read when it is first seen and when it has left
 * the queue, and callers that arrive during a reading share the next one.
 */

import { setImmediate } from 'node:timers/promises'
import { steadyNow } from '../../core/time.ts'
import type { OwnJob } from '../../core/work/own-work.ts'
import type { Runs } from './runs.ts'

const keepEndedMs = 60_000
/** A job that has begun and ended between two readings is found among so many of the newest. */
const newestJobCount = 30
/** So many of the oldest jobs that may have chosen another node by now are read again. Plans predict the choice of the rest. */
const rereadJobCount = 3
const rereadIntervalMs = 1000

export class CurrentJobs {
  readonly #runs: Runs
  readonly #readJob: (id: string) => Promise<OwnJob | undefined>
  #jobs: OwnJob[] = []
  #rereadAtMs = 0
  #reading: Promise<unknown> = Promise.resolve()
  #nextReading: Promise<OwnJob[]> | undefined

  constructor(runs: Runs, readJob: (id: string) => Promise<OwnJob | undefined>) {
    this.#runs = runs
    this.#readJob = readJob
  }

  list(): Promise<OwnJob[]> {
    this.#nextReading ??= this.#reading.then(async () => {
      // A plan's requests to Proxmox leave first, so that this reading costs it no time.
      await setImmediate()
      this.#nextReading = undefined
      const jobs = this.#read()
      this.#reading = Promise.allSettled([jobs])
      return jobs
    })
    return this.#nextReading
  }

  async #read(): Promise<OwnJob[]> {
    const [queuedIds, newestIds] = await Promise.all([this.#runs.queue.queuedIds(), this.#runs.ids(newestJobCount)])
    const queued = new Set(queuedIds)
    const sinceMs = Date.now() - keepEndedMs
    const isCurrent = ({ id, createdAt, endedAt = createdAt }: OwnJob): boolean => queued.has(id) || endedAt > sinceMs

    const unfinished = this.#jobs.filter(({ endedAt }) => endedAt === undefined)
    const perhapsEnded = unfinished.filter(({ id }) => !queued.has(id))
    const outdated = new Set([...perhapsEnded, ...this.#pickUnsettled(unfinished)])
    const kept = this.#jobs.filter((job) => !outdated.has(job))

    const unreadIds = new Set([...queuedIds, ...newestIds, ...Array.from(outdated, ({ id }) => id)])
    for (const { id } of kept) unreadIds.delete(id)
    const fresh = await Promise.all(Array.from(unreadIds, (id) => this.#readJob(id)))

    this.#jobs = [...kept, ...fresh.filter((job) => job !== undefined)]
      .filter((job) => isCurrent(job) || newestIds.includes(job.id))
      .sort((a, b) => a.createdAt - b.createdAt || (a.id < b.id ? -1 : 1))
    return this.#jobs.filter(isCurrent)
  }

  #pickUnsettled(jobs: readonly OwnJob[]): OwnJob[] {
    if (steadyNow() < this.#rereadAtMs) return []

    this.#rereadAtMs = steadyNow() + rereadIntervalMs
    return jobs.filter(({ placement }) => placement && placement.nodes.length > 1).slice(0, rereadJobCount)
  }
}
