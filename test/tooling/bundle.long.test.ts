import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { importFolder } from '../../src/app/import-folder.ts'
import { loadBundled } from '../../src/app/load-bundled.ts'

const root = join(import.meta.dirname, '../..')
const folder = join(root, 'dist', `bundle-test-${process.pid}`)
const programs = ['src/app/bot/bot.js', 'src/app/worker/worker.js', 'src/app/import-folder.js', 'src/cli.js']

beforeAll(async () => {
  const { writeBundle } = await import(join(root, 'src/tooling/bundle.mjs'))
  await writeBundle(folder, programs)
})
afterAll(() => rm(folder, { recursive: true, force: true }))

/**
 * The text of all files that are loaded at once with these. The bundler writes the path of each merged file into it.
 */
function readWithImports(entries: string[]): string {
  const files = new Set(entries.map((entry) => join(folder, entry.replace(/js$/, 'cjs'))))
  let allText = ''

  for (const file of files) {
    const text = readFileSync(file, 'utf8')
    for (const [, path] of text.matchAll(/^(?:const \S+ = )?require\("(\.[^"]+)"\);$/gm))
      files.add(join(dirname(file), path!))
    allText += text
  }
  return allText
}

test.each(['commands', 'workers'] as const)(
  'the bundle has all %s, with their names and in their order',
  async (kind) => {
    const bundled = loadBundled(join(folder, 'src/app/import-folder.cjs')) as { importFolder: typeof importFolder }
    const outline = (files: { path: string; loaded: unknown }[]) =>
      files.map(({ path, loaded }) => [path, Object.keys(loaded as object)])

    const expected = outline(await importFolder(kind))
    expect(expected.length).toBeGreaterThan(50)
    expect(outline(await bundled.importFolder(kind))).toEqual(expected)
  },
)

test('the bundle also runs with a code cache that V8 rejects, and without one', () => {
  const printHelp = () =>
    execFileSync(process.execPath, [join(folder, 'src/cli.js'), 'help', 'start'], { encoding: 'utf8' })
  const caches = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.cache'))
  expect(caches).not.toEqual([])
  expect(printHelp()).toContain('--root')

  for (const cache of caches) writeFileSync(join(folder, cache), 'written by another V8'.repeat(10))
  expect(printHelp()).toContain('--root')

  for (const cache of caches) rmSync(join(folder, cache))
  expect(printHelp()).toContain('--root')
})

test('a start loads no library of a chat before that chat is configured', () => {
  const libraries = new Set(readWithImports(programs).match(/(?<=^\/\/ .*node_modules\/)[^/]+/gm))

  expect(libraries).toContain('bullmq')
  expect(libraries).not.toContain('@slack')
  expect(libraries).not.toContain('discord.js')
})
