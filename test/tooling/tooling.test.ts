import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'

const load = async <T>(path: string): Promise<T> => await import(join(import.meta.dirname, '../..', path))

describe('what cannot run says so in one sentence', () => {
  test.each(['20.20.2', '22.12.0', '24.16.0', '25.9.0'])('Node %s', async (version) => {
    const { nodeFault } = await load<{ nodeFault(version: string): string | undefined }>('src/tooling/fault.mjs')
    expect(nodeFault(version)).toMatch(/^Quorum needs Node 26 or newer, and this is [\d.]+: install [^\n]*\.$/)
  })

  test.each(['26.0.0', '26.15.1', '27.0.0'])('but not Node %s', async (version) => {
    const { nodeFault } = await load<{ nodeFault(version: string): string | undefined }>('src/tooling/fault.mjs')
    expect(nodeFault(version)).toBeUndefined()
  })

  test('ntfy without micromamba', async () => {
    const { installCondaProgram } = await load<{ installCondaProgram(name: string): Promise<void> }>(
      'src/tooling/conda.mjs',
    )
    await expect(installCondaProgram('ntfy')).rejects.toThrow(
      /lacks the ntfy server.*install micromamba.*or put an ntfy/,
    )
  })
})

test('the command gets one Ctrl-C once, though the terminal and npm both pass it on', async () => {
  const { newPresses } = await load<{ newPresses(now: () => number): (signal: string) => boolean }>(
    'src/tooling/children.mjs',
  )
  let now = 1000
  const isNew = newPresses(() => now)
  expect(isNew('SIGINT')).toBe(true)
  now += 20
  expect(isNew('SIGINT')).toBe(false)
  expect(isNew('SIGTERM')).toBe(true)
  now += 900
  expect(isNew('SIGINT')).toBe(true)
})

test('a program is found on PATH, and only when it can be run', async () => {
  const { findProgram } = await load<{ findProgram(names: string[], path?: string): string | undefined }>(
    'src/tooling/programs.mjs',
  )
  const bin = mkdtempSync(join(tmpdir(), 'quorum-bin-'))
  onTestFinished(() => rmSync(bin, { recursive: true }))
  writeFileSync(join(bin, 'quorum-no-such-thing'), '')
  expect(findProgram(['quorum-no-such-thing'], bin)).toBeUndefined()
  writeFileSync(join(bin, 'quorum-some-thing'), '#!/bin/sh\n')
  expect(findProgram(['sh', 'quorum-some-thing'], '')).toMatch(/\/sh$/)
})

interface TestFiles {
  isLongTest(file: string): boolean
  listNamedTests(args: string[]): string[]
  listUsedPrograms(testFiles: string[]): string[]
}

test.each([
  ['test/commands/dead-ends.proof.test.ts', true],
  ['./test/commands/dead-ends.proof.test.ts -t vm', true],
  ['commands/dead-ends', true],
  ['test/commands', false],
  ['-t dead-ends', false],
  ['no-such-file', false],
])('npm test -- %s runs long files: %s', async (args, runsLongFiles) => {
  const { listNamedTests, isLongTest } = await load<TestFiles>('src/tooling/test-files.mjs')
  expect(listNamedTests(args.split(' ')).some(isLongTest)).toBe(runsLongFiles)
})

test.each([
  ['test/commands/examples.test.ts example-texts -t describe', []],
  ['main-job/conversations', []],
  ['commands/workers.long', ['redis']],
  ['web/proxy.long', ['redis', 'chromium', 'nginx']],
  ['app/image.proof', ['redis', 'buildah']],
  ['real-nut.long', ['nut']],
  ['acceptance.proof', ['redis', 'qemu']],
  ['push-ntfy.long', ['redis', 'ntfy']],
  ['change-of-server.long', ['redis', 'redis8', 'valkey']],
])('npm test -- %s installs only %j', async (args, programs) => {
  const { listNamedTests, listUsedPrograms } = await load<TestFiles>('src/tooling/test-files.mjs')
  const files = listNamedTests(args.split(' '))

  expect(files).not.toEqual([])
  expect(listUsedPrograms(files)).toEqual(programs)
})
