/**
 * Builds the short version of a plan, which users read before they confirm or approve it. `--explain` shows the
 * plan's full fields.
 *
 * A summary lists the fields and warnings that it replaces. All others stay visible, so anything that is added to the
 * plan later, such as the cluster's name, can't get lost.
 */
import { listWarningTexts, type Warning } from '../command.ts'
import type { Field } from '../message.ts'

export interface PlanSummary {
  /** What will happen, with the most important sentence first. */
  sentences: readonly string[]
  replacedFields: readonly Field[]
  replacedWarnings?: readonly string[]
  /** Replaces the label "Confirm" on the button. */
  confirmLabel?: string
}

export type Summarized<Plan> = Plan & { summary?: PlanSummary }

export const withSummary = <Plan>(plan: Plan, summary: PlanSummary): Summarized<Plan> => ({ ...plan, summary })

/** What a card that asks about a plan shows of it. */
export interface PlanDescription {
  text: string
  fields: Field[]
}

/** The maximum length of a summary. A chat platform may truncate a longer text, which would hide the last warnings. */
const maxTextLength = 1500

/**
 * Returns the summary together with the warnings and fields that it doesn't replace. Returns `undefined` if the plan
 * has no summary or the text would be too long, in which case users see the full plan.
 */
export function describeSummary(
  plan: Summarized<{ fields: Field[]; warnings: Warning[] }>,
): PlanDescription | undefined {
  const { summary, fields } = plan
  if (!summary) return undefined

  const shownWarnings = listWarningTexts(plan).filter((warning) => !summary.replacedWarnings?.includes(warning))
  const lines = [summary.sentences.join(' '), ...shownWarnings.map((warning) => `⚠️ ${withoutGuestIds(warning)}`)]
  const text = lines.join('\n').trim()
  if (text.length > maxTextLength) return undefined
  return { text, fields: fields.filter((field) => !summary.replacedFields.includes(field)) }
}

/**
 * Removes the warnings from a plan with a summary that the user has confirmed, and the fields that the summary
 * replaces. On a phone they would push the job's progress off the screen.
 */
export function withoutSummarizedParts<Plan extends { fields: Field[]; warnings: Warning[] }>(
  plan: Summarized<Plan>,
): Plan {
  const { summary } = plan
  if (!summary) return plan

  return { ...plan, fields: plan.fields.filter((field) => !summary.replacedFields.includes(field)), warnings: [] }
}

/** Removes guest IDs, because a summary refers to guests by name only: `web1 (vm:100)` becomes `web1`. */
const withoutGuestIds = (text: string): string => text.replace(/ \((?:vm|ct):\d+\)/g, '')
