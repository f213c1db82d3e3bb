/** A sample of the catalogue's examples on small sites. `npm run proof` types them all, also on a slow cluster. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { findSiteFaults } from './site-faults.ts'

const siteLineCount = 70

async function sample(lines: string[], count: number, seed: number): Promise<string[]> {
  const [chosen] = await fc.sample(fc.subarray(lines, { minLength: count, maxLength: count }), { numRuns: 1, seed })
  return chosen!
}

/** These give the most advice, so each sample has them. */
const everydayLines = [
  'status',
  'down',
  'health',
  'capacity',
  'help',
  'impact',
  'why web',
  'node update',
  'node recover pve1',
]

test.for([
  ['single', 'en', 1],
  ['pair without pve1', 'es', 4],
] as const)('the cards fit the site: %s, in %s', async ([site, language, seed]) => {
  const choose = async (lines: string[]) => [...everydayLines, ...(await sample(lines, siteLineCount, seed))]
  const { points, failures } = await findSiteFaults(site, language, choose)
  expect(failures).toEqual([])
  expect(points).toBeGreaterThan(siteLineCount)
})
