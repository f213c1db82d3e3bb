/** The property of every-word.long.test.ts on many more sentences. */
import { test } from 'vitest'
import { expectAddedWordsToCount } from './added-words.ts'

test('a name, a day or a negation that is added to a sentence changes its offer, or is asked about', () =>
  expectAddedWordsToCount(1500))
