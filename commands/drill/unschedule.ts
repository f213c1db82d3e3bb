/** The `drill unschedule` command, which ends a drill schedule. A drill that is already running continues. */
import { z } from 'zod'
import { defineCommand, planAction } from '../../src/core/command.ts'
import { UserError } from '../../src/core/errors.ts'
import { arg } from '../../src/core/values/args.ts'
import { findSchedule } from '../../src/features/drills/find.ts'
import { nameFaultTarget } from '../../src/features/drills/order.ts'

export default defineCommand({
  aliases: { es: ['desprogramar'] },
  role: 'operator',
  risk: 'changes',
  args: z.object({ schedule: arg.text() }),
  positionals: ['schedule'],
  text: {
    en: {
      summary: 'End a drill schedule',
      act: 'End a drill schedule',
      args: { schedule: 'Id of the schedule' },
      strings: {
        title: 'End drill schedule {id} ({node}, {when})',
        done: 'Drill schedule on {node} ended ({when})',
        runs: 'A drill that is already running continues. To end it: drill abort',
      },
    },
    es: {
      summary: 'Terminar un programa de simulacros',
      act: 'Desprogramar simulacros',
      args: { schedule: 'Id del programa' },
      strings: {
        title: 'Terminar el programa de simulacros {id} ({node}, {when})',
        done: 'Programa de simulacros en {node} terminado ({when})',
        runs: 'Un simulacro que ya está en ejecución continúa. Para terminarlo: drill abort',
      },
    },
  },
  examples: [{ input: 'drill unschedule zz0000', refuses: 'no-schedule' }],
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
