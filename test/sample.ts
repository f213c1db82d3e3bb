/**
 * Keeps the regular test run short by letting tests that repeat one check on many inputs try only some of them.
 *
 * A "whole run" uses all inputs. `npm run proof -- properties` does one for every file that imports this module, and
 * `PROOF_SEED=1 npm test -- FILE` does one for a single file.
 */
import { createHash } from 'node:crypto'

export const isWholeRun = process.env.PROOF_SEED !== undefined

/** Returns `variants` in a whole run, and nothing otherwise. Use it for extra languages or versions of a scenario. */
export const inWholeRun = <const T>(...variants: T[]): T[] => (isWholeRun ? variants : [])

/**
 * Returns about one in `oneIn` of the inputs, or all of them in a whole run. Each input is selected by the hash of its
 * own text, so adding an input doesn't change which of the others are selected.
 */
export function sample(inputs: readonly string[], { oneIn, salt }: { oneIn: number; salt: string }): string[] {
  const isChosen = (input: string) =>
    createHash('sha1').update(`${salt} ${input}`).digest().readUInt32BE() % oneIn === 0
  return inputs.filter((input) => isWholeRun || isChosen(input))
}
