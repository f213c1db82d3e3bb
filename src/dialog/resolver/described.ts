/** Finds the ISO image or template that some words describe, since nobody types `ubuntu-24.04-live-server-amd64.iso`. */
import { isUnknown, type Word } from './words.ts'

const splitIntoParts = (text: string): string[] =>
  text
    .toLowerCase()
    .replace('windows', 'win')
    .match(/[a-z]+|\d+/g) ?? []

/** The names that fit the words best, and those words. Each part of a word must be in the name: "windows 11" fits `Win11.iso`. */
export function findDescribed(words: readonly Word[], names: readonly string[]): { names: string[]; words: Word[] } {
  const isTelling = (word: Word): boolean =>
    ['system', 'iso'].includes(word.thing?.kind ?? '') || /^20\d\d$/.test(word.text) || isUnknown(word)
  const isVersion = (word: Word): boolean => word.thing?.kind === 'number' || /^(?:server|live)$/i.test(word.text)
  const candidates = words.filter((word) => !word.isNewName && (isTelling(word) || isVersion(word)))

  const fits = names.map((name) => {
    const parts = splitIntoParts(name)
    const fitting = candidates.filter(({ text, thing }) =>
      splitIntoParts(thing?.kind === 'system' ? thing.value : text).every((part) => parts.includes(part)),
    )
    return { name, words: fitting.some((word) => isTelling(word) && word.text.length > 2) ? fitting : [] }
  })
  const most = Math.max(1, ...fits.map((fit) => fit.words.length))
  const best = fits.filter((fit) => fit.words.length === most)
  return { names: best.map(({ name }) => name), words: best[0]?.words ?? [] }
}
