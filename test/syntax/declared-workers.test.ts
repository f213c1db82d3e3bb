/** Tests that commands declare their workers, from which the tokens' privileges are derived. */
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { loadCatalogue } from '../../src/app/runtime.ts'
import { permissionsOf, requireDeclaredWorker } from '../../src/syntax/command-permissions.ts'

const catalogue = await loadCatalogue()

// This also covers a job that none of the command's examples plans.
test('a command declares every worker that its file imports', () => {
  const imports = catalogue.entries.flatMap(({ file }) => {
    const source = readFileSync(`commands/${file.replaceAll(' ', '/')}.ts`, 'utf8')
    const matches = source.matchAll(/^import \w+(?:, \{[^}]*\})? from '.*\/workers\/.*\/([\w-]+)\.ts'/gm)
    return [...matches].map(([, name]) => ({ file, worker: catalogue.worker(name!)! }))
  })

  expect(imports.length).toBeGreaterThan(100)
  for (const { file, worker } of imports) requireDeclaredWorker(file, worker, catalogue)
})

test('a job for an undeclared worker is reported with both names', () => {
  expect(() => requireDeclaredWorker('vm start', catalogue.worker('guest-delete')!, catalogue)).toThrow(
    /vm start.*guest-delete/,
  )
})

test('a command needs the same privileges without its examples', () => {
  for (const entry of catalogue.entries) {
    expect(permissionsOf({ ...entry, command: { ...entry.command, examples: [] } })).toEqual(permissionsOf(entry))
  }
})
