import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseSync, Visitor } from 'oxc-parser'
import { expect, test } from 'vitest'
import { loadCatalogue } from '../../src/app/runtime.ts'
import { redact } from '../../src/core/redact.ts'
import { interpret } from '../../src/core/resolver/interpret.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))

/** Repeated, each of these makes some careless pattern begin at every character and read on to the end. */
const repeated = [
  ...[
    'a',
    'A',
    '0',
    ' ',
    '\n',
    '-',
    '_',
    '.',
    ':',
    '/',
    '=',
    '@',
    '"',
    "'",
    '`',
    '(',
    '[',
    '<',
    '$',
    ',',
    '!',
    '\uFDD0',
  ],
  ...['a-', 'a.', 'a:', 'a ', 'a@', 'a+', '0.', '--', '--a-', '\n ', '`a', '<http://', 'http://', 'a@a!a', 'token_'],
  ...['sha1a.', 'ssh-a.', 'eyJaaaaaaaaa-', 'vm-', '-----BEGIN A', '&amp;'],
]
const texts = repeated.map((part) => `${part.repeat(10_000 / part.length)}\u0001`)
const mostMs = 15

/** The longest time that the work takes for one of the texts, as the best of three tries: a pause of the machine does not count. */
function slowest(work: (text: string) => unknown): number {
  const msFor = (text: string) => {
    const start = process.cpuUsage().user
    work(text)
    return (process.cpuUsage().user - start) / 1000
  }
  return Math.max(...texts.map((text) => (msFor(text) < mostMs ? 0 : Math.min(msFor(text), msFor(text)))))
}

/** Every pattern that is written in the product, but those for its own configuration and for the simulated cluster. */
function patterns(): { place: string; pattern: RegExp }[] {
  const files = ['src', 'commands', 'workers'].flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((path) => `${folder}/${path}`),
  )
  return files
    .filter((path) => path.endsWith('.ts') && !/^src\/(?:config|simulator)\//.test(path))
    .flatMap((path) => {
      const found: { place: string; pattern: RegExp }[] = []
      const add = ({ pattern, flags }: { pattern: string; flags: string }) =>
        found.push({ place: `${path}: /${pattern}/`, pattern: new RegExp(pattern, `${flags.replace('g', '')}g`) })
      new Visitor({ Literal: (node) => void ('regex' in node && add(node.regex)) }).visit(
        parseSync(path, readFileSync(join(root, path), 'utf8')).program,
      )
      return found
    })
}

/** Matched only with a name of at most 15 characters. */
const matchesNames = ['commands/cluster/create.ts: /-+$/']

test('no pattern keeps the process busy, whatever somebody writes', () => {
  const slow = patterns().filter(({ pattern }) => slowest((text) => text.replace(pattern, '')) > mostMs)
  expect(slow.map(({ place }) => place)).toEqual(matchesNames)
})

test('secrets are found and questions understood without delay', async () => {
  const catalogue = await loadCatalogue()
  const understand = (text: string) => interpret(text, catalogue)
  understand('hello')

  expect([slowest(redact), slowest(understand)].filter((ms) => ms > mostMs)).toEqual([])
})
