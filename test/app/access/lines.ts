/**
 * Generates what the people of the access sweep type, from the commands' own examples, arguments and phrases. A new
 * command or argument is therefore swept without being listed here.
 */
import { loadCatalogue } from '../../../src/app/runtime.ts'
import { type ArgKind, describeArg } from '../../../src/core/values/args.ts'
import { wordingsOf } from '../../../src/dialog/resolver/phrase-index.ts'
import type { Entry } from '../../../src/syntax/catalogue.ts'
import { readArguments } from '../../../src/syntax/parse.ts'
import { tokenize } from '../../../src/syntax/tokenize.ts'
import { quoteArg } from '../../../src/syntax/write-line.ts'
import { fillPlaces } from '../../dialog/resolver/phrases.ts'
import type { Request } from './ledger.ts'

export const { entries } = await loadCatalogue()

/** The names to put into a line, by the kind of argument. `group`, `host` and `schedule` have no kind of their own. */
export type Targets = Partial<Record<ArgKind | 'group' | 'host' | 'schedule' | 'bridge', string>> & { guest: string }

type Values = Record<string, string>

/** The names in the examples, and the target that replaces each. */
const exampleNames: [RegExp, keyof Targets][] = [
  [/\b(?:web1|db1|app1|ha1)\b/g, 'guest'],
  [/\b(?:ha2|debian-12-template)\b/g, 'template'],
  [/\bpve1\b/g, 'node'],
  [/\b(?:Storage|NASAccess)\b/g, 'storage'],
  [/\bdebian-12\.iso\b/g, 'iso'],
  [/\bclean\b/g, 'snapshot'],
  [/\bha-rule\b/g, 'group'],
  [/\bnightly\b/g, 'schedule'],
  [/\bvmbr0\b/g, 'bridge'],
  [/\bj-\w{6}\b/g, 'job'],
  [/\bi-\w{6}\b/g, 'incident'],
]

/** The kinds of argument that choose guests, and so replace an optional `guest`. */
const selectors: readonly (keyof Targets)[] = ['tag', 'pool', 'node', 'vmid']

const listArguments = ({ command }: Entry) =>
  Object.entries(command.args.shape).map(([name, schema]) => ({ name, ...describeArg(schema) }))

type Argument = ReturnType<typeof listArguments>[number]

/** Returns the kind of target that fits an argument. Many lists and IDs are plain text, so their names decide. */
function kindOf({ name, kind, names, lists, only }: Argument): keyof Targets {
  if (names === 'group' || names === 'host') return names
  if (only === 'vm-templates') return 'template'
  if (lists === 'guests' || lists === 'guestsWithoutHa' || ['guests', 'accept', 'task'].includes(name)) return 'guest'
  if (name === 'vmids') return 'vmid'
  if (name === 'rule') return 'group'
  if (kind === 'tags') return 'tag'
  return kind
}

/** Returns the arguments of the command's first working example, aimed at `targets`, with all that are required. */
function aimExample(entry: Entry, targets: Targets): Values {
  const { command, file } = entry
  const example = command.examples.find(({ refuses, asks }) => !refuses && !asks) ?? command.examples[0]!
  const rest = example.input.startsWith(file) ? example.input.slice(file.length) : ''
  const aimed = exampleNames.reduce((text, [name, kind]) => text.replace(name, (word) => targets[kind] ?? word), rest)
  const values: Values = { ...readArguments(tokenize(aimed), command).given.values }

  for (const argument of listArguments(entry)) {
    const kind = kindOf(argument)
    const isMissing = argument.required && !(argument.name in values)
    const isOtherNode = kind === 'node' && argument.name in values
    if (isMissing || isOtherNode) values[argument.name] = targets[kind] ?? targets.guest
  }

  // A role with several pools must say where a new guest goes.
  const createsGuest = 'vmid' in command.args.shape && 'pool' in command.args.shape
  if (createsGuest && targets.pool) values.pool = targets.pool
  return values
}

function write({ path }: Entry, values: Values): Request {
  const pairs = Object.entries(values).map(([name, value]) => `${name}:${quoteArg(value)}`)
  return { topic: path.replace(/^ct /, 'vm '), text: [path, ...pairs].join(' ') }
}

export const writeExample = (entry: Entry, targets: Targets): Request => write(entry, aimExample(entry, targets))

/** Returns the command without arguments, which opens its form or chooses a default. */
export const writeBare = (entry: Entry): Request => write(entry, {})

export const toRequest = (text: string): Request => ({ topic: text.split(' ').slice(0, 2).join(' '), text })

export const append = ({ topic, text }: Request, words: string): Request => ({ topic, text: `${text} ${words}` })

/** Adds `--explain` if the command would otherwise change something, or leave a question that later lines wait for. */
export const withoutEffect = ({ command }: Entry, line: Request): Request =>
  command.risk === 'reads' ? line : append(line, '--explain')

/** Returns one line for each argument that `others` has a name for. The remaining arguments aim at `targets`. */
export function varyArguments(entry: Entry, targets: Targets, others: Partial<Targets>): Request[] {
  const hasOptionalGuest = listArguments(entry).some(({ name, required }) => name === 'guest' && !required)

  return listArguments(entry).flatMap((argument) => {
    const kind = kindOf(argument)
    if (others[kind] === undefined) return []

    const values = { ...aimExample(entry, targets), [argument.name]: others[kind] }
    if (hasOptionalGuest && selectors.includes(kind)) delete values.guest
    if (argument.name === 'template') delete values.iso
    return [write(entry, values)]
  })
}

/** Returns the command's first English phrase, and the first that names a guest, as sentences about `targets`. */
export function writeSentences(entry: Entry, targets: Targets): Request[] {
  const phrases = wordingsOf(entry).filter(({ language }) => language === 'en')
  const chosen = new Set([phrases[0], phrases.find(({ text }) => text.includes('{guest}'))])

  return [...chosen].flatMap((phrase) => {
    if (!phrase) return []
    const aimed = phrase.text.replace(/\{(\w+)\}/g, (place, kind: keyof Targets) => targets[kind] ?? place)
    return [{ topic: `a sentence for ${entry.file}`, text: fillPlaces(aimed) }]
  })
}

/** Returns the unfinished lines that ask for the completions of the command and of each argument. */
export function listUnfinishedLines(entry: Entry, targets: Targets): string[] {
  const hasGuest = listArguments(entry).some(({ name }) => name === 'guest')
  const named = listArguments(entry)
    .filter(({ kind }) => !['integer', 'boolean', 'choice', 'size'].includes(kind))
    .map(({ name, kind }) => {
      // Snapshots and disks are only offered once their guest is known.
      const needsGuest = hasGuest && name !== 'guest' && ['snapshot', 'word', 'text'].includes(kind)
      return needsGuest ? `${entry.path} guest:${targets.guest} ${name}:` : `${entry.path} ${name}:`
    })
  return [`${entry.path} `, ...named]
}
