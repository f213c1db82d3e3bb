/**
 * Guesses which word of a sentence is the name of something new, such as `web3` in "create a vm called web3". The
 * cluster does not know that name yet, so only its position and shape can show it.
 */
import { hasTerm, isGrammar, type Term } from './lexicon.ts'
import { isVague } from './weights.ts'
import { isUnknown, type Word } from './words.ts'

/** Whether a word stands right after a keyword or an argument, where a command line would have its next value. */
export function followsUsedWord(word: Word, words: readonly Word[], used: ReadonlySet<Word>): boolean {
  const before = words[words.indexOf(word) - 1]
  return before?.clause === word.clause && (used.has(before) || before.term === 'vm')
}

/**
 * The word that most likely names something new, such as a guest or a snapshot.
 * @param used the words that are accounted for already
 */
export function findNewName(words: readonly Word[], used: ReadonlySet<Word>): Word | undefined {
  const follows = (word: Word, ...terms: Term[]): boolean => hasTerm(words[words.indexOf(word) - 1], ...terms)
  const isNoun = ({ term, thing }: Word): boolean => !thing && !isGrammar(term) && !isVague(term)
  const endsName = (word: Word): boolean => {
    const next = words[words.indexOf(word) + 1]
    return (
      !hasTerm(word, 'ha', 'vm', 'container', 'group') &&
      (next?.clause === word.clause
        ? /^(?:from|with|using|on|desde|a partir de|con|en)$/i.test(next.text)
        : !follows(word, 'create'))
    )
  }
  const isAlone = (word: Word): boolean => words.every((other) => other === word || other.clause !== word.clause)

  const signsByStrength: ((word: Word) => boolean)[] = [
    (word) => follows(word, 'called', 'name') && !isGrammar(word.term),
    (word) => isUnknown(word) && /^[a-z].*[\d-]/i.test(word.text),
    (word) => isUnknown(word) && followsUsedWord(word, words, used),
    (word) => isUnknown(word) && (follows(word, 'to') || /^pone?le$/i.test(words[words.indexOf(word) - 1]?.text ?? '')),
    // These have a meaning elsewhere: "create vm test", "delete snapshot test of web".
    (word) =>
      (isNoun(word) || hasTerm(word, 'show', 'list', 'cluster')) &&
      follows(word, 'vm', 'group', 'create') &&
      endsName(word),
    (word) =>
      (isUnknown(word) && words[words.indexOf(word) + 1]?.term === 'group') ||
      (isAlone(word) && isNoun(word) && word.clause === 1 && follows(word, 'vm', 'new', 'group')) ||
      (isAlone(word) && isUnknown(word)),
    (word) => (isNoun(word) || hasTerm(word, 'fine', 'new')) && follows(word, 'snapshot'),
  ]

  // In "snapshot db1 and db2" and "db1, db2", the second name is a guest that does not exist.
  const isListed = (word: Word): boolean => {
    const before = words.slice(0, words.indexOf(word)).findLast(({ term }) => term !== 'to' && term !== 'filler')
    return before?.term === 'and' || (before?.thing?.guest !== undefined && before.clause !== word.clause)
  }

  const unused = words.filter((word) => !used.has(word) && (word.isNewName || !isListed(word)))
  return signsByStrength.flatMap((hasSign) => unused.filter(hasSign))[0]
}
