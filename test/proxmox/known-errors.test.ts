import { expect, test } from 'vitest'
import { explainLine } from '../../src/proxmox/explain.ts'
import { knownErrors } from '../../src/proxmox/known-errors.ts'
import { en } from '../../src/text/en.ts'

test('the example of each known error gets its own explanation, not that of an earlier line', () => {
  expect(knownErrors.map(([, , example]) => explainLine(example)?.code)).toEqual(knownErrors.map(([, code]) => code))
  expect(knownErrors.filter(([, code]) => !(code in en.errors))).toEqual([])
})
