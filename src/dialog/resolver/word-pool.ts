/**
 * Tracks which words of a free-text sentence have been used while we fill in one command's arguments.
 *
 * For "move web to pve2", the `guest` argument "takes" the word "web", which marks it as used so that no other argument
 * gets it. match.ts then scores the match by the words that are left over and the slots that are still empty.
 */
import type { Command } from '../../core/command.ts'
import type { NamedGuest } from '../../core/conversation.ts'
import { findNewName, followsUsedWord } from './new-name.ts'
import type { Word } from './words.ts'

/** The words that are available as arguments for one candidate command. */
export class WordPool {
  readonly words: readonly Word[]
  /** The words that are accounted for so far. */
  readonly used: Set<Word>
  /** The phrase's slots ("places"), such as `guest` for `{guest}`, that don't have a value yet. */
  readonly emptyPlaces: Set<string>
  /** The first guest that was taken, which is the one that the command is about. */
  guest: NamedGuest | undefined

  constructor(words: readonly Word[], used: Set<Word>, places: readonly string[]) {
    this.words = words
    this.used = used
    this.emptyPlaces = new Set(places)
  }

  listUnused(fits: (word: Word) => boolean): Word[] {
    return this.words.filter((word) => !this.used.has(word) && fits(word))
  }

  /**
   * Returns the unused words that denote a value of these kinds, in the order of `kinds`. Names that are also ordinary
   * words, such as a guest called `test`, come last.
   */
  listEntities(kinds: readonly string[]): Word[] {
    const words = this.listUnused(({ thing }) => thing !== undefined && kinds.includes(thing.kind))
    const rank = (word: Word): number => kinds.indexOf(word.thing!.kind) + (word.term === 'value' ? 0 : kinds.length)
    return words.sort((a, b) => rank(a) - rank(b))
  }

  wordBefore(word: Word): Word | undefined {
    return this.words[this.words.indexOf(word) - 1]
  }

  /** Returns the word that is most likely the name of something that the command creates. */
  findNewName(command: Command): Word | undefined {
    // Fall back to an existing guest's name, so that the user can be told that it is already in use.
    const takenNames = 'guest' in command.args.shape ? [] : this.listEntities(['guest'])
    const takenName = takenNames.find(
      (word) => followsUsedWord(word, this.words, this.used) || this.wordBefore(word)?.term === 'called',
    )
    return findNewName(this.words, this.used) ?? takenName
  }

  /** Marks a word as used and its slot as filled. Returns the word's normalized value, such as `8G` for "8 gigs". */
  take(word: Word, place: string | undefined = word.thing?.kind): string {
    this.used.add(word)
    this.emptyPlaces.delete(place ?? '')
    this.guest ??= word.thing?.guest
    return word.thing?.value ?? word.text
  }

  /** Like `take`, but returns the word exactly as it was typed. */
  takeText(word: Word, place: string): string {
    this.used.add(word)
    this.emptyPlaces.delete(place)
    return word.text
  }

  /** Takes several words and joins their values. */
  takeList(words: readonly Word[], separator: string): string {
    // Put a weekday before its time of day.
    const isTimeOfDay = ({ thing }: Word): number => Number(thing?.kind === 'time' && /\d/.test(thing.value))
    const ordered = words.toSorted((a, b) => isTimeOfDay(a) - isTimeOfDay(b))
    return ordered.map((word) => this.take(word)).join(separator)
  }
}
