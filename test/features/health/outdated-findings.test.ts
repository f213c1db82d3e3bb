import { expect, test } from 'vitest'
import { withoutOutdatedFindings } from '../../../src/features/health/outdated-findings.ts'
import type { ListedFinding, Report } from '../../../src/features/health/report.ts'

test.each([
  ['ok', 0],
  ['warning', 1],
] as const)('beside a quorum that is %s, status shows %i stored findings on votes', async (quorumState, count) => {
  const findings = [{ kind: { id: 'votes-too-few' } }] as ListedFinding[]
  const present = { incidents: { list: async () => [] }, cluster: 'main', quorumState }
  expect(await withoutOutdatedFindings(findings, {} as Report, present)).toHaveLength(count)
})
