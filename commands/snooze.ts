/**
 * The `snooze` command, which hides findings of the `health` command for a while. A finding is a single problem, such
 * as a guest without a backup, which `snooze backups web1 for:30d` would hide. Findings that may be intentional can be
 * hidden for good with `forever:true`.
 *
 * Snoozes are stored per finding instead of per check, and only cover the findings of the latest report. So the example
 * doesn't hide the same problem on another guest, or any new findings. A snoozed finding also reappears if it becomes
 * critical.
 */
import { z } from 'zod'
import { defineCommand, planAction } from '../src/core/command.ts'
import { readPermissions } from '../src/core/permissions.ts'
import { timestampMarkup } from '../src/core/time.ts'
import { arg } from '../src/core/values/args.ts'
import { joinSubjects } from '../src/features/health/cards.ts'
import { type Finding, getSubjectOwner } from '../src/features/health/check.ts'
import { checkIds } from '../src/features/health/checks.ts'
import { foreverMs, listFindings } from '../src/features/health/report.ts'
import { checkNow } from '../src/features/health/run-checks.ts'
import { examples, phrases, text } from './snooze.text.ts'

/** Returns whether the finding concerns one of these guests, nodes or storages. `names` must be lowercase. */
const isAbout = (finding: Finding, names: readonly string[]): boolean =>
  [finding.subject, getSubjectOwner(finding), finding.values.name ?? ''].some((name) =>
    names.includes(String(name).toLowerCase()),
  )

export default defineCommand({
  role: 'operator',
  risk: 'changes',
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  args: z.object({
    check: arg.choice(checkIds),
    about: arg.text().optional(),
    for: arg.lifetime().prefault('7d'),
    end: arg.boolean().optional(),
    forever: arg.boolean().optional(),
  }),
  positionals: ['check', 'about'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, services, cluster, caller, translate, userError } = context
    const { health } = services
    const report = (await health.report(cluster)) ?? (await checkNow(context))

    const names = args.about?.toLowerCase().match(/[^\s,]+/g)
    const matchingFindings = listFindings(report).filter(
      ({ check, finding }) => check.id === args.check && (!names || isAbout(finding, names)),
    )
    if (matchingFindings.length === 0) throw userError('no-such-finding', { check: args.check })

    // Only findings that may be intentional can be hidden for good.
    const findings = args.forever ? matchingFindings.filter(({ kind }) => kind.mayBeIntended) : matchingFindings
    const [first] = findings
    if (!first) throw userError('not-for-good', { check: args.check })

    const ids = new Set(findings.map(({ id }) => id))
    const values = {
      check: first.check.title[caller.language],
      subjects: joinSubjects(
        findings.map(({ finding }) => finding.subject),
        caller.language,
      ),
    }
    const emptyPlan = { fields: [], explain: { shell: [], clicks: [] } }

    if (args.end) {
      const title = translate('ended', values)
      return planAction({
        ...emptyPlan,
        title,
        async act() {
          // The snoozes are stored as a map from a finding's ID to the time when its snooze ends.
          await health.changeSnoozes(cluster, (current) =>
            Object.fromEntries(Object.entries(current).filter(([id]) => !ids.has(id))),
          )
          return { state: 'ok', title }
        },
      })
    }

    const untilMs = args.forever ? foreverMs : health.now() + args.for * 1000
    const title = args.forever
      ? translate('hidden', values)
      : translate('title', { ...values, time: timestampMarkup(untilMs, caller) })
    return planAction({
      ...emptyPlan,
      title,
      async act() {
        await health.changeSnoozes(cluster, (current) => ({
          ...current,
          ...Object.fromEntries([...ids].map((id) => [id, untilMs])),
        }))
        return { state: 'ok', title, text: translate('undo', { id: args.check }) }
      },
    })
  },
})
