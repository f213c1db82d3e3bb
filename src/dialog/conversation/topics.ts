/** Names what the sentence before was about, where a line only says "one" or has a bare amount. */
import { normalizeWord } from '../../core/normalize-word.ts'
import { append, type Reader } from './completion.ts'
import { anyOf } from './markers.ts'

/** The word for each term that a line can leave out. */
const countedTopics = new Map(
  Object.entries({ backup: 'backup', backups: 'backup', snapshot: 'snapshot', snapshots: 'snapshot' }),
)
const measuredTopics = new Map(Object.entries({ memory: 'ram', cores: 'cores', disk: 'disk', space: 'disk' }))

const makingVerbs = anyOf('take, make, do, run, create, start, haz, hacer, saca, toma, crea, lanza, genera')
const one = anyOf('(?:a new|a fresh|another) one, one, another, un[oa](?: nuev[oa])?, otr[oa]')
/** Before any other word, "one" and "una" count or begin something else: "haz una copia". */
const afterOne =
  anyOf(`now, right, please, on, at, this, and, called, named, before, just, first, so, for, of, then, tonight, tomorrow,
  ahora, ahorita, ya, el, y, que, llamad[oa], antes, de, a, para, por, porfa, entonces, manana, esta`)

const onePattern = new RegExp(`(?<=\\b(?:${makingVerbs})(?:me|le)? )(?:${one})(?= ?(?:$|[?!.,]| (?:${afterOne})\\b))`)

/** After "when was the last backup", "take one" is "take a backup". After "how many cores", "make it 4" is "make it 4 cores". */
export function withTopic(text: string, previous: string, reader: Reader): string {
  const findTopic = (topics: ReadonlyMap<string, string>): string | undefined =>
    reader.read(previous).words.flatMap(({ term }) => topics.get(term) ?? [])[0]

  const match = onePattern.exec(normalizeWord(text))
  const counted = findTopic(countedTopics)
  if (match && counted) return `${text.slice(0, match.index)}a ${counted}${text.slice(match.index + match[0].length)}`

  const measured = findTopic(measuredTopics)
  const { verdict, readings } = reader.interpret(text)
  // "Create a vm with 8G" means the same after any question.
  const standsAlone =
    verdict === 'sure' && (!readings[0]!.isIncomplete || !('guest' in readings[0]!.entry.command.args.shape))
  if (measured === undefined || standsAlone) return text

  const { words } = reader.read(text)
  const bareKinds = { ram: ['size', 'number'], cores: ['number'] }[measured] ?? ['size']
  const hasBareAmount = words.some(({ thing }) => bareKinds.includes(thing?.kind ?? ''))
  const isChange = words.some(({ form, term }) => form === 'imperative' || term === 'more')

  // In a reason, "full" and "filled" have the term `space` too.
  const hasOwnTopic = words.some(
    ({ term, thing, clause }) => thing?.guest || (measuredTopics.has(term) && (term !== 'space' || clause === 0)),
  )
  return hasBareAmount && isChange && !hasOwnTopic ? append(text, measured, reader) : text
}
