/**
 * Draws lines that have to do with each other from the examples of the catalogue.
 *
 * The examples name different guests, so few random pairs would meet. A topic selects examples by their words and gives them
 * the same names: about db1, `vm stop web1` becomes `vm stop db1`. It never asks the product what a line is about.
 */
import fc from 'fast-check'
import type { Catalogue } from '../../../src/syntax/catalogue.ts'

export const manners = ['typed ahead', 'at once', 'cancelled'] as const

export interface Sequence {
  manner: (typeof manners)[number]
  /** More than are needed, since a line that is refused in its turn is left out. */
  candidates: readonly string[]
  length: number
  /** Which line is cancelled, or confirmed late beside a colleague, and how many moments after its card first offers that. */
  click: { index: number; afterTicks: number }
}

/** These need root, a person, or minutes of real time. */
const unfitCommands = /^(?:node (?:update|sync-time|renew-certificate|rescue|wake)|backup (?:test|verify)|vm device)\b/
/** An example that is refused for such a reason succeeds after another line. */
const passingRefusals = [
  'not-running',
  'already-running',
  'not-drained',
  'is-armed',
  'ha-already-there',
  'ha-not-under',
]

const knownGuest = /(?<= |guests:)(?:web1|db1|app1|dns1|ha1)\b/
const createdGuest = /(?<=^(?:vm|ct) (?:create|clone \S+) (?:name:)?)\w+/

function listExamples({ entries }: Catalogue): string[][] {
  return entries
    .filter(({ path, file }) => path === file && /^(?:vm|ct|ha|storage|backup|node) /.test(path))
    .filter(({ path, command }) => !unfitCommands.test(path) && command.risk !== 'reads')
    .map(({ command }) =>
      command.examples
        .filter(({ plans, refuses = '', input }) => plans || passingRefusals.includes(refuses) || isGroupDraft(input))
        .map(({ input }) => input.replace(createdGuest, 'new1').replace(/\b(?:before-upgrade|clean)\b/, 'clean')),
    )
}

/** Without guests, a group is only stored in Quorum. */
const isGroupDraft = (line: string): boolean => line.startsWith('ha group create databases')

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

  const candidates = fc.oneof(
    { arbitrary: rename(guestLines, knownGuest, 'web1', 'db1', 'app1', 'dns1', 'ha1'), weight: 3 },
    drawLines(/tag:lab|node:pve1|tags:/, / (?:web1|db1)\b/),
    { arbitrary: rename(beginWith(createdGuest, guestLines), knownGuest, 'new1'), weight: 2 },
    rename(groupLines, knownGuest, 'ha1', 'ha3'),
    rename(rename(beginWith(/^ha group create/, groupLines), group, 'web'), knownGuest, 'ha1'),
    fc.oneof(storageLines, rename(beginWith(/^storage add isos/, storageLines), /(?<=[ :])NASAccess/, 'isos')),
    rename(drawLines(/^node /, /pve\d/, createdGuest), /\bpve[23]\b/, 'pve2', 'pve3'),
  )
  return fc.noBias(
    fc.record({
      manner: fc.constantFrom(...manners),
      candidates,
      length: fc.constantFrom(2, 2, 3, 4),
      click: fc.record({ index: fc.nat(11), afterTicks: fc.constantFrom(0, 1, 2, 3, 5, 8) }),
    }),
  )
}
