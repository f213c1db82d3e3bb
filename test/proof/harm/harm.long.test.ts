/** Plays the commands that change something on dangerous clusters. See cases.ts for the combinations. */
import { afterAll, expect, test } from 'vitest'
import { loadCatalogue } from '../../../src/app/runtime.ts'
import { expectHarm } from '../../harm.ts'
import { listCases } from './cases.ts'
import { playCase, Sites } from './play.ts'

// `playCase` accepts a duplicate address only if a question has named it.
expectHarm('duplicate-address')

const sites = new Sites()
afterAll(() => sites.close())

for (const oneCase of listCases(await loadCatalogue())) {
  test(`${oneCase.line}, ${oneCase.manner}, does no harm despite ${oneCase.danger.name}`, async () => {
    expect(await playCase(sites, oneCase)).toEqual([])
  })
}
