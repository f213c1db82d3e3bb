/**
 * The `doctor` command, which checks the whole Quorum installation: its configuration, Redis, chat connections, Proxmox
 * endpoints and the privileges that each command needs.
 *
 * The checks themselves are run by `services.doctor`. This file formats the results as a table with the problems first,
 * followed by the steps that fix them.
 */
import { z } from 'zod'
import type { Verdict } from '../src/cluster/nodes/node-check.ts'
import { verdictTones } from '../src/core/cards/marks.ts'
import { joinFirstNames } from '../src/core/cards/name-list.ts'
import { answer, defineCommand } from '../src/core/command.ts'
import type { Language } from '../src/core/language.ts'
import type { State } from '../src/core/message.ts'
import { tableOf } from '../src/core/table.ts'
import { arg } from '../src/core/values/args.ts'
import { type DoctorCheck, findOverallVerdict, joinCauses, problemsFirst } from '../src/features/doctor/port.ts'
import { examples, phrases, text } from './doctor.text.ts'

/** How many fixes fit in a chat message. `quorum doctor --all` in a shell prints all of them. */
const maxNextSteps = 8
const maxNamedCommands = 6

export default defineCommand({
  role: 'admin',
  risk: 'reads',
  // It reports on the whole installation, so a role that is limited to some clusters, channels or pools can't use it.
  scope: 'installation',
  args: z.object({ show: arg.choice(['summary', 'all']).default('summary') }),
  text,
  phrases,
  examples,
  async plan({ args, cluster, caller, strings, services, translate, signal }) {
    const { labels, verdicts } = strings
    // `cluster` is empty if no cluster is selected, in which case all of them are checked.
    const clusters = cluster === '' ? {} : { clusters: [cluster] }
    const allChecks = problemsFirst(await services.doctor.examine({ language: caller.language, ...clusters, signal }))
    const groupLabels = { name: (count: number) => translate('commands', { count }), allowed: translate('allowed') }
    const checks = args.show === 'all' ? allChecks : mergeCommandsWithoutFix(allChecks, groupLabels, caller.language)

    const countVerdicts = (verdict: Verdict) => allChecks.filter((check) => check.verdict === verdict).length
    const worst = findOverallVerdict(allChecks)

    const nextSteps = groupByNextStep(checks).filter(({ next }) => next.length > 0)
    const fields = nextSteps
      .slice(0, maxNextSteps)
      .map(({ what, next }) => ({ name: translate('next', { what }), value: next.join('\n') }))
    const hiddenCount = nextSteps.length - maxNextSteps
    if (hiddenCount > 0) fields.push({ name: translate('more'), value: translate('moreText', { count: hiddenCount }) })

    return answer({
      title: translate(worst, {
        fail: countVerdicts('fail'),
        warn: countVerdicts('warn'),
        unknown: countVerdicts('unknown'),
      }),
      state: stateByVerdict[worst],
      table: tableOf(
        [translate('check'), labels.status, translate('found')],
        checks.map(({ cluster, what, verdict, found }) => [
          cluster === undefined ? what : `${cluster}: ${what}`,
          { text: verdicts[verdict], tone: verdictTones[verdict] },
          found,
        ]),
      ),
      fields,
    })
  },
})

const stateByVerdict: Record<Verdict, State> = { pass: 'ok', unknown: 'info', warn: 'warning', fail: 'failed' }

/** Merges the checks of commands that need no fix into one row per cluster and verdict, such as "42 commands". */
function mergeCommandsWithoutFix(
  checks: readonly DoctorCheck[],
  { name, allowed }: { name(count: number): string; allowed: string },
  language: Language,
): DoctorCheck[] {
  const groups = new Map<string, DoctorCheck[]>()
  for (const check of checks) {
    const isMergeable = check.area === 'command' && check.next.length === 0
    // Any other check gets a unique key, and so keeps its own row.
    const key = isMergeable ? `${check.cluster} ${check.verdict}` : String(groups.size)
    groups.set(key, [...(groups.get(key) ?? []), check])
  }

  return [...groups.values()].map((group) => {
    const first = group[0]!
    if (group.length === 1) return first

    const commands = group.map(({ what }) => what)
    const found =
      first.verdict === 'pass'
        ? allowed
        : `${joinCauses(group)}: ${joinFirstNames(commands, language, maxNamedCommands)}`
    return { ...first, what: name(group.length), found }
  })
}

/** Groups the checks that have the same fix (`next`), so that each fix is shown only once. */
function groupByNextStep(checks: readonly DoctorCheck[]): { what: string; next: readonly string[] }[] {
  const steps = new Map<string, { what: string[]; next: readonly string[] }>()
  for (const { what, next } of checks) {
    const key = next.join('\n')
    steps.set(key, { what: [...(steps.get(key)?.what ?? []), what], next })
  }
  return [...steps.values()].map(({ what, next }) => ({ what: [...new Set(what)].join(', '), next }))
}
