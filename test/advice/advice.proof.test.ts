/** Follows the advice of every diagnosis to its end. `advice.long.test.ts` has the part that runs in CI. */
import { test } from 'vitest'
import type { ReasonCode } from '../../src/cluster/ha/why/reason.ts'
import { reasonsEn } from '../../src/cluster/ha/why/texts.ts'
import { verdictTexts } from '../../src/cluster/nodes/logs/texts.ts'
import { openSite } from '../guards/guard-case.ts'
import { migrateRefusals } from '../refusals/migrate-cases.ts'
import { startRefusals } from '../refusals/start-cases.ts'
import { sample } from '../sample.ts'
import { casesByReason } from './cases.ts'
import { followAdvice, followRefusal, toPattern } from './follow.ts'
import { nodeStateCases, outageCases } from './node-cases.ts'
import { refusalCases } from './refusal-cases.ts'
import { AdviceSite } from './site.ts'

for (const [code, text] of Object.entries(reasonsEn)) {
  for (const advice of [casesByReason[code as ReasonCode]].flat())
    test(`why a guest: ${code} ${advice.name ?? ''}`, () => followAdvice(toPattern(text), advice))
}

for (const [cause, advice] of Object.entries(outageCases)) {
  const text = verdictTexts.en.causes[cause as keyof typeof outageCases]
  test(`why a node: ${cause}`, () => followAdvice(toPattern(text), advice))
}

for (const [says, advice] of [...nodeStateCases, ...refusalCases])
  test(`${advice.ask}: ${says.source} ${advice.name ?? ''}`, () => followAdvice(says, advice))

// The refusals themselves are all tested in `test/refusals/`.
const refusals = [...startRefusals, ...migrateRefusals]
const followedRules = sample(
  refusals.map(({ rule }) => rule),
  { oneIn: 3, salt: 'advice' },
)

for (const refusal of refusals.filter(({ rule }) => followedRules.includes(rule))) {
  if (!('line' in refusal) || refusal.code === undefined) continue

  test(`${refusal.line}: ${refusal.rule}`, async () => {
    const site = await openSite(refusal.scenario ?? 'cluster', refusal.pve ? { pve: refusal.pve } : {})
    await refusal.given?.(site)
    await followRefusal(new AdviceSite(site.harness), refusal.line)
  })
}
