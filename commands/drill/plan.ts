/**
 * The `drill plan` command, which is the dry run of `drill run`. A drill makes a node fail on purpose to measure how HA
 * recovers its guests. This command shows what the drill would test, its predicted effect on each guest, and the
 * results of the safety checks.
 *
 * Some checks only fail because something else would go down with the node. The user can accept that by name, as in
 * `accept:web1`. If no other check fails, we suggest a `drill run` command with those names filled in.
 */
import { z } from 'zod'
import type { Prediction } from '../../src/cluster/ha/prediction/impact.ts'
import { describeReplication } from '../../src/cluster/nodes/guard/replicas.ts'
import { answer, defineCommand } from '../../src/core/command.ts'
import { commandButton, type Message } from '../../src/core/message.ts'
import { readPermissions } from '../../src/core/permissions.ts'
import type { Strings } from '../../src/core/ports.ts'
import { formatDuration } from '../../src/core/time.ts'
import { drillArguments, planTypedDrill, requiredArguments } from '../../src/features/drills/arguments.ts'
import type { DrillCheck } from '../../src/features/drills/check.ts'
import { acceptAll, type DrillOrder, formatOptions, nameFaultTarget } from '../../src/features/drills/order.ts'
import { describeChecks, describeInDrill, holdField, lacksSecondNode } from '../../src/features/drills/plan-card.ts'
import { examples, phrases, text } from './plan.text.ts'

const marks = { fail: '❌', warn: '⚠️', pass: '✅' }
const worstFirst = ['fail', 'warn', 'pass'] as const

export default defineCommand({
  role: 'viewer',
  risk: 'reads',
  permissions: [readPermissions.cluster, readPermissions.guests, readPermissions.nodes, readPermissions.storages],
  args: z.object(drillArguments),
  positionals: ['node'],
  mainArguments: ['kind', 'accept'],
  dependentArguments: requiredArguments,
  text,
  phrases,
  examples,
  async plan(context) {
    const { args, translate, strings } = context
    const { drill, impact: texts } = strings.ha
    const { order, plan } = await planTypedDrill(args, context)
    const { node, kind } = order
    const { checks, impact, withinSeconds } = plan

    const failedChecks = checks.filter(({ result }) => result === 'fail')
    const isReady = failedChecks.length === 0
    const verdict = isReady ? translate('ready') : translate('blocked', { count: failedChecks.length })
    const title = translate('title', { node: nameFaultTarget(order), kind: texts.kinds[kind], verdict })
    const state = chooseCardState(checks)
    const checkLines = listChecks(checks, order, strings)

    // No drill can run without a second node, so there is nothing to predict.
    if (lacksSecondNode(checks)) return answer({ title, state, text: checkLines.join('\n') })

    // Build the values for the suggested `drill run` command. `id` is the text after `kind:`, such as
    // `shutdown accept:web1`.
    const runLine = { node, id: formatOptions(acceptAll(order, failedChecks)) }
    // True if `accept:` would resolve every failed check, including when none failed.
    const canRunIfAccepted = failedChecks.every(({ accept }) => accept !== undefined)
    let nextStep = translate('failed', { count: failedChecks.length })
    if (isReady) nextStep = translate('passed', runLine)
    else if (canRunIfAccepted) nextStep = translate('unnamed', runLine)

    const restartsGuests = impact.predictions.some(({ outcome }) => outcome === 'moves' || outcome === 'relocates')
    const downtime = restartsGuests ? translate('atMost', { time: formatDuration(withinSeconds) }) : translate('none')

    const card: Message = {
      title,
      state,
      text: [drill.proves[kind], nextStep, '', ...checkLines].join('\n'),
      // For a storage drill, show how long the storage will be cut off instead of the guests' downtime.
      fields: [kind === 'storage' ? holdField(plan, strings) : { name: translate('downtime'), value: downtime }],
    }
    card.fields?.push(...describeReplication(plan.replicated ?? [], context.caller.language))
    if (canRunIfAccepted) card.actions = [commandButton(`drill run ${node} kind:${runLine.id}`, translate('run'))]
    if (impact.predictions.length > 0) {
      const rows = impact.predictions.map((prediction) => guestRow(prediction, strings))
      card.table = { columns: [drill.labels.guest, drill.labels.predicted], rows }
    }
    return answer(card)
  },
})

function chooseCardState(checks: readonly DrillCheck[]): Message['state'] {
  if (checks.some(({ result }) => result === 'fail')) return 'failed'
  if (checks.some(({ result }) => result === 'warn')) return 'warning'
  return 'ok'
}

/** Formats each check's result as a line with an icon, starting with the failures. */
function listChecks(checks: readonly DrillCheck[], order: DrillOrder, strings: Strings): string[] {
  return worstFirst.flatMap((result) => {
    const sentences = describeChecks(checks, result, order, strings)
    return sentences.map((sentence) => `${marks[result]} ${sentence}`)
  })
}

/** Builds the table row that says what will happen to a guest and, unless it is stopped anyway, why. */
function guestRow(prediction: Prediction, strings: Strings): string[] {
  const { outcome, reason } = describeInDrill(prediction, strings)
  const isStopped = prediction.outcome === 'off'
  return [`${prediction.name} (${prediction.sid})`, isStopped ? outcome : `${outcome}. ${reason}`]
}
