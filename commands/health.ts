/**
 * The `health` command, which lists what needs attention in the cluster, worst first, with a fix for each finding. With
 * an argument, as in `health backups`, it only shows that check.
 *
 * The checks themselves are in src/features/health/checks/.
 */
import { z } from 'zod'
import { guestAgentPermission } from '../src/cluster/guests/network.ts'
import { toStepButtons } from '../src/cluster/ha/prediction/dead-node-step.ts'
import { readSpareNodes } from '../src/cluster/hosts/spare-nodes.ts'
import { answer, type CommonPlanContext, defineCommand } from '../src/core/command.ts'
import { listAbsentNodes } from '../src/core/evidence/node-liveness.ts'
import { type Message, maxButtons } from '../src/core/message.ts'
import { bestEffort } from '../src/core/observed.ts'
import { readPermissions } from '../src/core/permissions.ts'
import { arg } from '../src/core/values/args.ts'
import { checkCard, healthCard, type Summary, summarize } from '../src/features/health/cards.ts'
import { restoreTests } from '../src/features/health/checks/restore-tests.ts'
import { checkIds, checks } from '../src/features/health/checks.ts'
import { readDeadNodeAdvice } from '../src/features/health/dead-nodes.ts'
import { readRunningWork } from '../src/features/health/disturbances.ts'
import { leaveFindingsToJobs } from '../src/features/health/left-to-jobs.ts'
import { checkNow } from '../src/features/health/run-checks.ts'
import { readOwnActs } from '../src/features/incidents/own-acts.ts'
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
    if (!check)
      return answer(await withProofCoverage(await withDeadNodes(card, summary, context), 'whole-report', context))
    return answer(check === restoreTests ? await withProofCoverage(card, 'own-card', context) : card)
  },
})

/** Puts the next step for the offline nodes first, because it is more urgent than any finding. */
async function withDeadNodes(card: Message, { unknowns }: Summary, context: CommonPlanContext): Promise<Message> {
  if (!unknowns.some(({ reason }) => reason === 'offline')) return card

  const { proxmox, signal } = context
  const [{ nodes }, spares] = await Promise.all([proxmox.resources({ signal }), readSpareNodes(context)])
  const names = listAbsentNodes(nodes).filter((name) => !spares.includes(name))
  const [cutOffNodes, jobs] = await Promise.all([
    proxmox.cutOffNodes(names, { signal, wait: 'glance' }),
    readOwnActs(context, { offlineNodes: names, sids: [], incidents: [] }),
  ])
  const { fields, steps } = await readDeadNodeAdvice(context, { names, cutOffNodes, jobsByNode: jobs.byNode })
  if (fields.length === 0) return card

  const otherButtons = (card.actions ?? []).map(({ style: _style, ...button }) => button)
  const actions = [...toStepButtons(steps), ...otherButtons].slice(0, maxButtons)
  return { ...card, fields: [...fields, ...(card.fields ?? [])], actions }
}
