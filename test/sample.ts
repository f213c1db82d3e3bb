/**
 * Lets a test that repeats one check on many inputs try only some of them. `npm run proof -- properties` runs each file that
 * imports this one with all of its inputs, and so does `PROOF_SEED=1 npm test -- FILE`.
 */
import { createHash } from 'node:crypto'

export const isWholeRun = process.env.PROOF_SEED !== undefined

/** Further variants of a story that CI plays once, such as another language or version. */
export const inWholeRun = <const T>(...variants: T[]): T[] => (isWholeRun ? variants : [])

/** About one in `oneIn` of the inputs. Each is chosen by its own text, so a new input does not change the choice of the others. */
export function sample(inputs: readonly string[], { oneIn, salt }: { oneIn: number; salt: string }): string[] {
  const isChosen = (input: string) =>
    createHash('sha1').update(`${salt} ${input}`).digest().readUInt32BE() % oneIn === 0
  return inputs.filter((input) => isWholeRun || isChosen(input))
}
