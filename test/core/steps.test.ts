import { expect, test } from 'vitest'
import { defineStep, StoredSteps } from '../../src/core/steps.ts'

const choose = defineStep('choose').returning<number>()

const results = new StoredSteps({
  choose: { result: 100 },
  'choose#10': { result: 110 },
  'choose#2': { result: 101 },
  chooser: { result: 0 },
  mark: {},
  '2/choose': { result: 200 },
  '2/1/down': { result: true },
  '12/choose': { result: 1200 },
})

test('a step is read under the id that running jobs have stored', () => {
  expect([1, 2, 3].map((iteration) => results.get(choose.withKey(iteration)))).toEqual([100, 101, undefined])
})

test('a step that returned nothing has still finished', () => {
  expect([results.has('mark'), results.has('mark', 2)]).toEqual([true, false])
})

test('iterations are listed by number, without those of other steps or of child jobs', () => {
  expect(results.listNumbers('choose')).toEqual([1, 2, 10])
})

test('a child job has only its own steps', () => {
  expect([2, 12].map((n) => results.part(n).get(choose))).toEqual([200, 1200])
  expect(results.part(1).isEmpty).toBe(true)
})

test('child jobs are found at any depth, each with the prefix of its ids', () => {
  const listPrefixes = (steps: StoredSteps) => steps.listJobs().map(({ prefix }) => prefix)

  expect(listPrefixes(results)).toEqual(['', '2/', '2/1/', '12/'])
  expect(listPrefixes(results.part(2).asOwnJob())).toEqual(['', '1/'])
})
