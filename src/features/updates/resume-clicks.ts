/**
 * Handles the Retry button on the chat message (card) of a failed `node update`.
 *
 * An update stops at the first unexpected problem, such as a node that doesn't come back healthy. It was approved
 * before that happened, so the button doesn't simply rerun the job. Instead, the original command is planned, confirmed
 * and approved again in the same message, with the user who clicked as the requester.
 */
import { UserError } from '../../core/errors.ts'
import type { Runs } from '../../engine/jobs/runs.ts'
import type { CardClicks } from '../../orders/events.ts'
import { followPlan } from '../../orders/flow/execute.ts'
import { planOrder } from '../../orders/planning.ts'

/** Creates the click router. It returns `undefined` for anything but a Retry click on a `node update` job. */
export const resumeUpdateClicks =
  (runs: Pick<Runs, 'record'>): CardClicks =>
  async (clicked, _locale, services) => {
    if (clicked.action !== 'retry') return undefined
    const job = await services.jobs.ofCard(clicked.card)
    if (job?.worker !== 'node-update') return undefined
    const record = await runs.record(job.id)
    if (!record) return undefined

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
        // Refuse a stale button, for example if someone has already retried the update.
        if (job.state !== 'failed') throw new UserError('decide-again', { line })
        const plan = await planOrder(order, services)
        await followPlan({ order, plan }, services)
      },
    }
  }
