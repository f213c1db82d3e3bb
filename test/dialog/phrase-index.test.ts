import { expect, test } from 'vitest'
import { loadCatalogue } from '../../src/app/runtime.ts'
import { Lexicon } from '../../src/dialog/resolver/lexicon.ts'
import { emptyInventory, getPhraseIndex, wordingsOf } from '../../src/dialog/resolver/phrase-index.ts'
import { PhraseReader } from '../../src/dialog/resolver/phrase-terms.ts'
import { readWords } from '../../src/dialog/resolver/words.ts'

const catalogue = await loadCatalogue()
const wordings = catalogue.entries.flatMap(wordingsOf)

// A wording that differs needs a rule of words.ts, so `PhraseReader` must leave it to `readWords`.
test('every wording of a phrase has the terms that it has as a sentence', () => {
  const { lexicon } = getPhraseIndex(catalogue)
  const reader = new PhraseReader(lexicon)

  const differing = wordings.flatMap(({ text, language }) => {
    const asSentence = readWords(text.replace(/\{\w+\}/g, '0'), lexicon, emptyInventory).map(({ term }) => term)
    const asPhrase = reader.read(text, language)
    return asPhrase.join() === asSentence.join() ? [] : [{ text, asPhrase, asSentence }]
  })
  expect(differing).toEqual([])
})

test('a new word of a phrase becomes a term of its own', () => {
  expect(new PhraseReader(new Lexicon()).read('frobnicate {guest}', 'en')).toEqual(['frobnicate', 'value'])
})

test('a word that is learned after the first typo is corrected too', () => {
  const lexicon = new Lexicon()
  expect(lexicon.correct('frobnicaet')).toBeUndefined()

  lexicon.learn('frobnicate', 'en')
  expect(lexicon.correct('frobnicaet')).toEqual({ term: 'frobnicate' })
})
