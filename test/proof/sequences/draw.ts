/**
 * Draws lines that have to do with each other from the examples of the catalogue.
 *
 * The examples name different guests, so few random pairs would meet. A topic selects examples by their words and gives them
 * the same names: about db1, `vm stop web1` becomes `vm stop db1`. It never asks the product what a line is about.
 */
import fc from 'fast-check'
import type { Catalogue } from '../../../src/syntax/catalogue.ts'
import { danger, precaution } from './precautions.ts'

/** manners.ts plays these. */
type Manner = 'typed ahead' | 'at once' | 'cancelled' | 'pasted' | 'answered late' | 'declined late'

export interface Sequence {
  manner: Manner
  /** More than are needed, since a line that is refused in its turn is left out. */
  candidates: readonly string[]
  length: number
  /** Whether a destroying line is typed before the precautions that precede it among the candidates. */
  isDangerFirst: boolean
  /**
   * Which line is cancelled, or confirmed late beside a colleague, and how many moments after its card first offers
   * that. Of several questions that were left open, `index` chooses the next to be answered.
   */
  click: { index: number; afterTicks: number }
}

/** These need root, a person, minutes of real time, or the id from an earlier answer. */
const unfitCommands =
  /^(?:node (?:update|sync-time|renew-certificate|rescue|wake)|backup (?:test|verify)|vm device|access realm sync)\b/
/** An example that is refused for such a reason succeeds after another line. */
const passingRefusals = [
  'not-running',
  'already-running',
  'not-drained',
  'is-armed',
  'ha-already-there',
  'ha-not-under',
  'leave-online',
]

const knownGuest = /(?<= |guests:)(?:web1|db1|app1|dns1|ha1)\b/
const createdGuest = /(?<=^(?:vm|ct) (?:create|clone \S+) (?:name:)?)\w+\b(?!:)/

function listExamples({ entries }: Catalogue): string[][] {
  return entries
    .filter(
      ({ path, file }) => path === file && /^(?:vm|ct|ha|storage|backup|node|drill|cluster|ceph|access) /.test(path),
    )
    .filter(({ path, command }) => !unfitCommands.test(path) && command.risk !== 'reads')
    .map(({ command }) =>
      command.examples
        .filter(({ plans, refuses = '', input }) => plans || passingRefusals.includes(refuses) || needsNoJob(input))
        .map(({ input }) => input.replace(createdGuest, 'new1').replace(/\b(?:before-upgrade|clean)\b/, 'clean'))
        // A directory's account would need a person to enter its password.
        .map((line) => line.replace(/ bind:\S+/, '')),
    )
}

/** Without guests, a group is only stored in Quorum. A cluster that is on has nothing to start. */
const needsNoJob = (line: string): boolean => /^(?:ha group create databases|cluster start)/.test(line)

