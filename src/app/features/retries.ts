/**
 * Handles the Retry button on the chat message (card) of a failed job that had been confirmed or approved.
 *
 * That decision was made before the failure, so the button doesn't simply rerun the job. Instead, the original command
 * is planned, confirmed and approved again in the same message, with the user who clicked as the requester.
 */
import { UserError } from '../../core/errors.ts'
import type { JobStore } from '../../engine/jobs/job-store.ts'
import type { CardClicks } from '../../orders/events.ts'
import { followPlan } from '../../orders/flow/execute.ts'
import { planOrder } from '../../orders/planning.ts'
import type { Feature } from './types.ts'

/** Creates the click router. It returns `undefined` for anything but a Retry click on such a job. */
const askAgainClicks =
  (jobStore: Pick<JobStore, 'record'>): CardClicks =>
  async (clicked, _locale, services) => {
    if (clicked.action !== 'retry') return undefined
    const job = await services.jobs.ofCard(clicked.card)
    const record = job && (await jobStore.record(job.id))
    // A cumulative change, such as growing a disk, may have been applied, and nothing may ask before it is repeated.
    if (!job || !record || record.isCumulative) return undefined
    if (!record.isConfirmed && record.approvedBy.length === 0) return undefined

    const { card, path, values, line, cluster, target, thread, language, tz, run = 0 } = record
    // Rebuild the original request (the order) as a new run on the same card.
    const original = { card, path, values, line, cluster, target, language, tz }
    const inPlace = thread ? { ...original, thread } : original
    const order = { ...inPlace, run: run + 1, requester: clicked.identity, askedAt: clicked.at ?? services.now() }

    return {
      line,
      // `take` is safe to run again if this click is handled a second time.
      isRepeatable: true,
      async take() {
        // Refuse a stale button, for example if someone has already retried the job.
        if (job.state !== 'failed') throw new UserError('decide-again', { line })
        const plan = await planOrder(order, services)
        await followPlan({ order, plan }, services)
      },
    }
  }

export const retriesFeature = { clicks: ({ jobStore }) => askAgainClicks(jobStore) } satisfies Feature
