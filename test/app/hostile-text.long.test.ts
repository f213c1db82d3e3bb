import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseSync, Visitor } from 'oxc-parser'
import { expect, test } from 'vitest'
import { loadCatalogue } from '../../src/app/runtime.ts'
import { redact } from '../../src/core/redact.ts'
import { interpret } from '../../src/dialog/resolver/interpret.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))

/** Repeated, each of these makes some careless pattern begin at every character and read on to the end. */
const repeated = [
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
  'a-',
  'a.',
  'a:',
  'a ',
  'a@',
  'a+',
  '0.',
  '--',
  '--a-',
  '\n ',
  '`a',
  '<http://',
  'http://',
  'a@a!a',
  'token_',
  'sha1a.',
  'ssh-a.',
  'eyJaaaaaaaaa-',
  'vm-',
  '-----BEGIN A',
  '&amp;',
]
const texts = repeated.map((part) => `${part.repeat(10_000 / part.length)}\u0001`)
const maxMs = 15

function cpuMsOf(work: () => unknown): number {
  const start = process.cpuUsage().user
  work()
  return (process.cpuUsage().user - start) / 1000
}

/**
 * A careless pattern shows how fast the machine is at this moment, which on a shared one changes from second to second.
 */
const carelessMs = () => cpuMsOf(() => `${'-'.repeat(10_000)}\u0001`.replace(/-+$/g, ''))

/**
 * Whether one of the texts takes, five times in a row, over `maxMs` and over an eighth of the careless pattern's time.
 */
function isSlow(work: (text: string) => unknown): boolean {
  const takesLong = (text: string) => {
    const ms = cpuMsOf(() => work(text))
    return ms > maxMs && ms > carelessMs() / 8
  }
  return texts.some((text) => Array(5).fill(text).every(takesLong))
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
  const slow = patterns().filter(({ pattern }) => isSlow((text) => text.replace(pattern, '')))
  expect(slow.map(({ place }) => place)).toEqual(matchesNames)
})

test('secrets are found and questions understood without delay', async () => {
  const catalogue = await loadCatalogue()
  const understand = (text: string) => interpret(text, catalogue)
  understand('hello')

  expect(isSlow(redact)).toBe(false)
  expect(isSlow(understand)).toBe(false)
})
