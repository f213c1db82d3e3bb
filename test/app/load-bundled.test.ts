import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { loadBundled } from '../../src/app/load-bundled.ts'

test('a file whose import has failed is run again, and then only once', () => {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-bundle-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'main.cjs')
  writeFileSync(file, "exports.value = require('./chunk.cjs').value")
  expect(() => loadBundled(file)).toThrow('ENOENT')

  writeFileSync(join(folder, 'chunk.cjs'), 'exports.value = 3')
  expect(loadBundled(file)).toEqual({ value: 3 })
  expect(loadBundled(file)).toBe(loadBundled(file))
})
