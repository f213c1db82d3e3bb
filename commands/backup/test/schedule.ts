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
import { examples, phrases, text } from './schedule.text.ts'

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
  role: 'operator',
  risk: 'endangers',
  permissions: [readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  // The command only stores a schedule, but the tokens need the privileges of the worker that performs its runs.
  workers: [restoreTestRun, restoreTestSchedule],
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
  text,
  phrases,
  examples,
  toExactArguments: (values) => ({ values, defaults: () => ({ guests: 'all' }) }),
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
