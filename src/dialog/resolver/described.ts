/** Finds the ISO image or template that some words describe, since nobody types `ubuntu-24.04-live-server-amd64.iso`. */
import type { Command } from '../../core/command.ts'
import type { Inventory } from '../../core/conversation.ts'
import { describeArg } from '../../core/values/args.ts'
import type { Sentence } from './sentence.ts'
import type { WordPool } from './word-pool.ts'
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

export const listTemplates = ({ guests }: Inventory): string[] =>
  guests.filter(({ template }) => template).map(({ name }) => name)

/** "Turn web into a template" has no source. */
const conversionPattern = /(?:into|(?<!basad[oa] )en) (?:a |una )?(?:template|plantilla)/i

/** The argument for "the debian iso" or "the template", if only one fits. A template comes before an ISO image that fits no better. */
export function takeSource(
  { args: { shape } }: Command,
  pool: WordPool,
  { sentence, inventory }: { sentence: Sentence; inventory: Inventory },
): Record<string, string> {
  const says = (kind: string): boolean => pool.words.some(({ term, thing }) => term === kind || thing?.kind === kind)
  const template = ['template', 'source'].find((name) => name in shape && describeArg(shape[name]).kind === 'guest')
  const isNamed = pool.listEntities(template === 'source' ? ['guest', 'template'] : ['template']).length > 0

  const sources: { name: string; kind: string; all: readonly string[] }[] = []
  if (template && !isNamed && !says('iso') && !conversionPattern.test(sentence.text))
    sources.push({ name: template, kind: 'template', all: listTemplates(inventory) })
  if ('iso' in shape && !says('template')) sources.push({ name: 'iso', kind: 'iso', all: inventory.listed?.iso ?? [] })

  const isBare = (kind: string): boolean => says(kind) && !says('system') && pool.listEntities([kind]).length === 0
  const unused = pool.listUnused(() => true)
  const [best] = sources
    .map((source) => ({ ...source, ...findDescribed(unused, source.all) }))
    .filter(({ kind, names }) => names.length > 0 || isBare(kind))
    .sort((a, b) => b.words.length - a.words.length)
  const [only, second] = best?.names.length ? best.names : (best?.all ?? [])
  if (!best || only === undefined || second !== undefined) return {}

  for (const word of [...best.words, ...unused.filter(({ term }) => term === best.kind)]) pool.take(word, best.kind)
  pool.emptyPlaces.delete(best.name === 'source' ? 'guest' : 'system')
  return { [best.name]: only }
}
