import type { Catalogue, Entry } from './catalogue.ts'
import { closestMatches } from './closest-matches.ts'
import type { Risk } from './command.ts'
import type { Token } from './parse.ts'
import { plain } from './plain.ts'

/** Words that people use for the same thing. They only lead to suggestions; `aliases` are what is taken as typed. */
const synonyms: readonly (readonly string[])[] = [
  ['create', 'new', 'make', 'add'],
  ['delete', 'remove', 'destroy', 'erase', 'rm'],
  ['show', 'info', 'get', 'describe', 'view', 'status', 'config'],
  ['list', 'ls', 'all'],
  ['start', 'boot', 'poweron'],
  ['stop', 'kill', 'poweroff'],
  ['shutdown', 'halt'],
  ['reboot', 'restart'],
  ['migrate', 'move'],
  ['update', 'set', 'edit', 'change', 'modify'],
]

/** All words with the meaning of this one, itself included. */
export const wordsLike = (word: string): readonly string[] => synonyms.find((words) => words.includes(word)) ?? [word]

/** Spanish verbs as people say them, and the alias that commands have for each. */
const spanishVerbs: readonly (readonly [RegExp, string])[] = [
  [/^(?:crea|creo|nuev[ao])$/, 'crear'],
  [/^(?:encender|enciend[eo]|prender?|inici[ao]|arrancar?)$/, 'iniciar'],
  [/^apag[ao]$/, 'apagar'],
  [/^(?:deten|parar)$/, 'detener'],
  [/^reinici[ao]$/, 'reiniciar'],
  [/^(?:mover|muev[eo]|migr[ao])$/, 'migrar'],
  [/^(?:borr|elimin)[ao]$/, 'eliminar'],
  [/^clon[ao]$/, 'clonar'],
  [/^(?:anadir|agreg[ao])$/, 'agregar'],
]

export const aliasOfVerb = (word: string): string => spanishVerbs.find(([pattern]) => pattern.test(word))?.[1] ?? word

const spanishFiller = /^¿?(?:quiero|necesito|puedo|como|se|por|favor|una?|el|la|los|las|mi|al|del?|llamad[ao])$/
const otherFiller = /^(?:please|an?|the|to|of|virtual)$/

/** What counts in a sentence: of "quiero crear una máquina virtual", "crear máquina". Never empty. */
export function withoutFillers(tokens: readonly Token[]): readonly Token[] {
  const essential = tokens
    .filter(({ text, quoted }) => quoted || !(spanishFiller.test(plain(text)) || otherFiller.test(plain(text))))
    .map((token) => ({ ...token, text: token.text.replace(/^¿|\?$/g, '') || token.text }))
  return essential.length > 0 ? essential : tokens
}

/** Whether a line that is no command should be answered in Spanish, judged by its first two words. */
export function beginsInSpanish(line: string, catalogue: Catalogue): boolean {
  const words = plain(line.slice(0, 80))
    .replace(/^\/?pve\s+/, '')
    .split(/\s+/, 2)
  const aliases = catalogue.entries.flatMap(({ command }) => command.aliases?.es ?? []).map(plain)
  return words.some(
    (word) =>
      word.startsWith('¿') ||
      spanishFiller.test(word) ||
      aliases.includes(aliasOfVerb(word)) ||
      catalogue.groupNamed(word)?.language === 'es',
  )
}

/** Commands that people look for in another place. */
export const elsewhere: Readonly<Record<string, string>> = {
  'vm backup': 'backup run',
  'vm restore': 'backup restore',
  'vm rename': 'vm set',
  'node start': 'node wake',
  'ha group': 'ha group list',
  'drill start': 'drill run',
}

const risks: readonly Risk[] = ['reads', 'changes', 'endangers', 'destroys']
const riskOf = ({ command }: Entry): number => risks.indexOf(command.risk)

/**
 * What might have been meant by a line that begins with no command, the closest first. Nothing is suggested that risks
 * more than the closest one does.
 */
