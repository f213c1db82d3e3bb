/**
 * The `backup test schedule` command, which regularly runs the test that `backup verify` runs once, as in
 * `backup test schedule all every sunday 03:00`. A single approval covers all runs for a year.
 *
 * The schedule stores a filter instead of a list of guests, so guests that are created later get tested too. It is
 * saved by workers/backups/restore-test-schedule.ts, and restore-test-run.ts in the same folder performs each run.
 */
import { z } from 'zod'
import { parseList } from '../../../src/cluster/guests/config/grammar.ts'
import { filterText } from '../../../src/cluster/guests/selection.ts'
import { defineCommand, planJob } from '../../../src/core/command.ts'
import { UserError } from '../../../src/core/errors.ts'
import { pickClockNode } from '../../../src/core/evidence/node-liveness.ts'
import { findGuest, readResources } from '../../../src/core/guests/find.ts'
import { readPermissions } from '../../../src/core/permissions.ts'
import { formatDuration, isTimeZone } from '../../../src/core/time.ts'
import { arg } from '../../../src/core/values/args.ts'
import { parseSchedule } from '../../../src/core/values/cron.ts'
import { isCovered } from '../../../src/features/restore-tests/history.ts'
import { describeFilter } from '../../../src/features/restore-tests/texts.ts'
import { formatRunTime } from '../../../src/features/schedules/describe-run.ts'
import { previewRuns } from '../../../src/features/schedules/schedule.ts'
import restoreTestRun from '../../../workers/backups/restore-test-run.ts'
import restoreTestSchedule from '../../../workers/backups/restore-test-schedule.ts'

const minutesByWindow = { '30m': 30, '1h': 60, '2h': 120, '4h': 240, '8h': 480 }
/** The time to use if the user only gives days. We show the next runs before the user confirms. */
const defaultTime = '03:00'
/** The shell commands for testing one VM's backup by hand, which `--explain` shows. */
const shellLines = [
  'qmrestore BACKUP VMID --unique 1',
  'qm set VMID --delete net0',
  'qm start VMID',
  'qm agent VMID ping',
  'qm stop VMID',
  'qm destroy VMID',
]

