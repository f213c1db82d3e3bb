import { expect, test } from 'vitest'
import { Lexicon } from '../../src/dialog/resolver/lexicon.ts'
import { readPhrase } from '../../src/dialog/resolver/words.ts'

test('a new word of a phrase becomes a term of its own', () => {
  expect(readPhrase('frobnicate {guest}', 'en', new Lexicon())).toEqual(['frobnicate', 'value'])
})

test('a word that is learned after the first typo is corrected too', () => {
  const lexicon = new Lexicon()
  expect(lexicon.correct('frobnicaet')).toBeUndefined()

  lexicon.learn('frobnicate', 'en')
  expect(lexicon.correct('frobnicaet')).toEqual({ term: 'frobnicate' })
})
