import type { Command } from '../../core/command.ts'
import type { NamedGuest } from '../../core/conversation.ts'
import { findNewName, followsUsedWord } from './new-name.ts'
import type { Word } from './words.ts'

/** The words of a sentence that may become the arguments of one candidate. Each is taken at most once. */
export class WordPool {
  readonly words: readonly Word[]
  /** The words that are accounted for. Taking a word adds it. */
  readonly used: Set<Word>
  /** A place is a slot of the phrase, such as `{guest}`. The sentence has no value for these. */
  readonly emptyPlaces: Set<string>
  /** The guest that the command is about. */
  guest: NamedGuest | undefined

  constructor(words: readonly Word[], used: Set<Word>, places: readonly string[]) {
    this.words = words
    this.used = used
    this.emptyPlaces = new Set(places)
  }

  listUnused(fits: (word: Word) => boolean): Word[] {
    return this.words.filter((word) => !this.used.has(word) && fits(word))
  }

  /** Things of these kinds. One that is only a name comes before one that is also a word, such as a guest called `test`. */
  listEntities(kinds: readonly string[]): Word[] {
    const words = this.listUnused(({ thing }) => thing !== undefined && kinds.includes(thing.kind))
    const rank = (word: Word): number => kinds.indexOf(word.thing!.kind) + (word.term === 'value' ? 0 : kinds.length)
    return words.sort((a, b) => rank(a) - rank(b))
  }

  wordBefore(word: Word): Word | undefined {
    return this.words[this.words.indexOf(word) - 1]
  }

  findNewName(command: Command): Word | undefined {
    // A command that makes a guest may be given the name of one, and then says that the name is in use.
    const takenNames = 'guest' in command.args.shape ? [] : this.listEntities(['guest'])
    const takenName = takenNames.find(
      (word) => followsUsedWord(word, this.words, this.used) || this.wordBefore(word)?.term === 'called',
    )
    return findNewName(this.words, this.used) ?? takenName
  }

  /** Returns the value of the thing that the word names. */
  take(word: Word, place: string | undefined = word.thing?.kind): string {
    this.used.add(word)
    this.emptyPlaces.delete(place ?? '')
    this.guest ??= word.thing?.guest
    return word.thing?.value ?? word.text
  }

  /** Returns the word as it was typed. */
  takeText(word: Word, place: string): string {
    this.used.add(word)
    this.emptyPlaces.delete(place)
    return word.text
  }

  takeList(words: readonly Word[], separator: string): string {
    // A weekday stands before its time of day.
    const isTimeOfDay = ({ thing }: Word): number => Number(thing?.kind === 'time' && /\d/.test(thing.value))
    const ordered = words.toSorted((a, b) => isTimeOfDay(a) - isTimeOfDay(b))
    return ordered.map((word) => this.take(word)).join(separator)
  }
}
