import { UserError } from '../../core/errors.ts'
import type { Runs } from '../../engine/jobs/runs.ts'
import type { CardClicks } from '../../orders/events.ts'
import { followPlan } from '../../orders/execute.ts'
import { planOrder } from '../../orders/planning.ts'

/**
 * "Retry" continues a stopped update on its own card. It is planned, confirmed and approved again, because the approval was
 * given before the surprise.
 */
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
