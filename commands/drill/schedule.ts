/**
 * The `drill schedule` command, which schedules a recurring drill (a deliberate node failure that tests HA), as in
 * `drill schedule pve1 every monday 10:00`. Without a node and time, it lists the existing schedules.
 *
 * A schedule is approved once. Each run is then announced in advance and can be cancelled with one click, but nobody
 * confirms it. We therefore store the effects that were approved, and a run that would do more is skipped.
 * workers/drills/drill-schedule.ts saves the schedule.
 */
import { z } from 'zod'
import { findLoneHost } from '../../src/cluster/guests/site-advice.ts'
import { answer, defineCommand, planJob } from '../../src/core/command.ts'
import type { UserErrorFactory } from '../../src/core/errors.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { formatDuration, isTimeZone } from '../../src/core/time.ts'
import { arg, onlyReadsWithout } from '../../src/core/values/args.ts'
import { drillArguments, planTypedDrill, requiredArguments } from '../../src/features/drills/arguments.ts'
import type { CheckCode } from '../../src/features/drills/check.ts'
import { nameFaultTarget, shellCommands } from '../../src/features/drills/order.ts'
import { describeChecks, drillFields, findCheckError } from '../../src/features/drills/plan-card.ts'
import { extractApprovedEffects } from '../../src/features/drills/schedules/schedule-approval.ts'
import { schedulesCard } from '../../src/features/drills/schedules/schedule-cards.ts'
import { formatRunTime } from '../../src/features/schedules/describe-run.ts'
import { previewRuns } from '../../src/features/schedules/schedule.ts'
import drillSchedule from '../../workers/drills/drill-schedule.ts'
import { examples, phrases, text } from './schedule.text.ts'

const minuteMs = 60_000
/** The choices for `notice:`, which is how long before a run it is announced. */
const minutesByNotice = { '1m': 1, '10m': 10, '1h': 60, '4h': 240, '1d': 1440 }
/** The choices for `window:`, which is how late a run may still start if something is blocking it. */
const minutesByWindow = { none: 0, '30m': 30, '1h': 60, '2h': 120, '4h': 240 }
/**
 * The safety checks that we ignore when scheduling. They may pass by the time of the first run, and they are repeated
 * before every run anyway.
 */
const transientChecks: readonly CheckCode[] = [
  // The cluster keeps quorum without the node, with a vote to spare.
  'quorum',
  'margin',
  // No Proxmox task (such as a backup), Quorum job or open incident is in the way.
  'busy',
  'jobs',
  'incidents',
  // The node's HA service (its local resource manager, or LRM) is working, no guest is stuck in HA, and HA is armed.
  'lrm',
  'lrm-unknown',
  'in-error',
  'armed',
]

export default defineCommand({
  role: 'operator',
  risk: 'endangers',
  alsoNeeds: ['drill-approval'],
  subjects: { changes: ['drill-schedules'], uses: ['guest:*', 'ha'] },
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  workers: [drillSchedule],
  args: z.object({
    ...drillArguments,
    node: arg.node().optional(),
    // Without `when`, the command only lists the schedules, so it doesn't wait for other work.
    when: onlyReadsWithout(arg.text().optional()),
    notice: arg.choice(['1m', '10m', '1h', '4h', '1d']).prefault('1h'),
    window: arg.choice(['none', '30m', '1h', '2h', '4h']).prefault('1h'),
    tz: arg.text().optional(),
  }),
  positionals: ['node', 'when'],
  mainArguments: ['node', 'when', 'kind', 'accept'],
  dependentArguments(values) {
    if (values.node === undefined) return { required: [], hidden: [] }
    const { required, hidden } = requiredArguments(values)
    return { required: ['when', ...required], hidden }
  },
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, translate, strings, services, caller, userError } = context
    const { when, notice, window, tz = caller.tz } = args

    // Without a node and time, list the schedules.
    if (args.node === undefined || when === undefined) {
      const nameOf = (identity: string) => services.access.nameOf(identity)
      const schedules = await services.drills.schedules(context.cluster)
      const card = schedulesCard(schedules, { ...caller, strings, nameOf })
      if (schedules.length === 0 && (await findLoneHost(context.proxmox, context.signal)))
        card.text = strings.ha.onlyNode
      return answer(card)
    }

    // `otherNode` is a node that the drill leaves running, whose clock timestamps the job.
    const { order, plan, otherNode, storages } = await planTypedDrill({ ...args, node: args.node }, context)
    const { node } = order
    const noticeMs = minutesByNotice[notice] * minuteMs
    const withinMs = minutesByWindow[window] * minuteMs
    const { pattern, next } = parseRunTimes({ node, when, tz, noticeMs }, userError)

    // Reject the schedule if a check fails that isn't expected to pass by itself later.
    const lastingChecks = plan.checks.filter(({ code }) => !transientChecks.includes(code))
    const checkError = findCheckError(lastingChecks, order, context)
    if (checkError) throw checkError

    const approved = extractApprovedEffects(plan)
    const texts = strings.ha.drill.schedule
    return planJob(drillSchedule.job({ order, when, pattern, tz, noticeMs, withinMs, approved }), {
      title: translate('title', { node: nameFaultTarget(order), when }),
      node: otherNode,
      fields: [
        { name: translate('next'), value: next.map((at) => formatRunTime({ tz }, at, caller)).join('\n') },
        ...drillFields(plan, order, strings),
        { name: texts.notice, value: formatDuration(noticeMs / 1000) },
        { name: texts.canWait, value: formatDuration(withinMs / 1000) },
      ],
      warnings: [...describeChecks(lastingChecks, 'warn', order, strings), translate('lasts')],
      explain: { shell: shellCommands(order, storages), clicks: [translate('clicks', { node })] },
      state: approved,
    })
  },
})

/**
 * Converts the time that the user typed to a cron pattern, and previews the next three runs that can still be announced
 * in time.
 * @throws UserError if the time zone or the time is invalid, or if the drill would run more than once an hour
 */
function parseRunTimes(
  { node, when, tz, noticeMs }: { node: string; when: string; tz: string; noticeMs: number },
  userError: UserErrorFactory<typeof text.en.errors>,
) {
  if (!isTimeZone(tz)) throw userError('no-zone', { given: tz, node, when })

  const runs = previewRuns(when, tz, Date.now() + noticeMs)
  if (!runs) throw userError('no-time', { given: when, node })
  if (runs.isTooOften) throw userError('too-often', { given: when, node })
  return runs
}
