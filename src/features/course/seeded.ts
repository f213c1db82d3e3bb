/**
 * Seeded randomness for the course. The same seed always gives the same result, so a student still has the same task
 * after a reset or a restart.
 */
import { createHash, randomInt } from 'node:crypto'

export const newSeed = (): number => randomInt(2 ** 31)

/**
 * Returns a shuffled copy of `items`, by sorting them on a hash of the seed and their index.
 * @param purpose A label that is mixed into the hash, so that one seed can drive several independent shuffles.
 */
export function shuffle<T>(items: readonly T[], seed: number, purpose: string): T[] {
  const rank = (index: number): number =>
    createHash('sha256').update(`${seed} ${purpose} ${index}`).digest().readUInt32BE()

  const ranked = items.map((item, index) => ({ item, rank: rank(index) }))
  return ranked.sort((a, b) => a.rank - b.rank).map(({ item }) => item)
}
