/**
 * Reads and restores the files in the data folder that are part of a backup.
 *
 * Quorum keeps some state on the host, such as the lists of finished jobs and the signatures of the audit trail, so
 * that it survives if Redis loses data or is rolled back. A restore appends to the job lists and replaces all other
 * files. The signing key, the files of a private Redis server and the lab's files are not included here.
 */
import { appendFile, mkdir, readdir, readFile, rm, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { z } from 'zod'
import { formatFileName } from './format-file.ts'

export const storedFile = z.object({ path: z.string(), base64: z.string() })
export type StoredFile = z.output<typeof storedFile>

/**
 * The folders that record which jobs have run: those that finished on this host, those that have sent a change, and
 * those that the audit trail reports as finished. A restore appends to them instead of replacing them, so that a job
 * that has run since the backup doesn't run again.
 */
const jobLists = ['ended-jobs', 'acted-jobs', 'told-ends']

/**
 * Returns the files and folders that a restore replaces. Keeping newer audit heads or archives would make the restored
 * audit trail look forged.
 */
const listReplacedNames = (prefix: string): string[] => [
  'audit-head.log',
  `audit-${prefix}`,
  'nodes',
  'students',
  formatFileName(prefix),
]

/** Returns whether `path`, which is relative to the data folder, is allowed in a backup. */
export function isDataFile(path: string, prefix: string): boolean {
  const segments = path.split('/')
  return [...jobLists, ...listReplacedNames(prefix)].includes(segments[0]!) && !segments.includes('..')
}

/** Reads all files that belong in a backup. This is safe to do while Quorum is writing them. */
export async function readDataFiles(dataDir: string, prefix: string): Promise<StoredFile[]> {
  const files: StoredFile[] = []

  // A work list. Iterating over a `Set` also visits the paths that are added during the loop.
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

      // The audit archive replaces a month's file with one that has a different name. If a file has disappeared, list
      // its folder again to pick up the replacement.
      if (path.includes('/')) await addFolderEntries(dirname(path))
    }
  }
  return files
}

/** Lists a folder without the `.draft` files, which are still being written. Returns `[]` if the folder is missing. */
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
    // Appending works for all files, because the ones that are to be replaced were deleted above.
    await appendFile(fullPath, Buffer.from(base64, 'base64'), { mode: 0o600, flush: true })
  }
}
