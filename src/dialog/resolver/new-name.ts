/**
 * Guesses which word in a free-text request is the name of something new, such as `web3` in "create a vm called web3".
 * The name doesn't exist in the cluster yet, so we can only go by the word's position and format.
 *
 * A word's `term` is its meaning in the vocabulary, and its `thing` is the existing guest or other value that it
 * denotes.
 */
import { hasTerm, isGrammar, type Term } from './lexicon.ts'
import { isVague } from './weights.ts'
import { isUnknown, type Word } from './words.ts'

/** Returns whether a word directly follows a keyword or an argument, where a command line would have its next value. */
export function followsUsedWord(word: Word, words: readonly Word[], used: ReadonlySet<Word>): boolean {
  const before = words[words.indexOf(word) - 1]
  return before?.clause === word.clause && (used.has(before) || before.term === 'vm')
}

/**
 * Returns the word that is most likely the name of something new, such as a guest or snapshot.
 * @param used the words that are already accounted for
 */
export function findNewName(words: readonly Word[], used: ReadonlySet<Word>): Word | undefined {
  const follows = (word: Word, ...terms: Term[]): boolean => hasTerm(words[words.indexOf(word) - 1], ...terms)
  const isNoun = ({ term, thing }: Word): boolean => !thing && !isGrammar(term) && !isVague(term)
  // Returns whether a name could end with this word: before a preposition such as "from", or at the end of its clause.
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

  // The signs that a word is a name, strongest first.
  const signsByStrength: ((word: Word) => boolean)[] = [
    // "called wiki"
    (word) => follows(word, 'called', 'name') && !isGrammar(word.term),
    // An unknown word with a digit or hyphen, such as "web3".
    (word) => isUnknown(word) && /^[a-z].*[\d-]/i.test(word.text),
    // An unknown word right after the command's other words: "clone web1 wiki".
    (word) => isUnknown(word) && followsUsedWord(word, words, used),
    // "rename it to wiki", or the Spanish "ponle wiki".
    (word) => isUnknown(word) && (follows(word, 'to') || /^pone?le$/i.test(words[words.indexOf(word) - 1]?.text ?? '')),
    // A known word in the position of a name: "create vm test".
    (word) =>
      (isNoun(word) || hasTerm(word, 'show', 'list', 'cluster')) &&
      follows(word, 'vm', 'group', 'create') &&
      endsName(word),
    // "the office group", or a word that is a clause by itself: "new vm, wiki".
    (word) =>
      (isUnknown(word) && words[words.indexOf(word) + 1]?.term === 'group') ||
      (isAlone(word) && isNoun(word) && word.clause === 1 && follows(word, 'vm', 'new', 'group')) ||
      (isAlone(word) && isUnknown(word)),
    // "delete snapshot test of web"
    (word) => (isNoun(word) || hasTerm(word, 'fine', 'new')) && follows(word, 'snapshot'),
  ]

  // In "snapshot db1 and db2" or "db1, db2", the second word is a nonexistent guest in a list, not a new name.
  const isListed = (word: Word): boolean => {
    const before = words.slice(0, words.indexOf(word)).findLast(({ term }) => term !== 'to' && term !== 'filler')
    return before?.term === 'and' || (before?.thing?.guest !== undefined && before.clause !== word.clause)
  }

  const unused = words.filter((word) => !used.has(word) && (word.isNewName || !isListed(word)))
  return signsByStrength.flatMap((hasSign) => unused.filter(hasSign))[0]
}
