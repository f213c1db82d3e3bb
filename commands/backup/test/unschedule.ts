/**
 * The `backup test unschedule` command, which ends a schedule of restore tests (regular trial boots of backups). The
 * results are kept, and a run that has already begun continues.
 */
import { z } from 'zod'
import { defineCommand, planAction } from '../../../src/core/command.ts'
import { arg } from '../../../src/core/values/args.ts'
import { describeFilter } from '../../../src/features/restore-tests/texts.ts'
import { examples, phrases, text } from './unschedule.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  args: z.object({ schedule: arg.text().optional() }),
  positionals: ['schedule'],
  text,
  phrases,
  examples,
  async plan({ args, cluster, translate, services: { restoreTests }, caller, userError }) {
    const schedules = await restoreTests.schedules(cluster)
    // In a pasted block of commands, a schedule that is already gone counts as removed.
    if (schedules.length === 0) throw userError('no-test-schedule', { cluster }).withAlreadyDone()

    // The argument can be a prefix of the ID, and can be omitted if there is only one schedule.
    const [schedule, ...others] = schedules.filter(({ id }) => id.startsWith(args.schedule?.trim().toLowerCase() ?? ''))
    if (!schedule || others.length > 0)
      throw userError('which-test-schedule', { ids: schedules.map(({ id }) => id).join(', ') })

    const values = { guests: describeFilter(schedule, caller.language), when: schedule.when }
    return planAction({
      title: translate('title', values),
      fields: [],
      explain: { shell: [], clicks: [] },
      async act() {
        const result = await restoreTests.endSchedule(schedule, caller.identity)
        if (result === 'not-found') throw userError('no-test-schedule', { cluster })
        return { state: 'ok', title: translate('done', values), text: translate('stays') }
      },
    })
  },
})
