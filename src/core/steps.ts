/**
 * Reads what the steps of a job have stored, outside the code that ran them.
 *
 * A job stores each step's result under an id: `noout` for the first iteration, `noout#3` for the third, and `2/noout` in its
 * second child job. Cleanups and the card of a failed job read these results later, perhaps in another process. A step that is
 * read that way is declared once, so that the writer and the reader cannot disagree about its type.
 *
 * @example
 * const rememberNode = defineStep('noout', 3).returning<string>()
 * await runStep(rememberNode, async () => 'pve2')
 * results.get(rememberNode) // 'pve2', or undefined if the step has not finished
 */

/** Never exists at run time. */
declare const resultType: unique symbol

/** One iteration of a step. Running jobs have stored its name and number, so changing either needs a migration. */
export interface Step<Name extends string, Result> {
  readonly name: Name
  readonly iteration: number
  /** The same step in another iteration of a loop. */
  forIteration(iteration: number): Step<Name, Result>
  /** A function, so that neither a wider nor a narrower type of result passes for this one. */
  readonly [resultType]?: (result: Result) => Result
}

export function defineStep<Name extends string>(
  name: Name,
  iteration = 1,
): { returning<Result>(): Step<Name, Result> } {
  return {
    returning: <Result>() => ({
      name,
      iteration,
      forIteration: (other) => defineStep(name, other).returning<Result>(),
    }),
  }
}

export const toStepId = (name: string, iteration = 1): string => (iteration === 1 ? name : `${name}#${iteration}`)

/** A step's result is wrapped, so that a step which returned `undefined` still counts as finished. */
export type StoredResults = Readonly<Record<string, { result?: unknown } | undefined>>

/** The finished steps of one job, or of one of its child jobs. `Name` is the names of its worker's steps. */
export class StoredSteps<Name extends string = string> {
  readonly #byId: StoredResults
  /** What the ids of these steps begin with: `2/` in the second child job, and nothing in the job itself. */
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

  /** The finished iterations of a step, lowest first. */
  listIterations(name: Name): number[] {
    const iterations = this.#listIds().flatMap((id) => {
      const [storedName, iteration = 1] = id.split('#')
      return storedName === name ? [Number(iteration)] : []
    })
    return iterations.sort((a, b) => a - b)
  }

  /** @param n counts from 1 */
  child(n: number): StoredSteps {
    return new StoredSteps(this.#byId, `${this.prefix}${n}/`)
  }

  /** The same steps without their prefix, as if a child job had run alone. */
  asOwnJob(): StoredSteps {
    return new StoredSteps(Object.fromEntries(this.#listIds().map((id) => [id, this.#byId[this.prefix + id]])))
  }

  /** This job, and each child job below it that has stored a step. */
  listJobs(): StoredSteps[] {
    const childNumbers = new Set(this.#listIds().flatMap((id) => /^(\d+)\//.exec(id)?.[1] ?? []))
    return [this, ...[...childNumbers].flatMap((n) => this.child(Number(n)).listJobs())]
  }

  #listIds(): string[] {
    const ids = Object.keys(this.#byId).filter((id) => id.startsWith(this.prefix))
    return ids.map((id) => id.slice(this.prefix.length))
  }
}
