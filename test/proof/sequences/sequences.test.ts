/** A sample of `npm run proof -- sequences`. found.long.test.ts plays four more seeds. */
import { afterAll, expect, test } from 'vitest'
import { playSeed } from './play.ts'
import { openSite } from './trial.ts'

const site = await openSite()
afterAll(() => site.installation.close())

const seed = Number(process.env.PROOF_SEED ?? 1)

test(`related commands end as they do one by one, and the answers are true: seed ${seed}`, async () => {
  expect(await playSeed(site, seed)).toEqual([])
})
