/**
 * The `drill skip` command, which cancels the next run of a drill schedule and keeps the later ones. It does the same
 * as the button on that run's announcement.
 */
import { z } from 'zod'
import { defineCommand, planAction } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { arg } from '../../src/core/values/args.ts'
import { findSchedule } from '../../src/features/drills/find.ts'
import { nameFaultTarget } from '../../src/features/drills/order.ts'
import { formatRunTime } from '../../src/features/schedules/describe-run.ts'
import { nextOpenRun, nextRunAfter } from '../../src/features/schedules/schedule.ts'
import { examples, phrases, text } from './skip.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  args: z.object({ schedule: arg.text().optional() }),
  positionals: ['schedule'],
  text,
  phrases,
  examples,
  async plan({ args, cluster, translate, services, caller, userError }) {
    const schedule = await findSchedule(services, { cluster, given: args.schedule, path: 'drill skip' })
    // Find the next run that hasn't been decided yet. This may be a run that is already due and waiting to start.
    const runAtMs = nextOpenRun(schedule, Date.now())
    if (runAtMs === undefined) throw userError('nothing-next', { id: schedule.id })

    const node = nameFaultTarget(schedule.order)
    return planAction({
      title: translate('title', { node }),
      fields: [],
      explain: { shell: [], clicks: [] },
      async act() {
        const result = await services.drills.cancelRun(schedule, runAtMs, caller.identity)
        if (result === 'too-late') throw new UserError('drill-decided')

        const followingRunAtMs = nextRunAfter(schedule, runAtMs)
        const next =
          followingRunAtMs === undefined ? translate('never') : formatRunTime(schedule, followingRunAtMs, caller)
        return {
          state: 'ok',
          title: translate('done', { node, time: formatRunTime(schedule, runAtMs, caller) }),
          text: translate('after', { next }),
        }
      },
    })
  },
})
