/** One kind of trouble, tried at many points. A row of the table in docs/reference/performance.md. */
export interface Scenario {
  /** `npm run proof -- NAME` runs it alone. */
  name: string
  /** What is done to the installation, in a few words for the table. */
  what: string
  /** Its cases wait nearly all the time, so they run in addition to the others. */
  isIdle?: boolean
  /** Independent parts, each for a process of its own. `short`: the few that `npm test` has time for. */
  cases(options: { short: boolean }): Promise<readonly string[]>
  run(name: string): Promise<Tried>
}

export interface Tried {
  /** At how many points something went wrong on purpose. */
  points: number
  /** What did not hold, for people. */
  failures: string[]
}
