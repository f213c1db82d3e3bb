import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { privilegeScript } from '../../../src/cluster/access/least-privilege.ts'

import { locationChecks } from '../../../src/features/doctor/location-checks.ts'
import { summaryLines } from '../../../src/features/doctor/report.ts'
import { createTranslator } from '../../../src/features/doctor/say.ts'
import {
  catalogue,
  commandsThat,
  examine,
  expectMissingPrivilegeToBeFound,
  findCheck,
  sim,
  useCluster,
} from './fixture.ts'

useCluster()

test('with all rights every command passes, and each warning says what to do', async () => {
  const checks = await examine()
  expect(commandsThat(checks, 'fail')).toEqual([])
  expect(commandsThat(checks, 'pass').length).toBeGreaterThan(15)
  expect(findCheck(checks, 'vm clone').found).toContain('VM.Clone')
  // The simulated nodes are this very machine, which is what the check is for.
  // Whether root@pam is wanted goes by the commands that there are.
  const wanting = checks.filter(
    ({ area, verdict, what }) => verdict !== 'pass' && what !== 'root@pam' && area !== 'command',
  )
  expect(wanting.map(({ what, verdict }) => `${what}: ${verdict}`)).toEqual([
    'Alert channel: warn',
    'On call: warn',
    'Pager: warn',
    'Heartbeat: warn',
    'Machine of Quorum: warn',
  ])
  expect(wanting.every(({ next }) => next.length > 0)).toBe(true)
  for (const endpoint of sim.endpoints) {
    expect(findCheck(checks, endpoint)).toMatchObject({
      verdict: 'pass',
      found: expect.stringMatching(/^pve\d: .*9\.2/),
    })
  }
  expect(findCheck(checks, 'Redis: persistence').found).toContain('can lose the last second')
  expect(findCheck(checks, 'Quorum').found).toBe('quorate, 3 of 3 nodes online')
})

test('a terminal is told why commands have no result', async () => {
  const checks = await examine()
  expect(summaryLines(checks, 'en', 80)).toContainEqual(
    expect.stringMatching(/^\? access grant and .*optional token `access`/),
  )
  expect(findCheck(checks, 'access grant').found).toContain('unknown whether the token `access` of a worker has them')
})

test.each([
  ['VM.Clone', 0],
  ['Sys.Audit', 1],
] as const)('without %s (privsep %i) it names the commands, and a line that makes them pass', (missing, privsep) =>
  expectMissingPrivilegeToBeFound(missing, privsep),
)

const path = new URL('../../../docs/reference/least-privilege.md', import.meta.url)

test('the least-privilege script of docs/ is the one that the commands ask for', () => {
  const script = privilegeScript(catalogue).join('\n')
  expect(readFileSync(path, 'utf8').split(script)).toHaveLength(2)
})

test('where Quorum runs is unknown while the members of a cluster cannot be read', async () => {
  const locations = { redis: { at: undefined }, network: { own: () => ['192.0.2.2'], resolve: async () => [] } }
  const site = { cluster: 'main', nodes: ['192.0.2.1'], isPartial: true }
  expect(await locationChecks(locations, [site], createTranslator('en'))).toMatchObject([{ verdict: 'unknown' }])
})
