/** The files in the data folder that belong to the data in Redis. The key, a private Redis and the lab are not among them. */
import { appendFile, mkdir, readdir, readFile, rm, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { z } from 'zod'
import { formatFileName } from './format-file.ts'

export const storedFile = z.object({ path: z.string(), base64: z.string() })
export type StoredFile = z.output<typeof storedFile>

/** A restore adds to these lists, so that a job which has run since the backup does not run again. */
const jobLists = ['ended-jobs', 'acted-jobs', 'told-ends']

/** A restore replaces these. Newer heads and archives would make the restored audit trail look forged. */
const replacedNames = (prefix: string): string[] => [
  'audit-head.log',
  `audit-${prefix}`,
  'nodes',
  'students',
  formatFileName(prefix),
]

export function isDataFile(path: string, prefix: string): boolean {
  const names = path.split('/')
  return [...jobLists, ...replacedNames(prefix)].includes(names[0]!) && !names.includes('..')
}

/** Safe while Quorum writes these files. */
export async function readDataFiles(dataDir: string, prefix: string): Promise<StoredFile[]> {
  const files: StoredFile[] = []

  // The loop also visits the paths that are added while it runs.
  const paths = new Set([...jobLists, ...replacedNames(prefix)])
  const addEntriesOf = async (folder: string): Promise<void> => {
    for (const name of await listFinishedFiles(join(dataDir, folder))) paths.add(`${folder}/${name}`)
  }

  for (const path of paths) {
    const fullPath = join(dataDir, path)

    try {
      const stats = await stat(fullPath)
      if (stats.isDirectory()) await addEntriesOf(path)
      else files.push({ path, base64: await readFile(fullPath, 'base64') })
    } catch (error) {
      if (!isMissing(error)) throw error

      // The archive replaces the file of a month by one with another name, which the folder's listing may have missed.
      if (path.includes('/')) await addEntriesOf(dirname(path))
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
  for (const name of replacedNames(prefix)) await rm(join(dataDir, name), { recursive: true, force: true })
  for (const { path, base64 } of files) {
    const fullPath = join(dataDir, path)
    await mkdir(dirname(fullPath), { recursive: true, mode: 0o700 })
    await appendFile(fullPath, Buffer.from(base64, 'base64'), { mode: 0o600, flush: true })
  }
}
