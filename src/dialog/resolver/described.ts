/**
 * Finds the ISO image or template that a user describes loosely, since no one types
 * `ubuntu-24.04-live-server-amd64.iso`. In "create a vm from the ubuntu iso", for example, we match "ubuntu" against
 * the names of the cluster's ISO images.
 */
import type { Command } from '../../core/command.ts'
import type { Inventory } from '../../core/conversation.ts'
import { describeArg } from '../../core/values/args.ts'
import type { Sentence } from './sentence.ts'
import type { WordPool } from './word-pool.ts'
import { isUnknown, type Word } from './words.ts'

/** Splits text into runs of letters and of digits, so that `Win11.iso` becomes `win`, `11` and `iso`. */
const splitIntoParts = (text: string): string[] =>
  text
    .toLowerCase()
    .replace('windows', 'win')
    .match(/[a-z]+|\d+/g) ?? []

/**
 * Returns the names that match the most words, and those words. A word matches if all of its parts occur in the name,
 * so "windows 11" matches `Win11.iso`.
 */
export function findDescribed(words: readonly Word[], names: readonly string[]): { names: string[]; words: Word[] } {
  // At least one distinctive word must match, such as an OS name or a year. A version alone only narrows the choice.
  const isDistinctive = (word: Word): boolean =>
    ['system', 'iso'].includes(word.thing?.kind ?? '') || /^20\d\d$/.test(word.text) || isUnknown(word)
  const isVersion = (word: Word): boolean => word.thing?.kind === 'number' || /^(?:server|live)$/i.test(word.text)
  const candidates = words.filter((word) => !word.isNewName && (isDistinctive(word) || isVersion(word)))

  const fits = names.map((name) => {
    const parts = splitIntoParts(name)
    const fitting = candidates.filter(({ text, thing }) =>
      splitIntoParts(thing?.kind === 'system' ? thing.value : text).every((part) => parts.includes(part)),
    )
    return { name, words: fitting.some((word) => isDistinctive(word) && word.text.length > 2) ? fitting : [] }
  })
  const maxMatchedWords = Math.max(1, ...fits.map((fit) => fit.words.length))
  const best = fits.filter((fit) => fit.words.length === maxMatchedWords)
  return { names: best.map(({ name }) => name), words: best[0]?.words ?? [] }
}

export const listTemplates = ({ guests }: Inventory): string[] =>
  guests.filter(({ template }) => template).map(({ name }) => name)

/** Matches "turn web into a template", where the template is the result and not a source. */
const conversionPattern = /(?:into|(?<!basad[oa] )en) (?:a |una )?(?:template|plantilla)/i

/**
 * Returns the argument for a phrase such as "the debian iso" or "the template", and marks its words as used. Returns an
 * empty object unless exactly one source fits. If a template and an ISO image match equally well, the template wins.
 */
export function takeSource(
  { args: { shape } }: Command,
  pool: WordPool,
  { sentence, inventory }: { sentence: Sentence; inventory: Inventory },
): Record<string, string> {
  const mentions = (kind: string): boolean =>
    pool.words.some(({ term, thing }) => term === kind || thing?.kind === kind)
  // Work out what to search: templates, ISO images or both. Skip templates if the sentence names one exactly.
  const templateArgument = ['template', 'source'].find(
    (name) => name in shape && describeArg(shape[name]).kind === 'guest',
  )
  const isNamed = pool.listEntities(templateArgument === 'source' ? ['guest', 'template'] : ['template']).length > 0

  const sources: { name: string; kind: string; all: readonly string[] }[] = []
  if (templateArgument && !isNamed && !mentions('iso') && !conversionPattern.test(sentence.text))
    sources.push({ name: templateArgument, kind: 'template', all: listTemplates(inventory) })
  if ('iso' in shape && !mentions('template'))
    sources.push({ name: 'iso', kind: 'iso', all: inventory.listed?.iso ?? [] })

  // A bare "the iso" or "the template" has no description, so it only works if the cluster has exactly one.
  const isBare = (kind: string): boolean =>
    mentions(kind) && !mentions('system') && pool.listEntities([kind]).length === 0
  // Pick the kind of source that matches the most words, and require a single name of that kind.
  const unused = pool.listUnused(() => true)
  const [best] = sources
    .map((source) => ({ ...source, ...findDescribed(unused, source.all) }))
    .filter(({ kind, names }) => names.length > 0 || isBare(kind))
    .sort((a, b) => b.words.length - a.words.length)
  const [only, second] = best?.names.length ? best.names : (best?.all ?? [])
  if (!best || only === undefined || second !== undefined) return {}

  for (const word of [...best.words, ...unused.filter(({ term }) => term === best.kind)]) pool.take(word, best.kind)
  // The source also satisfies the phrase's `{guest}` or `{system}` slot, so the match isn't penalized for leaving it
  // empty.
  pool.emptyPlaces.delete(best.name === 'source' ? 'guest' : 'system')
  return { [best.name]: only }
}
