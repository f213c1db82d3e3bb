/** What the steps that complete a line have in common. They only rewrite text: the resolver then reads it like any sentence. */
import type { Inventory } from '../resolver/entities.ts'
import type { Interpretation } from '../resolver/interpret.ts'
import type { Sentence } from '../resolver/sentence.ts'
import type { Word } from '../resolver/words.ts'

/** The resolver, with the names that the person may see. */
export interface Reader {
  inventory: Inventory
  read(text: string): Sentence
  interpret(text: string): Interpretation
}

export interface Completion {
  /** It stands alone, unless Quorum must ask. Then it has a `blank` for the answer. */
  sentence: string
  asks?: { choices: string[]; cause?: 'subject-gone' | 'no-template' }
}

export const isName = ({ thing }: Word): boolean => thing?.guest !== undefined || thing?.kind === 'node'

export const sizeKinds = ['size', 'memory', 'disk']

export const isAmount = ({ thing }: Word): boolean => [...sizeKinds, 'cores'].includes(thing?.kind ?? '')

/** Replaces words in the text that they were read from. The first gets the replacement, and the others are removed. */
export function replaceWords(text: string, words: readonly Word[], replacement: string): string {
  let result = text
  for (const word of words.toSorted((a, b) => b.endIndex - a.endIndex)) {
    const start = text.lastIndexOf(word.text, word.endIndex - word.text.length)
    if (start === -1) continue
    result = result.slice(0, start) + (word === words[0] ? replacement : '') + result.slice(start + word.text.length)
  }
  return result.replace(/ +/g, ' ').trim()
}

/** Adds words at the end of a sentence, before its punctuation. */
export const append = (text: string, words: string): string => {
  const end = text.split('').findLastIndex((character) => !'?!. '.includes(character)) + 1
  return `${text.slice(0, end)} ${words}${text.slice(end)}`
}

/** How well a sentence is understood as a command on this guest or node, from 0 to 1. */
export function scoreWithName(sentence: string, name: string, reader: Reader): number {
  const { verdict, readings } = reader.interpret(sentence)
  const [first] = readings
  if (!first || (verdict !== 'sure' && verdict !== 'partial')) return 0

  const { name: _newName, text: _freeText, ...values } = first.values
  const isTarget = Object.values(values).some((value) => value.toLowerCase().split(',').includes(name.toLowerCase()))
  return isTarget || 'vmids' in values ? first.score : 0
}
