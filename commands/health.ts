/**
 * The `health` command, which lists what needs attention in the cluster, worst first, with a fix for each finding. With
 * an argument, as in `health backups`, it only shows that check.
 *
 * The checks themselves are in src/features/health/checks/.
 */
import { z } from 'zod'
import { guestAgentPermission } from '../src/cluster/guests/network.ts'
import { answer, defineCommand } from '../src/core/command.ts'
import { bestEffort } from '../src/core/observed.ts'
import { readPermissions } from '../src/core/permissions.ts'
import { arg } from '../src/core/values/args.ts'
import { checkCard, healthCard, summarize } from '../src/features/health/cards.ts'
import { restoreTests } from '../src/features/health/checks/restore-tests.ts'
import { checkIds, checks } from '../src/features/health/checks.ts'
import { readRunningWork } from '../src/features/health/disturbances.ts'
import { leaveFindingsToJobs } from '../src/features/health/left-to-jobs.ts'
import { checkNow } from '../src/features/health/run-checks.ts'
import { withProofCoverage } from '../src/features/restore-tests/coverage.ts'
import { examples, phrases, text } from './health.text.ts'

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: [
    readPermissions.cluster,
    readPermissions.guests,
    readPermissions.nodes,
    readPermissions.storages,
    guestAgentPermission,
  ],
  args: z.object({ check: arg.choice(checkIds).optional() }),
  positionals: ['check'],
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, services, cluster, caller } = context
    const summary = await summarize(services.health, cluster, await checkNow(context))
    const check = checks.find(({ id }) => id === args.check)
    // If a running job explains a finding, advise waiting for that job instead of suggesting the usual fix.
    const jobs = await bestEffort(readRunningWork(services, cluster), 'the findings keep their advice', new Map())
    const shown = leaveFindingsToJobs(summary, jobs, caller.language)
    const card = check ? checkCard(shown, check, caller) : healthCard(shown, caller)

    // Add how many guests have a backup that is proven to boot. The full report only does so once tests have run.
    if (!check) return answer(await withProofCoverage(card, 'whole-report', context))
    return answer(check === restoreTests ? await withProofCoverage(card, 'own-card', context) : card)
  },
})
