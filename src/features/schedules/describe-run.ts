/** Formats the time and outcome of a scheduled run (an HA drill or a restore test) for chat messages. */
import { interpolate } from '../../core/language.ts'
import { timestampMarkup } from '../../core/time.ts'
import type { RenderContext } from '../incidents/cards/incident-lines.ts'
import type { RunOutcome, Schedule, SkipReason } from './schedule.ts'

/** Formats a run's time in the schedule's time zone. */
export const formatRunTime = (
  { tz }: Pick<Schedule, 'tz'>,
  at: number,
  { language }: Pick<RenderContext, 'language'>,
): string => timestampMarkup(at, { language, tz })

export function describeOutcome(outcome: RunOutcome, context: RenderContext): string {
  const { outcomes } = context.strings.schedules
  if (outcome.type === 'started') return interpolate(outcomes.started, { job: outcome.job.id })
  if (outcome.type === 'cancelled') return interpolate(outcomes.cancelled, { who: context.nameOf(outcome.by) })
  return interpolate(outcomes.skipped, { why: describeReasons(outcome.reasons, context) })
}

export const describeReasons = (reasons: readonly SkipReason[], { strings }: Pick<RenderContext, 'strings'>): string =>
  reasons.map(({ code, about }) => interpolate(strings.schedules.why[code], { about })).join('; ')
