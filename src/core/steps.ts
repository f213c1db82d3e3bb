/**
 * Typed access to the stored results of a job's steps, for code other than the code that ran them.
 *
 * A job stores each step's result under an ID: `noout` for the first iteration of the step `noout`, `noout#3` for the
 * third, and `2/noout` inside the second child job. Cleanup code and the card of a failed job read these results later,
 * possibly in another process. Declare such a step once with `defineStep`, so that the writer and the reader agree on
 * its type.
 *
 * @example
 *     const rememberNode = defineStep('noout', 3).returning<string>() // stored as `noout#3`
 *     await runStep(rememberNode, async () => 'pve2')
 *     results.get(rememberNode) // 'pve2', or undefined if the step has not finished
 */

/** The key of the property that carries a step's result type. It only exists at compile time. */
declare const resultType: unique symbol

/**
 * Identifies one iteration of a step. Running jobs have stored the name and the iteration, so changing either requires
 * a migration.
 */
export interface Step<Name extends string, Result> {
  readonly name: Name
  readonly iteration: number
  /** Returns the same step for another iteration of a loop. */
  forIteration(iteration: number): Step<Name, Result>
  /** Makes `Result` invariant, so that a step with a wider or narrower result type isn't assignable to this one. */
  readonly [resultType]?: (result: Result) => Result
}

/**
 * Declares a step. The result type is given in a second call, `.returning<Result>()`, so that `Name` can still be
 * inferred.
 */
export function defineStep<Name extends string>(
  name: Name,
  iteration = 1,
): { returning<Result>(): Step<Name, Result> } {
  return {
    returning: <Result>() => ({
      name,
      iteration,
      forIteration: (otherIteration) => defineStep(name, otherIteration).returning<Result>(),
    }),
  }
}

export const toStepId = (name: string, iteration = 1): string => (iteration === 1 ? name : `${name}#${iteration}`)

/** Step results by step ID. Each is wrapped, so that a step that returned `undefined` still counts as finished. */
export type StoredResults = Readonly<Record<string, { result?: unknown } | undefined>>

/**
 * A read-only view of the finished steps of a job or of one of its child jobs. `Name` is the union of the worker's step
 * names.
 */
export class StoredSteps<Name extends string = string> {
  readonly #byId: StoredResults
  /** The prefix of these steps' IDs, such as `2/` for the second child job. Empty for the top-level job. */
  readonly prefix: string

  constructor(byId: StoredResults, prefix = '') {
    this.#byId = byId
    this.prefix = prefix
  }

  get isEmpty(): boolean {
    return this.#listIds().length === 0
  }

  has(name: Name, iteration?: number): boolean {
    return this.prefix + toStepId(name, iteration) in this.#byId
  }

  get<Result>({ name, iteration }: Step<Name, Result>): Result | undefined {
    return this.#byId[this.prefix + toStepId(name, iteration)]?.result as Result | undefined
  }

  /** Returns the numbers of a step's finished iterations in ascending order. */
  listIterations(name: Name): number[] {
    const iterations = this.#listIds().flatMap((id) => {
      const [storedName, iteration = 1] = id.split('#')
      return storedName === name ? [Number(iteration)] : []
    })
    return iterations.sort((a, b) => a - b)
  }

  /** Returns the steps of child job number `n`, counting from 1. */
  child(n: number): StoredSteps {
    return new StoredSteps(this.#byId, `${this.prefix}${n}/`)
  }

  /** Returns the same steps with the prefix removed from their IDs, as if this child job had run as a separate job. */
  asOwnJob(): StoredSteps {
    return new StoredSteps(Object.fromEntries(this.#listIds().map((id) => [id, this.#byId[this.prefix + id]])))
  }

  /** Returns the steps of this job, followed by those of each child job, at any depth, that has stored a step. */
  listJobs(): StoredSteps[] {
    const childNumbers = new Set(this.#listIds().flatMap((id) => /^(\d+)\//.exec(id)?.[1] ?? []))
    return [this, ...[...childNumbers].flatMap((n) => this.child(Number(n)).listJobs())]
  }

  /** Returns the IDs of the steps of this job and its child jobs, without `prefix`. */
  #listIds(): string[] {
    const ids = Object.keys(this.#byId).filter((id) => id.startsWith(this.prefix))
    return ids.map((id) => id.slice(this.prefix.length))
  }
}
