/** Types for the on-call configuration: who is on call when, and how alerts are escalated. */
import type { Severity } from '../../core/cluster-events.ts'

/**
 * A weekly rotation. In `handoff`, `weekday` 1 is Monday and `minute` counts from midnight in the on-call time zone.
 */
export interface WeeklyRotation {
  everyone: readonly string[]
  handoff: { weekday: number; minute: number }
}

export interface OncallPlan {
  /** The IANA name of the on-call time zone. */
  tz: string
  rotation?: WeeklyRotation | undefined
  /** Quiet hours, in minutes since midnight. Alerts for warnings wait until they end, but critical ones don't. */
  quiet?: { fromMinute: number; toMinute: number } | undefined
  /** The escalation steps for each severity: how to notify, and after what delay. */
  policy: Record<Severity, readonly { afterMs: number; notify: readonly NotifyMethod[] }[]>
}

/** `person` is the person on call, and `next` is the following person in the rotation. */
export type NotifyMethod = 'channel' | 'person' | 'pager' | 'next'
