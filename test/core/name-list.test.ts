import { expect, test } from 'vitest'
import { joinFirstNames, joinInSentence, shortenList } from '../../src/core/cards/name-list.ts'

const names = ['web1', 'web2', 'db1', 'db2']

test.each([
  ['en', 'and 2 more'],
  ['es', 'y 2 más'],
] as const)('every long list ends in the same words in %s', (language, ending) => {
  expect(joinFirstNames(names, language, 2)).toBe(`web1, web2 ${ending}`)
  expect(joinInSentence(names, language, 2)).toBe(`web1, web2 ${ending}`)
  expect(shortenList(names, language, 2)).toEqual(['web1', 'web2', ending])
})

test('a list that just fits stays whole', () => {
  expect(joinFirstNames(names, 'es', 4)).toBe('web1, web2, db1, db2')
  expect(joinInSentence(names, 'es', 4)).toBe('web1, web2, db1 y db2')
  expect(shortenList(names, 'es', 4)).toEqual(names)
})
