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
import { defineTexts } from '../../src/core/language.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { formatDuration, isTimeZone } from '../../src/core/time.ts'
import { arg } from '../../src/core/values/args.ts'
import {
  drillArguments,
  drillArgumentTexts,
  planTypedDrill,
  requiredArguments,
} from '../../src/features/drills/arguments.ts'
import type { CheckCode } from '../../src/features/drills/check.ts'
import { nameFaultTarget, shellCommands } from '../../src/features/drills/order.ts'
import { describeChecks, drillFields, findCheckError } from '../../src/features/drills/plan-card.ts'
import { extractApprovedEffects } from '../../src/features/drills/schedules/schedule-approval.ts'
import { schedulesCard } from '../../src/features/drills/schedules/schedule-cards.ts'
import { formatRunTime } from '../../src/features/schedules/describe-run.ts'
import { previewRuns } from '../../src/features/schedules/schedule.ts'
import drillSchedule from '../../workers/drills/drill-schedule.ts'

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

const text = defineTexts({
  en: {
    summary: 'Run a drill regularly; without a node, list the schedules',
    act: 'Schedule drills',
    args: {
      ...drillArgumentTexts.en,
      when: 'When: every month first tuesday 10:00, every monday 03:00, or cron',
      notice: 'How long before each drill it is announced',
      window: 'How much later it may start if something is in its way',
      tz: 'Time zone. Default: yours',
    },
    strings: {
      title: 'Schedule drills on {node}, {when}?',
      next: 'Next drills',
      clicks:
        'Not possible in the web interface. Put it in a calendar, and each time select node {node}, then Shutdown.',
      lasts: 'The approval is valid for one year. A drill that would do more than this is skipped.',
    },
    errors: {
      'no-time': {
        says: 'Unknown time: "{given}". Give days and a time, or cron: when:"0 10 * * 2#1".',
        hint: 'drill schedule {node} every month first tuesday 10:00',
      },
      'too-often': {
        says: '"{given}" is more than once an hour.',
        hint: 'drill schedule {node} every monday 10:00',
      },
      'no-zone': {
        says: 'Unknown time zone: "{given}"',
        hint: 'drill schedule {node} when:"{when}" tz:America/Guayaquil',
      },
      'checks-failed': {
        says: 'Drills on {node} cannot be scheduled yet:\n{checks}',
        hint: 'drill plan {node} kind:{options}',
      },
    },
  },
  es: {
    summary: 'Ejecutar un simulacro con regularidad; sin nodo, mostrar los programas',
    act: 'Programar simulacros',
    args: {
      ...drillArgumentTexts.es,
      when: 'Cuándo: cada mes primer martes 10:00, cada lunes 03:00, o cron',
      notice: 'Cuánto antes de cada simulacro se anuncia',
      window: 'Cuánto más tarde puede empezar si algo lo impide',
      tz: 'Zona horaria. Por defecto: la tuya',
    },
    strings: {
      title: '¿Programar simulacros en {node}, {when}?',
      next: 'Próximos simulacros',
      clicks:
        'No es posible en la interfaz web. Anótalo en un calendario, y cada vez selecciona el nodo {node}, luego Shutdown.',
      lasts: 'La aprobación vale por un año. Un simulacro que haría más que esto se omite.',
    },
    errors: {
      'no-time': {
        says: 'Hora desconocida: "{given}". Indica días y una hora, o cron: when:"0 10 * * 2#1".',
        hint: 'drill schedule {node} cada mes primer martes 10:00',
      },
      'too-often': {
        says: '"{given}" es más de una vez por hora.',
        hint: 'drill schedule {node} cada lunes 10:00',
      },
      'no-zone': 'Zona horaria desconocida: "{given}"',
      'checks-failed': 'En {node} todavía no se pueden programar simulacros:\n{checks}',
    },
  },
})

export default defineCommand({
  aliases: { es: ['programar'] },
  role: 'operator',
  risk: 'endangers',
  subjects: { changes: ['drill-schedules'], uses: ['guest:*', 'ha'] },
  // Without `when`, the command only lists the schedules, so it doesn't wait for other work.
  readsWithout: 'when',
  approval: 'drill',
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  args: z.object({
    ...drillArguments,
    node: arg.node().optional(),
    when: arg.text().optional(),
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
  phrases: {
    en: [
      'schedule a (drill|failover test) {node}',
      '(monthly|daily) drill {node}',
      'show drill schedule?',
      '(next drill|scheduled drills)?',
    ],
    es: ['programar un simulacro {node}'],
  },
  examples: [
    { input: 'drill schedule pve1 every month first tuesday 10:00 accept:web1', plans: 'drill-schedule' },
    {
      input: 'drill schedule pve1 when:"0 3 * * 6L" accept:web1 notice:1d tz:America/Guayaquil',
      plans: 'drill-schedule',
    },
    { input: 'drill schedule', answers: true },
    { input: 'drill schedule pve1', asks: true },
    { input: 'drill schedule pve1 every now and then', refuses: 'no-time' },
    { input: 'drill schedule pve1 when:"*/5 * * * *" accept:web1', refuses: 'too-often' },
    { input: 'drill schedule pve1 every monday 10:00', refuses: 'checks-failed' },
  ],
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