export default defineCommand({
  aliases: { es: ['programar'] },
  role: 'operator',
  risk: 'endangers',
  permissions: [readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  // No example leads to the worker that performs the runs, so list it here to have its privileges checked.
  workers: [restoreTestRun],
  args: z.object({
    guests: arg.tags(),
    when: arg.text(),
    window: arg.choice(['30m', '1h', '2h', '4h', '8h']).prefault('2h'),
    pool: arg.pool().optional(),
    tag: arg.tag().optional(),
    timeout: arg.seconds({ min: 5, max: 1800 }).prefault('300'),
    tz: arg.text().optional(),
  }),
  positionals: ['guests', 'when'],
  text: {
    en: {
      summary: 'Test backups regularly: restore, boot and delete a copy of one guest at a time',
      act: 'Schedule restore tests',
      args: {
        guests: 'all, or names or VMIDs with commas',
        when: 'When: every sunday 03:00, every day 05:00, or cron',
        window: 'For how long a run begins new tests',
        pool: 'Only the guests in this pool',
        tag: 'Only the guests with this tag',
        timeout: 'Seconds to wait for each guest agent',
        tz: 'Time zone. Default: yours',
      },
      strings: {
        title: 'Schedule restore tests, {when}?',
        guests: '{filter} ({count} now)',
        next: 'Next runs',
        window: 'Window',
        lasts: 'Each test writes a full copy of a guest, next to the original. The approval is valid for one year.',
        clicks:
          'Not possible in the web interface. Put it in a calendar, and each time restore a backup with a new VMID.',
      },
      errors: {
        'no-time': {
          says: 'Unknown time: "{given}". Give days and a time, or cron: when:"0 3 * * 0".',
          hint: 'backup test schedule {guests} every sunday 03:00',
        },
        'too-often': {
          says: '"{given}" is more than once an hour.',
          hint: 'backup test schedule {guests} every day 03:00',
        },
        'no-zone': {
          says: 'Unknown time zone: "{given}"',
          hint: 'backup test schedule {guests} when:"{when}" tz:America/Guayaquil',
        },
      },
    },
    es: {
      summary: 'Probar respaldos con regularidad: restaurar, arrancar y eliminar una copia a la vez',
      act: 'Programar pruebas',
      args: {
        guests: 'todos, o nombres o VMID con comas',
        when: 'Cuándo: cada domingo 03:00, todos los días 05:00, o cron',
        window: 'Durante cuánto tiempo una ejecución empieza pruebas nuevas',
        pool: 'Solo los guests de este pool',
        tag: 'Solo los guests con esta etiqueta',
        timeout: 'Segundos que se espera a cada guest agent',
        tz: 'Zona horaria. Por defecto: la tuya',
      },
      strings: {
        title: '¿Programar pruebas de restauración, {when}?',
        guests: '{filter} (ahora {count})',
        next: 'Próximas ejecuciones',
        window: 'Ventana',
        lasts: 'Cada prueba escribe una copia completa de un guest, junto al original. La aprobación vale por un año.',
        clicks:
          'No es posible en la interfaz web. Anótalo en un calendario, y cada vez restaura un respaldo con otro VMID.',
      },
      errors: {
        'no-time': {
          says: 'Hora desconocida: "{given}". Indica días y una hora, o cron: when:"0 3 * * 0".',
          hint: 'backup test schedule {guests} cada domingo 03:00',
        },
        'too-often': {
          says: '"{given}" es más de una vez por hora.',
          hint: 'backup test schedule {guests} todos los días 03:00',
        },
        'no-zone': 'Zona horaria desconocida: "{given}"',
      },
    },
  },
  phrases: {
    en: [
      'schedule (restore|backup) tests',
      'regular restore tests',
      'test the backups regularly',
      ['(weekly restore tests|test the backups weekly|test the backups every week)', 'when:every_sunday_03:00'],
    ],
    es: ['programar pruebas de restauración', ['probar los respaldos cada semana', 'when:cada_domingo_03:00']],
    defaults: () => ({ guests: 'all' }),
  },
  examples: [
    { input: 'backup test schedule all every sunday 03:00', plans: 'restore-test-schedule' },
    { input: 'backup test schedule web1,app1 every day 05:00 window:1h', plans: 'restore-test-schedule' },
    { input: 'backup test schedule all every sunday', plans: 'restore-test-schedule' },
    { input: 'backup test schedule', asks: true },
    { input: 'backup test schedule all every now and then', refuses: 'no-time' },
    { input: 'backup test schedule all when:"*/5 * * * *"', refuses: 'too-often' },
  ],
  async plan({ args, proxmox, cluster, caller, translate, userError, signal }) {
    const { guests, pool, tag, tz = caller.tz } = args
    // Add the default time if the schedule is only valid with it, so that `every sunday` becomes `every sunday 03:00`.
    const atDefaultTime = `${args.when} ${defaultTime}`
    const when = parseSchedule(args.when) === undefined && parseSchedule(atDefaultTime) ? atDefaultTime : args.when
    if (!isTimeZone(tz)) throw userError('no-zone', { given: tz, guests, when })

    const runs = previewRuns(when, tz, Date.now())
    if (!runs) throw userError('no-time', { given: when, guests })
    if (runs.isTooOften) throw userError('too-often', { given: when, guests })

    const resources = await readResources(proxmox, signal)
    const coversAll = ['all', 'todos'].includes(guests.toLowerCase())
    const vmids = coversAll
      ? undefined
      : parseList(guests)
          .map((name) => findGuest(resources.guests, name, cluster).vmid)
          .join(',')
    const filter = { vmids, pool, tag }

    const count = resources.guests.filter((guest) => isCovered(guest, { filter })).length
    if (count === 0) throw new UserError('nothing-selected', { filter: filterText(filter) || guests })

    const withinMs = minutesByWindow[args.window] * 60_000
    // `noticeMs: 0` means that runs aren't announced in advance.
    const times = { when, pattern: runs.pattern, tz, noticeMs: 0, withinMs }
    return planJob(restoreTestSchedule.job({ ...times, filter, timeoutSeconds: args.timeout }), {
      title: translate('title', { when }),
      node: pickClockNode(resources),
      fields: [
        { name: 'Guests', value: translate('guests', { filter: describeFilter({ filter }, caller.language), count }) },
        { name: translate('next'), value: runs.next.map((at) => formatRunTime({ tz }, at, caller)).join('\n') },
        { name: translate('window'), value: formatDuration(withinMs / 1000) },
      ],
      warnings: [translate('lasts')],
      explain: { shell: shellLines, clicks: [translate('clicks')] },
    })
  },
})
