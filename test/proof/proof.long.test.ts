/** The few points of `npm run proof` that are tried each time. */
import { describe, expect, test } from 'vitest'
import { loadCatalogue } from '../../src/app/runtime.ts'
import { examplesOf, workerNames } from './examples.ts'
import { scenarios } from './scenarios.ts'

const listed = await Promise.all(
  scenarios.map(async (scenario) => ({ ...scenario, names: await scenario.cases({ short: true }) })),
)

describe.each(listed.filter(({ names }) => names.length > 0))('$name: $what', ({ names, run }) => {
  test.for([...names])('holds for %s', async (name) => {
    const { points, failures } = await run(name)
    expect(failures).toEqual([])
    expect(points).toBeGreaterThan(0)
  })
})

test('every worker is planned by an example, so that the proof covers it', async () => {
  const catalogue = await loadCatalogue()
  expect(workerNames).toContain('vm-create')
  expect(workerNames.filter((worker) => examplesOf(catalogue, worker).length === 0)).toEqual([])
})
