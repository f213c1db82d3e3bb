/**
 * A scenario of the proof suite (`npm run proof`): one kind of fault, injected at many points. Each scenario is a row
 * of the table in docs/reference/performance.md.
 */
export interface Scenario {
  /** The name for running it alone, with `npm run proof -- NAME`. */
  name: string
  /** A short description of the fault, for the table. */
  what: string
  /** Set if its cases spend nearly all their time waiting, so they can run in addition to the others. */
  isIdle?: boolean
  /**
   * Lists the independent cases, which can run in separate processes. With `short`, only the few that `npm test` has
   * time for.
   */
  cases(options: { short: boolean }): Promise<readonly string[]>
  run(name: string): Promise<Tried>
}

/** The result of one case. */
export interface Tried {
  /** The number of points at which a fault was injected. */
  points: number
  /** A human-readable description of each check that failed. */
  failures: string[]
}
