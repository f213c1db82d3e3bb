/**
 * Formats the plan of a drill (a node failure caused on purpose) for the chat message that asks users to confirm it:
 * what the drill tests, what we predict for each guest, and which safety checks warn or fail.
 */

import { vmidOfSid } from '../../cluster/guests/ha-state.ts'
import { describePrediction } from '../../cluster/guests/prediction.ts'
import type { Prediction } from '../../cluster/ha/prediction/impact.ts'
import { nameGuest } from '../../cluster/ha/prediction/impact-card.ts'
import { describeReplication } from '../../cluster/nodes/guard/replicas.ts'
import { isPlainRecovery, summarizeRecoveries } from '../../cluster/nodes/stop-summary.ts'
import { joinInSentence } from '../../core/cards/name-list.ts'
import type { PlanSummary } from '../../core/cards/plan-summary.ts'
import { UserError } from '../../core/errors.ts'
import { getLanguage, interpolate, type Language } from '../../core/language.ts'
import type { Field } from '../../core/message.ts'
import type { ValuesOf } from '../../core/placeholders.ts'
import type { Strings } from '../../core/ports.ts'
import { formatDuration } from '../../core/time.ts'
import { plural } from '../incidents/cards/incident-lines.ts'
import { type DrillCheck, describeCheck } from './check.ts'
import { acceptAll, type DrillOrder, formatOptions } from './order.ts'
import type { DrillPlan } from './predict.ts'

/** Returns a field for the kind of drill, one for each running guest, and for a storage drill its duration. */
export function drillFields({ impact, replicated = [] }: DrillPlan, { kind }: DrillOrder, strings: Strings): Field[] {
  const { drill, impact: texts } = strings.ha
  const running = impact.predictions.filter(({ outcome }) => outcome !== 'off')

  const fields: Field[] = [{ name: drill.labels.kind, value: `${texts.kinds[kind]}. ${drill.proves[kind]}` }]
  for (const prediction of running) {
    const { outcome } = describeInDrill(prediction, strings)
    fields.push({ name: nameGuest(prediction), value: outcome })
  }
  fields.push(...describeReplication(replicated, getLanguage(strings)))
  if (kind === 'storage') fields.push(holdField({ impact }, strings))
  return fields
}

/** Returns whether the guest goes down with the node and the drill, rather than HA, will start it again. */
const isStartedByDrill = ({ code, isOwnWithoutHa }: Prediction): boolean => code === 'not-ha' && !isOwnWithoutHa

/**
 * Summarizes in a few sentences which guests will be down, and until when. The summary replaces their fields and the
 * one for the kind, which the title already shows. A guest with an unusual outcome keeps its field.
 */
export function summarizePlan(
  { impact, checks }: DrillPlan,
  fields: readonly Field[],
  strings: Strings,
  language: Language,
): PlanSummary {
  const { question, labels } = strings.ha.drill
  const running = impact.predictions.filter(({ outcome }) => outcome !== 'off')
  const withoutHa = running.filter(isStartedByDrill)

  const sentences = summarizeRecoveries(running, strings, language)
  if (withoutHa.length > 0) {
    const guests = joinInSentence(
      withoutHa.map(({ name }) => name),
      language,
    )
    sentences.push(interpolate(plural(question.withoutHa, withoutHa.length), { guests }))
    if (withoutHa.length === running.length) sentences.push(question.noFailover)
  }

  const replacedNames = [labels.kind, ...[...running.filter(isPlainRecovery), ...withoutHa].map(nameGuest)]
  const replacedFields = fields.filter(({ name }) => replacedNames.includes(name))
  // That the HA manager has to move first only adds a minute, which is no reason to decide differently.
  const managerChecks = checks.filter(({ code }) => code === 'master')
  const replacedWarnings = managerChecks.map((check) => describeCheck(check, impact.node, strings.ha.drill))
  return { sentences, replacedFields, replacedWarnings, confirmLabel: question.start }
}

/**
 * Describes what will happen to a guest and why. The text differs from that for a real failure, because a drill
 * restarts the guests that HA doesn't manage.
 */
export function describeInDrill(prediction: Prediction, strings: Strings): { outcome: string; reason: string } {
  const texts = strings.ha.drill
  const values = { ...prediction.values, node: prediction.from, guest: vmidOfSid(prediction.sid) }
  const [outcome, reason] = describePrediction(prediction, strings)
  // Advise `ha add`, unless something would keep HA from protecting the guest. The usual reason then explains that.
  if (isStartedByDrill(prediction)) {
    const advice = prediction.haObstacle ? reason : interpolate(texts.alone, values)
    return { outcome: interpolate(texts.again, values), reason: advice }
  }

  if (prediction.outcome === 'down') return { outcome: interpolate(texts.down, values), reason }
  return { outcome, reason }
}

/** Returns the field that shows how long the node will be cut off from its storage. */
export const holdField = ({ impact }: Pick<DrillPlan, 'impact'>, strings: Strings): Field => ({
  name: strings.ha.drill.labels.held,
  // For a storage drill, the upper end of the predicted downtime is the time for which the storage stays cut off.
  value: formatDuration(impact.down.to),
})

/** Describes the checks that have the given result. */
export const describeChecks = (
  checks: readonly DrillCheck[],
  result: DrillCheck['result'],
  { node }: DrillOrder,
  strings: Strings,
): string[] =>
  checks.filter((check) => check.result === result).map((check) => describeCheck(check, node, strings.ha.drill))

export const lacksSecondNode = (checks: readonly DrillCheck[]): boolean =>
  checks.some(({ code }) => code === 'second-node')

interface RefusalContext {
  strings: Strings
  /** Each command and the worker have their own text for this error. */
  userError(code: 'checks-failed', values: ValuesOf<'node' | 'options' | 'checks'>): UserError
}

/** Returns the error that refuses the drill, or `undefined` if no check failed. */
export function findCheckError(
  checks: readonly DrillCheck[],
  order: DrillOrder,
  { strings, userError }: RefusalContext,
): UserError | undefined {
  const failed = describeChecks(checks, 'fail', order, strings)
  if (failed.length === 0) return undefined
  if (lacksSecondNode(checks)) return new UserError('only-node')

  // `options` are the arguments with which the user can run `drill plan` for the same drill.
  const options = formatOptions(acceptAll(order, checks))
  return userError('checks-failed', { node: order.node, options, checks: failed.join('\n') })
}
