/** The result of `team remove`, which its card reports. src/app/removal/remove-person.ts does the work. */

/** How many things of each kind a removal has ended. */
export interface EndedCounts {
  /** Forms, confirmations, requests for approval, waiting orders, and requests for somebody with a higher role. */
  requests: number
  /** Approvals of other users' requests that are still open. */
  approvals: number
  /** Queued and scheduled jobs that the person requested or approved. */
  jobs: number
  /** Recurring drills and restore tests that the person requested or approved, and briefs in their direct messages. */
  schedules: number
  handovers: number
  pages: number
  swaps: number
}

export interface RemovalResult {
  ended: EndedCounts
  /** The IDs of the person's jobs that had already begun. They go on, because stopping one halfway can do harm. */
  runningJobs: string[]
}
