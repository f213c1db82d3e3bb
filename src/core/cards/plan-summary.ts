/**
 * The short form of a plan, which people read before they agree to it. Programs and `--explain` get the plan's fields.
 *
 * A summary names the fields and warnings that it stands for. Every other one stays in sight, so nothing that is added
 * to a plan later, such as the name of its cluster, can be lost.
 */
import type { Abridged, Field } from '../message.ts'

export interface PlanSummary {
  /** What will happen, the most important first. */
  sentences: readonly string[]
  replacedFields: readonly Field[]
  replacedWarnings?: readonly string[]
  /** In place of "Confirm". */
  confirmLabel?: string
}

export type Summarized<Plan> = Plan & { summary?: PlanSummary }

export const withSummary = <Plan>(plan: Plan, summary: PlanSummary): Summarized<Plan> => ({ ...plan, summary })

export type AbridgedPlan = Required<Pick<Abridged, 'text' | 'fields'>>

/** A chat may cut a longer text off, and with it the last warnings. */
const maxTextLength = 1500

/** Undefined if people are to see the whole plan. */
export function abridgePlan(plan: Summarized<{ fields: Field[]; warnings: string[] }>): AbridgedPlan | undefined {
  const { summary, fields, warnings } = plan
  if (!summary) return undefined

  const shownWarnings = warnings.filter((warning) => !summary.replacedWarnings?.includes(warning))
  const lines = [summary.sentences.join(' '), ...shownWarnings.map((warning) => `⚠️ ${withoutGuestIds(warning)}`)]
  const text = lines.join('\n').trim()
  if (text.length > maxTextLength) return undefined
  return { text, fields: fields.filter((field) => !summary.replacedFields.includes(field)) }
}

/** A summary calls guests by their names alone: `web1 (vm:100)` becomes `web1`. */
const withoutGuestIds = (text: string): string => text.replace(/ \((?:vm|ct):\d+\)/g, '')
