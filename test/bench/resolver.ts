import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { loadCatalogue } from '../../src/app/runtime.ts'
import { completeLine, type TurnContext } from '../../src/dialog/conversation/complete-line.ts'
import { createReader } from '../../src/dialog/conversation/completion.ts'
import { warmUpResolver } from '../../src/dialog/conversation/warm-up.ts'
import { languageOfLine } from '../../src/dialog/resolver/guess-line.ts'
import type { Catalogue } from '../../src/syntax/catalogue.ts'
import { parseLine } from '../../src/syntax/parse-line.ts'
import { inventory as small } from '../dialog/resolver/inventory.ts'
import { type Figure, median, named, percentiles, round } from './figures.ts'

const guestCount = 10_000
/** Of HA groups, ISO images, pools and tags each. */
const listLength = 100
const startCount = 9
const firstSentence = 'please restrat web'
const prefixes = ['web', 'db', 'app', 'mail', 'student-vm', 'backup', 'test', 'runner']

const moreGuests = Array.from({ length: guestCount - small.guests.length }, (_, i) => ({
  ...small.guests[0]!,
  vmid: 10_000 + i,
  name: `${prefixes[i % prefixes.length]}${i}`,
}))
const nameMany = (name: (i: number) => string) => Array.from({ length: listLength }, (_, i) => name(i))
const inventory = {
  ...small,
  guests: [...small.guests, ...moreGuests],
  groups: [...small.groups!, ...nameMany((i) => `rack${i}`).map((name) => ({ ...small.groups![0]!, name }))],
  listed: {
    ...small.listed,
    iso: [...small.listed!.iso!, ...nameMany((i) => `debian-12.${i}.0-amd64-netinst.iso`)],
    pool: [...small.listed!.pool!, ...nameMany((i) => `team${i}`)],
    tag: [...small.listed!.tag!, ...nameMany((i) => `project${i}`)],
  },
}

/** Each line is typed under an open offer, so that it is also tried as a correction and with a subject. */
const conversation: TurnContext = {
  subject: {
    guests: ['db'],
    nodes: [],
    said: 'give db 4G of memory. vm set db memory:4G',
    hosts: ['pve2'],
    list: ['web', 'db'],
    isGone: false,
    hasOtherObject: false,
    isReplaced: async () => false,
  },
  previous: { request: { path: 'vm set', values: { guest: 'db', memory: '4G' } }, isOpen: true },
  offered: [],
}

const letters = (count: number) =>
  Array.from({ length: count }, () => String.fromCharCode(97 + Math.floor(Math.random() * 26))).join('')

/** Many short words are refused by their count, so the slow cases are 60 words that resemble names or commands. */
function nonsense(): string[] {
  const padded = (word: () => string) => Array.from({ length: 60 }, word).join(' ').padEnd(4000)
  return [
    letters(4000),
    Array.from({ length: 666 }, () => letters(5)).join(' '),
    padded(() => letters(65)),
    padded(() => `we${letters(4)}`),
    padded(() => letters(8)),
    padded(
      () => ['restart', 'web', 'vm', 'backup', 'show', '4G', 'disk', 'pve1', 'add'][Math.floor(Math.random() * 9)]!,
    ),
  ]
}

/**
 * From the typed text to the ranked commands. Reading the names and planning are requests to Proxmox, as for any
 * command.
 */
function timeLineMs(line: string, catalogue: Catalogue, names: typeof small = inventory): number {
  const startMs = performance.now()
  languageOfLine(parseLine(line, catalogue), catalogue)
  const reader = createReader({ ...names, guests: [...names.guests] }, catalogue, [])
  reader.interpret(completeLine(line, conversation, reader).sentence)
  return performance.now() - startMs
}

/** Prints what the start of a bot spends on the resolver, and then the time of the first sentence, in milliseconds. */
export async function main(): Promise<void> {
  const catalogue = await loadCatalogue()
  const startMs = performance.now()
  warmUpResolver(catalogue)
  console.log(JSON.stringify([performance.now() - startMs, timeLineMs(firstSentence, catalogue)]))
}

function measureFirstSentence(): Figure {
  const args = ['dist/test/bench/run.js', '--program', 'first-sentence']
  const starts: [number, number][] = Array.from({ length: startCount }, () =>
    JSON.parse(execFileSync(process.execPath, args).toString()),
  )
  const samples = starts.map(([, sentenceMs]) => sentenceMs)
  const p50 = median(samples)

  return {
    name: 'resolver-first',
    what: `the same for the first sentence of a new process, "${firstSentence}"`,
    unit: 'ms',
    samples: samples.length,
    measured: { p50, max: round(Math.max(...samples)), warmUpAtStart: median(starts.map(([warmUpMs]) => warmUpMs)) },
    target: 'p50 < 200 ms',
    holds: p50 < 200,
  }
}

export async function measure(): Promise<Figure[]> {
  const first = measureFirstSentence()
  const catalogue = await loadCatalogue()
  const timeMs = (line: string): number => timeLineMs(line, catalogue)

  timeMs(firstSentence)
  const rows = readFileSync('test/dialog/resolver/tuned.tsv', 'utf8').split('\n')
  const lines = rows.filter((row) => row.includes('\t')).map((row) => row.split('\t')[0]!)
  const measured = percentiles(lines.map(timeMs))
  const withFewNames = percentiles(lines.map((line) => timeLineMs(line, catalogue, small)))

  const nonsenseMs = Array.from({ length: 10 }, nonsense).flat().map(timeMs)
  const slowestMs = round(Math.max(...nonsenseMs))

  return [
    {
      name: 'resolver',
      what: `from an inexact line to its commands, with ${guestCount} guests and ${listLength} each of groups, ISOs, pools and tags`,
      unit: 'ms',
      samples: lines.length,
      measured,
      floor: named(`${small.guests.length} guests`, withFewNames),
      target: 'p95 < 20 ms',
      holds: measured.p95 < 20,
    },
    first,
    {
      name: 'resolver-nonsense',
      what: 'the same for 4,000 characters of nonsense',
      unit: 'ms',
      samples: nonsenseMs.length,
      measured: { ...percentiles(nonsenseMs), max: slowestMs },
      target: 'max < 100 ms',
      holds: slowestMs < 100,
    },
  ]
}
