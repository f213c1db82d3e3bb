/**
 * Handles the button Retry on the card of a `node update` that has failed.
 *
 * An update stops at the first surprise, such as a node that does not come back healthy. Its approval was given before
 * that, so the button does not simply run the job again. The original command is planned, confirmed and approved again
 * on the same card, with the person who clicked as its requester.
 */
import { UserError } from '../../core/errors.ts'
import type { Runs } from '../../engine/jobs/runs.ts'
import type { CardClicks } from '../../orders/events.ts'
import { followPlan } from '../../orders/flow/execute.ts'
import { planOrder } from '../../orders/planning.ts'

export const resumeUpdateClicks =
  (runs: Pick<Runs, 'record'>): CardClicks =>
  async (clicked, _locale, services) => {
    if (clicked.action !== 'retry') return undefined
    const job = await services.jobs.ofCard(clicked.card)
    if (job?.worker !== 'node-update') return undefined
    const record = await runs.record(job.id)
    if (!record) return undefined

    const { card, path, values, line, cluster, target, thread, language, tz, run = 0 } = record
    const original = { card, path, values, line, cluster, target, language, tz }
    const inPlace = thread ? { ...original, thread } : original
    const order = { ...inPlace, run: run + 1, requester: clicked.identity, askedAt: clicked.at ?? services.now() }

    return {
      line,
      isRepeatable: true,
      async take() {
        if (job.state !== 'failed') throw new UserError('decide-again', { line })
        const plan = await planOrder(order, services)
        await followPlan({ order, plan }, services)
      },
    }
  }