export function suggestCommands(tokens: readonly Token[], catalogue: Catalogue): { unknown: string; near: string[] } {
  const [first = '', second = ''] = tokens.map(({ text }) => plain(text))
  const both = second === '' ? first : `${first} ${second}`
  const group = catalogue.groupNamed(first)?.name
  if (group !== undefined) return { unknown: both, near: paths(inGroup(group, aliasOfVerb(second), catalogue)) }
  const joined = catalogue.entries.find(({ path }) => plain(path).replaceAll(' ', '') === first)
  if (joined) return { unknown: first, near: [joined.path] }
  const singular = second.replace(/s$/, '')
  const swapped =
    catalogue.spellings.get(`${singular} ${first}`) ?? catalogue.spellings.get(`${singular} ${aliasOfVerb(first)}`)
  if (swapped) return { unknown: both, near: [swapped.entry.path] }
  // Only the group was left out: `start web1`.
  const named = withWord(aliasOfVerb(first), catalogue)
  const [only] = named.length === 1 ? named : named.filter((entry) => entry.group === 'vm')
  if (only) return { unknown: first, near: [only.path] }
  const groups = closestMatches(first, catalogue.groups.keys())
  const completed = groups.flatMap((name) => inGroup(name, second, catalogue))
  if (completed.length > 0) return { unknown: both, near: paths(closest(completed)) }
  const alone = catalogue.entries.filter((entry) => entry.group === undefined)
  const mistyped = closest(nearest(first, alone))
  return { unknown: first, near: mistyped.length > 0 ? paths(mistyped) : groups }
}

const paths = (entries: readonly Entry[]): string[] => entries.map(({ path }) => path)

/** The word that a command ends with, and those that may stand for it. */
const lastWords = ({ path, command }: Entry): string[] => [
  path.split(' ').at(-1)!,
  ...Object.values(command.aliases ?? {}).flatMap((words) => words.map(plain)),
]

/** The commands that end with this word, each file once. */
const withWord = (word: string, { entries }: Catalogue): Entry[] =>
  entries.filter((entry) => entry.path === entry.file && entry.group !== undefined && lastWords(entry).includes(word))

/** What is meant by a word behind a group: the same meaning in other words, or a typing error. */
function inGroup(group: string, typed: string, catalogue: Catalogue): Entry[] {
  if (typed === '') return []
  const [known] = withWord(typed, catalogue)
  // The command's own word for another name: `migrate` for `migrar`.
  const word = known ? lastWords(known)[0]! : typed
  const moved = catalogue.get(elsewhere[`${group} ${word}`] ?? '')
  if (moved) return [moved]
  const entries = catalogue.entries.filter((entry) => entry.group === group)
  const same = wordsLike(word)
  const meant = entries.filter((entry) => lastWords(entry).some((own) => same.includes(own)))
  if (meant.length > 0) return closest(meant.some(hasTwoWords) ? meant.filter(hasTwoWords) : meant)
  // A word that means something is no typing error: `ct reset` does not mean `ct set`.
  const isWord = same.length > 1 || known !== undefined
  return isWord ? [] : closest(nearest(word, entries.filter(hasTwoWords)))
}

/** `vm remove` is about the VM, so it means `vm delete` rather than `vm nic remove`. */
const hasTwoWords = ({ path }: Entry): boolean => path.split(' ').length === 2

/** Commands whose last word is close to this one, the closest first, of equally close ones the one that risks least. */
function nearest(word: string, entries: readonly Entry[]): Entry[] {
  const byRisk = entries.toSorted((a, b) => riskOf(a) - riskOf(b))
  const owners = new Map(byRisk.flatMap((entry) => lastWords(entry).map((own) => [own, entry] as const)))
  return [...new Set(closestMatches(word, owners.keys()).map((own) => owners.get(own)!))]
}

/** Those that risk no more than the first. */
const closest = (entries: readonly Entry[]): Entry[] => entries.filter((entry) => riskOf(entry) <= riskOf(entries[0]!))
