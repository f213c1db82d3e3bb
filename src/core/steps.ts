/**
 * Typed access to the stored results of a job's steps, for code other than the code that ran them.
 *
 * A job stores each step's result under an ID: `move` for the step `move`, `move#3` if it has the key 3, and `2/move`
 * inside the job's second part. Cleanup code and the card of a failed job read these results later, possibly in another
 * process. Declare such a step once with `defineStep`, so that the writer and the reader agree on its type.
 *
 * @example
 *     const rememberNode = defineStep('noout', 'node').returning<string>() // stored as `noout#node`
 *     await step.run(rememberNode, async () => 'pve2')
 *     results.get(rememberNode) // 'pve2', or undefined if the step has not finished
 */

/**
 * Tells apart steps that share a name, and so a label: a number in a loop, counting from 1, or else a word that says
 * what the step stores. Defaults to 1.
 */
export type StepKey = number | string

/** The key of the property that carries a step's result type. It only exists at compile time. */
declare const resultType: unique symbol

/** Identifies a step. Running jobs have stored the name and the key, so changing either requires a migration. */
export interface Step<Name extends string, Result> {
  readonly name: Name
  readonly key: StepKey
  /** Returns the same step with another key, such as for the next round of a loop. */
  withKey(key: StepKey): Step<Name, Result>
  /** Makes `Result` invariant, so that a step with a wider or narrower result type isn't assignable to this one. */
  readonly [resultType]?: (result: Result) => Result
}

/**
 * Declares a step. The result type is given in a second call, `.returning<Result>()`, so that `Name` can still be
 * inferred.
 */
export function defineStep<Name extends string>(
  name: Name,
  key: StepKey = 1,
): { returning<Result>(): Step<Name, Result> } {
  return {
    returning: <Result>() => ({
      name,
      key,
      withKey: (otherKey) => defineStep(name, otherKey).returning<Result>(),
    }),
  }
}

export const toStepId = (name: string, key: StepKey = 1): string => (key === 1 ? name : `${name}#${key}`)

/** Step results by step ID. Each is wrapped, so that a step that returned `undefined` still counts as finished. */
export type StoredResults = Readonly<Record<string, { result?: unknown } | undefined>>

/**
 * A read-only view of the finished steps of a job or of one of its parts. `Name` is the union of the worker's step
 * names.
 */
export class StoredSteps<Name extends string = string> {
  readonly #byId: StoredResults
  /** The prefix of these steps' IDs, such as `2/` for the second part. Empty for the top-level job. */
  readonly prefix: string

  constructor(byId: StoredResults, prefix = '') {
    this.#byId = byId
    this.prefix = prefix
  }

  get isEmpty(): boolean {
    return this.#listIds().length === 0
  }

  has(name: Name, key?: StepKey): boolean {
    return this.prefix + toStepId(name, key) in this.#byId
  }

  get<Result>({ name, key }: Step<Name, Result>): Result | undefined {
    return this.#byId[this.prefix + toStepId(name, key)]?.result as Result | undefined
  }

  /** Returns the numeric keys under which a step has finished, in ascending order. */
  listNumbers(name: Name): number[] {
    const numbers = this.#listIds().flatMap((id) => {
      const [storedName, key = 1] = id.split('#')
      return storedName === name ? [Number(key)] : []
    })
    return numbers.filter(Number.isInteger).sort((a, b) => a - b)
  }

  /** Returns the steps of part `n`, counting from 1. */
  part(n: number): StoredSteps {
    return new StoredSteps(this.#byId, `${this.prefix}${n}/`)
  }

  /** Returns the same steps with the prefix removed from their IDs, as if this part had run as a separate job. */
  asOwnJob(): StoredSteps {
    return new StoredSteps(Object.fromEntries(this.#listIds().map((id) => [id, this.#byId[this.prefix + id]])))
  }

  /** Returns the steps of this job, followed by those of each part, at any depth, that has stored a step. */
  listJobs(): StoredSteps[] {
    const partNumbers = new Set(this.#listIds().flatMap((id) => /^(\d+)\//.exec(id)?.[1] ?? []))
    return [this, ...[...partNumbers].flatMap((n) => this.part(Number(n)).listJobs())]
  }

  /** Returns the IDs of the steps of this job and its parts, without `prefix`. */
  #listIds(): string[] {
    const ids = Object.keys(this.#byId).filter((id) => id.startsWith(this.prefix))
    return ids.map((id) => id.slice(this.prefix.length))
  }
}
