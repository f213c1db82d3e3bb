import { expect, test } from 'vitest'
import { clusterErrorsEn } from '../../../src/cluster/nodes/membership/texts.ts'
import { codesSuggestingJoin } from '../../../workers/cluster/cluster-join-address.ts'

test('after a join by address, each hint to join again gets the address, unless it needs the name too', () => {
  const codes = Object.entries(clusterErrorsEn)
    .filter(([, { hint }]) => hint.includes('cluster join {host}') && !hint.includes('cluster remove {host}'))
    .map(([code]) => code)
  expect(codesSuggestingJoin).toEqual(new Set(codes))
})
