/**
 * The `drill run` command, which deliberately takes a node down, measures how its guests recover, and then restores
 * everything.
 *
 * The plan predicts where HA will restart each guest. The command is rejected if any of the drill's preflight checks
 * fails (`drill plan` lists them all), and a second user must approve it. The worker in workers/drills/drill.ts then
 * causes the fault and compares the result with the prediction.
 */

import { z } from 'zod'
import { withSummary } from '../../src/core/cards/plan-summary.ts'
import { defineCommand, planJob } from '../../src/core/command.ts'
import type { Inventory } from '../../src/core/conversation.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import { formatDuration } from '../../src/core/time.ts'
import { everything, wholeNode } from '../../src/core/work/subjects.ts'
import {
  drillArguments,
  maxGuestsToAccept,
  planTypedDrill,
  requiredArguments,
} from '../../src/features/drills/arguments.ts'
import { selectEssentialState } from '../../src/features/drills/essential-state.ts'
import { shellCommands } from '../../src/features/drills/order.ts'
import { describeChecks, drillFields, findCheckError, summarizePlan } from '../../src/features/drills/plan-card.ts'
import { listDrillTargets, selectApprovedFacts } from '../../src/features/drills/predict.ts'
import drillWorker from '../../workers/drills/drill.ts'
import { examples, phrases, text } from './run.text.ts'

export default defineCommand({
  role: 'operator',
  risk: 'endangers',
  // The job only starts once it has the number of approvals that quorum.yaml requires for drills (one by default).
  alsoNeeds: ['drill-approval'],
  // HA may restart guests on any node, so wait for earlier work anywhere in the cluster. The job itself only blocks
  // later work that would interfere with the drill (see `reserves` in the plan).
  subjects: { changes: wholeNode.changes, uses: [everything] },
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  workers: [drillWorker],
  args: z.object(drillArguments),
  positionals: ['node'],
  mainArguments: ['kind', 'accept'],
  // Make the form require `storage` for `kind:storage`, and hide that field for the other kinds.
  dependentArguments: requiredArguments,
  text,
  phrases,
  examples,
  toExactArguments: completeSentence,
  async plan(context) {
    const { args, translate, strings, caller } = context
    const { order: drill, plan: prediction, otherNode, storages } = await planTypedDrill(args, context)
    const { node, kind } = drill

    // `planTypedDrill` doesn't throw on failed checks, because `drill plan` has to list them. We reject the run here.
    const checkError = findCheckError(prediction.checks, drill, context)
    if (checkError) throw checkError

    const fields = drillFields(prediction, drill, strings)
    // HA doesn't react to a lost storage, so a storage drill has no recovery time limit to show.
    if (kind !== 'storage') fields.push({ name: translate('within'), value: formatDuration(prediction.withinSeconds) })

    // The drill undoes the starts by `onboot`, so show them as a fact. A new warning would make the plan ask again.
    const bootChecks = prediction.checks.filter(({ code }) => code === 'onboot')
    const otherChecks = prediction.checks.filter(({ code }) => code !== 'onboot')
    for (const value of describeChecks(bootChecks, 'warn', drill, strings)) fields.push({ name: 'onboot', value })

    // A `migrate` drill is an ordinary shutdown of a node whose shutdown policy is `migrate`.
    const fault = kind === 'migrate' ? 'shutdown' : kind
    const plan = planJob(drillWorker.job(drill), {
      title: translate(`title-${fault}`, { node, storage: drill.storage ?? '' }),
      running: translate('running', { node }),
      // The job takes its timestamps from this node's clock, so use a node that stays up.
      node: otherNode,
      // The nodes and guests that other work must leave alone until the drill has finished.
      reserves: listDrillTargets([prediction]),
      fields,
      warnings: describeChecks(otherChecks, 'warn', drill, strings),
      explain: {
        shell: shellCommands(drill, storages),
        clicks: [translate(`click-${fault}`, { node })],
      },
      // The drill is planned again just before it starts. If its `state` has changed, `essentialState` is compared in
      // its place. That leaves out the warnings that clear up by themselves, so losing one needs no new approval.
      state: selectApprovedFacts(prediction),
      essentialState: selectEssentialState(prediction),
    })
    return withSummary(plan, summarizePlan(prediction, fields, strings, caller.language))
  },
})

/**
 * Fills in the arguments that a free-text request such as "test the failover of web1" leaves out. The result is only a
 * suggestion that the user has to accept, and the user's own values always take precedence.
 */
function completeSentence(given: Readonly<Record<string, string>>, { inventory }: { inventory: Inventory }) {
  const values = { ...given }
  // `of` specifies a guest whose node should be drilled.
  const guest = inventory.guests.find(({ name }) => name === given.of)
  if (guest) values.node ??= guest.node

  // Guests without HA stay down during the drill, so the plan is rejected unless `accept` lists them. Fill them in for
  // the user, but only for a clean shutdown and only if the list is short enough to read.
  const running = inventory.guests.filter(({ node, status }) => node === values.node && status === 'running')
  const withoutHa = running.filter(({ haState }) => haState === undefined)
  const isShutdown = values.kind === undefined || values.kind === 'shutdown'
  const isShortList = withoutHa.length > 0 && withoutHa.length <= maxGuestsToAccept
  if (!isShutdown || !isShortList) return { values }

  const suggested: Record<string, string> = { accept: withoutHa.map(({ name }) => name).join() }
  // A drill in which HA has no guests to move is rejected unless it specifies `expect:nothing`.
  if (withoutHa.length === running.length) suggested.expect = 'nothing'
  return { values: { ...suggested, ...values } }
}
