import type { Severity } from '../../core/cluster-events.ts'

/** A weekly rotation. `weekday`: 1 is Monday; `minute`: of the day, in the on-call time zone. */
export interface WeeklyRotation {
  everyone: readonly string[]
  handoff: { weekday: number; minute: number }
}

/** The on-call configuration. */
export interface OncallPlan {
  /** IANA name. */
  tz: string
  rotation?: WeeklyRotation | undefined
  quiet?: { fromMinute: number; toMinute: number } | undefined
  policy: Record<Severity, readonly { afterMs: number; notify: readonly NotifyMethod[] }[]>
}

export type NotifyMethod = 'channel' | 'person' | 'pager' | 'next'
