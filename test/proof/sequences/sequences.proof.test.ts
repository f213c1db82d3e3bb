/** A sample of `npm run proof -- sequences`. */
import { afterAll, expect, test } from 'vitest'
import { inWholeRun } from '../../sample.ts'
import { playSeed } from './play.ts'
import { openSite } from './trial.ts'

const site = await openSite()
afterAll(() => site.installation.close())

const firstSeed = Number(process.env.PROOF_SEED ?? 1)
const seeds = [0, 1, ...inWholeRun(2, 3, 4)].map((offset) => firstSeed + offset)

test.for(seeds)('related commands end as they do one by one, and the answers are true: seed %i', async (seed) => {
  expect(await playSeed(site, seed)).toEqual([])
})
