/**
 * A scenario of `npm run proof` that plays randomly generated sequences of related commands, one per seed. `PROOF_SEED`
 * sets the first seed. The checks are described in ../sequences/play.ts.
 */
import { randomInt } from 'node:crypto'
import type { Scenario } from '../scenario.ts'
import { playSeed } from '../sequences/play.ts'
import { openSite } from '../sequences/trial.ts'

const sequenceCount = 1000
const seedsPerCase = 25

export const sequences: Scenario = {
  name: 'sequences',
  what: 'Two to four related commands are typed ahead or past a question, pasted, typed by two people, or cancelled',
  async cases({ short }) {
    if (short) return []

    const firstSeed = Number(process.env.PROOF_SEED ?? randomInt(2 ** 30))
    return Array.from(
      { length: sequenceCount / seedsPerCase },
      (_, index) => `from ${firstSeed + index * seedsPerCase}`,
    )
  },
  async run(name) {
    const firstSeed = Number(name.slice('from '.length))
    await import('../../fixtures/node-settings.ts')
    const site = await openSite()
    const failures: string[] = []
    try {
      for (let seed = firstSeed; seed < firstSeed + seedsPerCase; seed++) {
        for (const failure of await playSeed(site, seed)) {
          console.error(`sequences: ${failure}`)
          failures.push(`seed ${seed}, as printed above`)
        }
      }
    } finally {
      await site.installation.close()
    }
    return { points: seedsPerCase, failures }
  },
}
