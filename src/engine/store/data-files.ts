/**
 * Reads and restores the files of the data folder that are part of a backup.
 *
 * Some facts are kept on the host, where a loss or rollback of Redis cannot undo them, such as which jobs have ended
 * and the signatures of the audit trail. A restore treats them in two ways: it appends to the lists of jobs, and
 * replaces everything else. The signing key, the files of a private Redis and the lab are not included here.
 */
import { appendFile, mkdir, readdir, readFile, rm, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { z } from 'zod'
import { formatFileName } from './format-file.ts'

export const storedFile = z.object({ path: z.string(), base64: z.string() })
export type StoredFile = z.output<typeof storedFile>

/** A restore adds to these lists, so that a job which has run since the backup does not run again. */
const jobLists = ['ended-jobs', 'acted-jobs', 'told-ends']

/** A restore replaces these. Newer heads and archives would make the restored audit trail look forged. */
const listReplacedNames = (prefix: string): string[] => [
  'audit-head.log',
  `audit-${prefix}`,
  'nodes',
  'students',
  formatFileName(prefix),
]

export function isDataFile(path: string, prefix: string): boolean {
  const segments = path.split('/')
  return [...jobLists, ...listReplacedNames(prefix)].includes(segments[0]!) && !segments.includes('..')
}

/** Safe while Quorum writes these files. */
export async function readDataFiles(dataDir: string, prefix: string): Promise<StoredFile[]> {
  const files: StoredFile[] = []

  // The loop also visits the paths that are added while it runs.
  const paths = new Set([...jobLists, ...listReplacedNames(prefix)])
  const addFolderEntries = async (folder: string): Promise<void> => {
    for (const name of await listFinishedFiles(join(dataDir, folder))) paths.add(`${folder}/${name}`)
  }

  for (const path of paths) {
    const fullPath = join(dataDir, path)

    try {
      const stats = await stat(fullPath)
      if (stats.isDirectory()) await addFolderEntries(path)
      else files.push({ path, base64: await readFile(fullPath, 'base64') })
    } catch (error) {
      if (!isMissing(error)) throw error

      // The archive replaces the file of a month by one with another name, which the folder's listing may have missed.
      if (path.includes('/')) await addFolderEntries(dirname(path))
    }
  }
  return files
}

async function listFinishedFiles(folder: string): Promise<string[]> {
  try {
    return (await readdir(folder)).filter((name) => !name.endsWith('.draft'))
  } catch (error) {
    if (isMissing(error)) return []
    throw error
  }
}

const isMissing = (error: unknown): boolean => (error as NodeJS.ErrnoException).code === 'ENOENT'

export async function restoreDataFiles(dataDir: string, prefix: string, files: readonly StoredFile[]): Promise<void> {
  for (const name of listReplacedNames(prefix)) await rm(join(dataDir, name), { recursive: true, force: true })
  for (const { path, base64 } of files) {
    const fullPath = join(dataDir, path)
    await mkdir(dirname(fullPath), { recursive: true, mode: 0o700 })
    await appendFile(fullPath, Buffer.from(base64, 'base64'), { mode: 0o600, flush: true })
  }
}
