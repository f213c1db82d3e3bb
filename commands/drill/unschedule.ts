/** The `drill unschedule` command, which ends a drill schedule. A drill that is already running continues. */
import { z } from 'zod'
import { defineCommand, planAction } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { arg } from '../../src/core/values/args.ts'
import { findSchedule } from '../../src/features/drills/find.ts'
import { nameFaultTarget } from '../../src/features/drills/order.ts'
import { examples, text } from './unschedule.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  args: z.object({ schedule: arg.text() }),
  positionals: ['schedule'],
  text,
  examples,
  async plan({ args, cluster, translate, services, caller }) {
    const schedule = await findSchedule(services, { cluster, given: args.schedule, path: 'drill unschedule' })
    const { id, when, order } = schedule
    const values = { id, when, node: nameFaultTarget(order) }
    return planAction({
      title: translate('title', values),
      fields: [],
      explain: { shell: [], clicks: [] },
      async act() {
        const result = await services.drills.endSchedule(schedule, caller.identity)
        if (result === 'not-found') throw new UserError('no-schedule', { cluster })
        return { state: 'ok', title: translate('done', values), text: translate('runs') }
      },
    })
  },
})
