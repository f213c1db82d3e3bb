/**
 * The `backup test unschedule` command, which ends a schedule of restore tests (regular trial boots of backups). The
 * results are kept, and a run that has already begun continues.
 */
import { z } from 'zod'
import { defineCommand, planAction } from '../../../src/core/command.ts'
import { arg } from '../../../src/core/values/args.ts'
import { describeFilter } from '../../../src/features/restore-tests/texts.ts'

export default defineCommand({
  aliases: { es: ['desprogramar'] },
  role: 'operator',
  risk: 'changes',
  absentErrors: ['no-test-schedule'],
  args: z.object({ schedule: arg.text().optional() }),
  positionals: ['schedule'],
  text: {
    en: {
      summary: 'End a schedule of restore tests',
      act: 'End a test schedule',
      args: { schedule: 'Id of the schedule. Default: the only one' },
      strings: {
        title: 'End the restore tests of {guests} ({when})',
        done: 'Restore tests of {guests} ended ({when})',
        stays: 'The results stay. A run that has begun continues until you cancel it on its card.',
      },
      errors: {
        'no-test-schedule': { says: 'No restore tests are scheduled in {cluster}.', hint: 'backup test list' },
        'which-test-schedule': { says: 'Name one of these schedules: {ids}.', hint: 'backup test list' },
      },
    },
    es: {
      summary: 'Terminar un programa de pruebas de restauración',
      act: 'Desprogramar pruebas',
      args: { schedule: 'Id del programa. Por defecto: el único' },
      strings: {
        title: 'Terminar las pruebas de restauración de {guests} ({when})',
        done: 'Pruebas de restauración de {guests} terminadas ({when})',
        stays: 'Los resultados se conservan. Una ejecución que ya empezó continúa hasta que la canceles en su tarjeta.',
      },
      errors: {
        'no-test-schedule': 'En {cluster} no hay pruebas de restauración programadas.',
        'which-test-schedule': 'Indica uno de estos programas: {ids}.',
      },
    },
  },
  phrases: {
    en: ['(stop|end|unschedule) the restore tests'],
    es: ['terminar las pruebas de restauración'],
  },
  examples: [{ input: 'backup test unschedule', refuses: 'no-test-schedule' }],
  async plan({ args, cluster, translate, services: { restoreTests }, caller, userError }) {
    const schedules = await restoreTests.schedules(cluster)
    if (schedules.length === 0) throw userError('no-test-schedule', { cluster })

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
