import MiniSearch from 'minisearch'
import { expect, test } from 'vitest'
import { loadCatalogue } from '../../src/app/runtime.ts'
import { Lexicon } from '../../src/dialog/resolver/lexicon.ts'
import { emptyInventory, getPhraseIndex, wordingsOf } from '../../src/dialog/resolver/phrase-index.ts'
import { PhraseReader } from '../../src/dialog/resolver/phrase-terms.ts'
import { Documents } from '../../src/dialog/resolver/rank-documents.ts'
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

test('documents are ranked as MiniSearch ranks them', () => {
  const texts = wordings.map(({ text }) => text.toLowerCase())
  const library = new MiniSearch({ fields: ['text'], tokenize: (text) => text.split(' ') })
  library.addAll(texts.map((text, id) => ({ id, text })))
  const documents = new Documents(texts.map((text) => text.split(' ')))

  for (const query of ['restart {guest}', 'show the backups of {guest}', 'move {node} {size} unheard']) {
    const expected = library.search(query).map(({ id, terms }) => [id, terms.length])
    expect(documents.rank(query.split(' ')).map(({ id, matchCount }) => [id, matchCount])).toEqual(expected)
  }
})
