import { execFileSync } from 'node:child_process'
import { mkdir, mkdtemp, open, rename, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { readDataFiles } from '../../../src/engine/store/data-files.ts'

let dataDir: string
const inArchive = (name: string) => join(dataDir, 'audit-main', name)

beforeEach(async () => {
  dataDir = await mkdtemp(join(tmpdir(), 'quorum-data-files-'))
  await mkdir(inArchive(''))
  await writeFile(inArchive('2026-09.3.gz'), 'september')
})
afterEach(() => rm(dataDir, { recursive: true }))

test('a backup has a month of the archive that is replaced while its folder is read', async () => {
  // The backup waits at this pipe, after it has listed the folder and before it comes to September.
  execFileSync('mkfifo', [inArchive('2026-08.1.gz')])
  const reading = readDataFiles(dataDir, 'main')
  const pipe = await open(inArchive('2026-08.1.gz'), 'w')

  await rename(inArchive('2026-09.3.gz'), inArchive('2026-09.4.gz'))
  await pipe.close()

  expect(await reading).toEqual([
    { path: 'audit-main/2026-08.1.gz', base64: '' },
    { path: 'audit-main/2026-09.4.gz', base64: btoa('september') },
  ])
})

test('a backup leaves out files that are still being written, and links to nothing', async () => {
  await writeFile(inArchive('1d2e54f9.draft'), 'half')
  await symlink('nowhere', inArchive('2026-07.1.gz'))

  const files = await readDataFiles(dataDir, 'main')

  expect(files.map(({ path }) => path)).toEqual(['audit-main/2026-09.3.gz'])
})
