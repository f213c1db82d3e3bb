/** Checks the rules for the texts and definitions of commands and workers that `tsc` cannot check. */
import { readdirSync, readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import type { z } from 'zod'
import { describeArg } from '../../src/core/values/args.ts'
import { en } from '../../src/text/en.ts'
import { es } from '../../src/text/es.ts'
import { catalogue } from './fixtures/harness.ts'

const root = fileURLToPath(new URL('../../', import.meta.url))

const filesBelow = (folder: string) =>
  readdirSync(`${root}${folder}`, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .map((file) => `${folder}/${file}`)

/** Every text below a value, by its path: `refusals.no-node.says`. */
function texts(value: unknown, path = ''): [string, string][] {
  if (typeof value === 'string') return [[path, value]]
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([key, inner]) => texts(inner, path === '' ? key : `${path}.${key}`))
}

interface Piece {
  name: string
  text: { en: { errors?: object; strings?: object; summary?: string }; es: object }
}

const commands = catalogue.entries.filter(({ path, file }) => path === file)
const workerNames = filesBelow('workers')
  .filter((file) => !file.endsWith('.text.ts'))
  .map((file) => basename(file, '.ts'))
const pieces: Piece[] = [
  ...commands.map(({ path, command }) => ({ name: path, text: command.text })),
  ...workerNames.map((name) => ({ name, text: catalogue.worker(name)!.text })),
  ...[...catalogue.groups].map(([name, group]) => ({ name, text: group.text })),
]

test('a worker lists each of its steps once', () => {
  for (const name of workerNames) {
    const { steps, text } = catalogue.worker(name)!
    expect(steps.toSorted(), name).toEqual(Object.keys(text.en.steps).sort())
  }
})

test('no text is empty', () => {
  const all = texts({ en, es, ...Object.fromEntries(pieces.map(({ name, text }) => [name, text])) })
  expect(all.filter(([, text]) => text.trim() === '')).toEqual([])
})

test('the source names every error and string that a command or worker defines', () => {
  const source = ['commands', 'workers', 'src']
    .flatMap(filesBelow)
    .filter((file) => !file.startsWith('src/simulator/'))
    .map((file) => readFileSync(`${root}${file}`, 'utf8'))
    .join('\n')
  // A use is `'key'` or `strings.key`, whereas a definition is `'key':` or `key:`.
  const usedKeys = new Set(source.match(/(?<=')[\w-]+(?='(?!:))|(?<=(?:[sS]trings|[tT]exts|errors)\.)\w+/g))
  // Some keys are put together, as in userError(`migrate-${why}`).
  const prefixes = source.match(/(?<=(?:Error|translate)\(`)[\w-]+(?=\$\{)/g) ?? []
  const isUsed = (key: string) => usedKeys.has(key) || prefixes.some((prefix) => key.startsWith(prefix))

  const unused = pieces.flatMap(({ name, text }) =>
    Object.keys({ ...text.en.errors, ...text.en.strings }).flatMap((key) => (isUsed(key) ? [] : `${name}: ${key}`)),
  )
  expect(unused).toEqual([])
})

test('every command fits what Discord takes', () => {
  for (const { path, command } of commands) {
    const names = Object.keys(command.args.shape)
    for (const word of [...path.split(' '), ...names]) expect(word, path).toMatch(/^[a-z][a-z0-9-]{0,31}$/)
    expect(names.length, path).toBeLessThanOrEqual(25)

    for (const { summary, args } of [command.text.en, command.text.es])
      for (const described of [summary, ...Object.values(args)])
        expect(described.length, described).toBeLessThanOrEqual(100)
  }
})

test('every command describes exactly its arguments, and takes at most three without their names', () => {
  for (const { path, command } of commands) {
    const { shape } = command.args
    // `tsc` misses a description without an argument if it comes from a spread.
    expect(Object.keys(command.text.en.args).sort(), path).toEqual(Object.keys(shape).sort())
    for (const schema of Object.values(shape)) expect(() => describeArg(schema as z.ZodType), path).not.toThrow()
    expect(command.positionals?.length ?? 0, path).toBeLessThanOrEqual(3)
  }
})

test('every command stands in groups that exist', () => {
  expect(catalogue.entries.filter(({ group }) => group !== undefined && !catalogue.groups.has(group))).toEqual([])
})

test('every command needs a role for what is more than reading, and a cluster for what can endanger one', () => {
  for (const { path, command } of commands) {
    // Teachers hold no role of the installation, and reach only simulated clusters.
    if (command.text.en.errors?.['not-a-teacher']) {
      expect(command.scope, path).not.toBe('cluster')
      continue
    }
    expect(command.scope !== 'cluster' && ['endangers', 'destroys'].includes(command.risk), path).toBe(false)
    if (command.risk !== 'reads') expect(command.role, path).not.toBe('anyone')
  }
})

test('Spanish is that of Latin America: tú, clúster, nodo, máquina', () => {
  const all = [...pieces.flatMap(({ text }) => texts(text.es)), ...texts(es)].map(([, text]) => text)
  const foreign = /\b(?:vosotros|ordenador|usted|vos|clusters?|hacé|escribí|habéis|podéis)\b/i
  // What stands in braces, before a colon, in backticks or quotes is typed or clicked and not said; so are our
  // commands.
  const typed =
    /\{\w+\}|→ Cluster\b|Cluster Name|pve-cluster|^help cluster$|\bcluster (?:create|expect|join|info|remove|shutdown|start)\b|\w+:|`[^`]*`|«[^»]*»/g
  expect(all.filter((text) => foreign.test(text.replace(typed, '')))).toEqual([])
})
