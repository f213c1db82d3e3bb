/** Draws that come out the same for the same seed, so that a reset or a restart gives a student the same task. */
import { createHash, randomInt } from 'node:crypto'

export const newSeed = (): number => randomInt(2 ** 31)

/** @param purpose draws with different purposes are independent of each other */
export function shuffle<T>(items: readonly T[], seed: number, purpose: string): T[] {
  const rank = (index: number): number =>
    createHash('sha256').update(`${seed} ${purpose} ${index}`).digest().readUInt32BE()

  const ranked = items.map((item, index) => ({ item, rank: rank(index) }))
  return ranked.sort((a, b) => a.rank - b.rank).map(({ item }) => item)
}