export function drawSequences(catalogue: Catalogue): fc.Arbitrary<Sequence> {
  const examples = listExamples(catalogue)

  /** Each command is equally likely, however many examples it has. */
  function drawLine(pattern: RegExp): fc.Arbitrary<string> {
    const byCommand = examples.map((lines) => lines.filter((line) => pattern.test(line)))
    return fc.oneof(...byCommand.filter((lines) => lines.length > 0).map((lines) => fc.constantFrom(...lines)))
  }
  const drawLines = (...patterns: RegExp[]): fc.Arbitrary<string[]> =>
    fc.uniqueArray(fc.oneof(...patterns.map(drawLine)), { minLength: 8, maxLength: 8 })
  const beginWith = (pattern: RegExp, rest: fc.Arbitrary<string[]>): fc.Arbitrary<string[]> =>
    fc.tuple(drawLine(pattern), rest).map(([first, lines]) => [first, ...lines])
  const rename = (drawn: fc.Arbitrary<string[]>, pattern: RegExp, ...names: string[]): fc.Arbitrary<string[]> =>
    fc.tuple(drawn, fc.constantFrom(...names)).map(([lines, name]) => lines.map((line) => line.replace(pattern, name)))

  const startsOrMoves = /^vm (?:start|stop|shutdown|migrate) \w+(?: |$)/
  const group = /\b(?:ha-rule|grupoHA|web|databases)\b/
  const guestLines = drawLines(knownGuest, knownGuest, knownGuest, startsOrMoves)
  const groupLines = drawLines(group, /^ha /, startsOrMoves)
  const storageLines = drawLines(/^storage /, /NASAccess|\.iso|^backup /)

  const everydayLines = fc.oneof(
    { arbitrary: rename(guestLines, knownGuest, 'web1', 'db1', 'app1', 'dns1', 'ha1'), weight: 3 },
    drawLines(/tag:lab|node:pve1|tags:/, / (?:web1|db1)\b/),
    { arbitrary: rename(beginWith(createdGuest, guestLines), knownGuest, 'new1'), weight: 2 },
    rename(groupLines, knownGuest, 'ha1', 'ha3'),
    rename(rename(beginWith(/^ha group create/, groupLines), group, 'web'), knownGuest, 'ha1'),
    fc.oneof(storageLines, rename(beginWith(/^storage add isos/, storageLines), /(?<=[ :])NASAccess/, 'isos')),
    rename(drawLines(/^node /, /pve\d/, createdGuest), /\bpve[23]\b/, 'pve2', 'pve3'),
  )

  /** Puts some lines first, or second after one of the others. */
  const insert = (inserted: fc.Arbitrary<string[]>, others: fc.Arbitrary<string[]>): fc.Arbitrary<string[]> =>
    fc.tuple(inserted, others, fc.nat(1)).map(([some, lines, index]) => lines.toSpliced(index, 0, ...some))
  const drawInOrder = (...patterns: RegExp[]): fc.Arbitrary<string[]> => fc.tuple(...patterns.map(drawLine))

  const aboutPve1 = rename(
    drawLines(knownGuest, startsOrMoves, /^ha /, /^(?:node|drill) /),
    knownGuest,
    'web1',
    'db1',
    'ha1',
  )
  const onCeph = rename(drawLines(/^vm .*\bStorage\b/, /^storage /, /^node /), /\bStorage\b/, 'ceph')
  const accessLines = drawLines(/^access (?:grant|revoke)/, /^access /, /^vm (?:delete|set|clone) (?:web1|db1)/)
  const clusterLines = fc.oneof(
    insert(drawInOrder(/^drill run/), aboutPve1),
    insert(drawInOrder(/^cluster shutdown/, /^cluster start/), guestLines),
    insert(drawInOrder(/^node shutdown pve3/, /^cluster remove/), drawLines(/^node /, /^ha /, /pve\d/)),
    insert(drawInOrder(/^ceph /), onCeph),
    insert(drawInOrder(/^access /), rename(accessLines, /(?<=^access realm \w+ )\w+/, 'school')),
  )

  // The danger comes last here, because no precaution would succeed after `vm delete`. The snapshot `clean` exists
  // already.
  const precautions = fc.uniqueArray(drawLine(precaution), { minLength: 1, maxLength: 2 })
  const dangerLines = fc
    .tuple(fc.array(drawLine(knownGuest), { maxLength: 1 }), precautions, drawLine(danger))
    .map(([before, saving, destroying]) => {
      const guest = danger.exec(destroying)![1]!
      // Of the guests that are destroyed, only db1 has the tag.
      const source = guest === 'db1' ? /debian-12-template/ : /debian-12-template|tag:lab/
      const renamed = saving.map((line) => line.replace(/\bclean\b/, 'safe').replace(source, guest))
      return [...before, ...renamed, destroying].map((line) => line.replace(knownGuest, guest))
    })

  const separately: Manner[] = ['typed ahead', 'at once', 'answered late']
  const click = fc.record({ index: fc.nat(11), afterTicks: fc.constantFrom(0, 1, 2, 3, 5, 8) })
  const related = fc.record({
    manner: fc.constantFrom<Manner>(
      ...separately,
      ...separately,
      'cancelled',
      'cancelled',
      'pasted',
      'pasted',
      'declined late',
    ),
    candidates: fc.oneof({ arbitrary: everydayLines, weight: 5 }, clusterLines),
    length: fc.constantFrom(2, 2, 3, 4),
    isDangerFirst: fc.constant(false),
    click,
  })
  const reminded = fc.record({
    manner: fc.constantFrom(...separately),
    candidates: dangerLines,
    length: fc.constant(4),
    isDangerFirst: fc.constant(true),
    click,
  })
  return fc.noBias(fc.oneof({ arbitrary: related, weight: 9 }, reminded))
}
