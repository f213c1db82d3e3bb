/** The files in the data folder that belong to the data in Redis. The key, a private Redis and the lab are not among them. */
import { existsSync } from 'node:fs'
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

export async function readDataFiles(dataDir: string, prefix: string): Promise<StoredFile[]> {
  const files: StoredFile[] = []
  const paths = [...jobLists, ...replacedNames(prefix)]
  for (const path of paths) {
    const fullPath = join(dataDir, path)
    if (!existsSync(fullPath)) continue

    const stats = await stat(fullPath)
    if (stats.isDirectory()) {
      // The loop also visits the paths that are added here.
      const names = await readdir(fullPath)
      paths.push(...names.map((name) => `${path}/${name}`))
    } else {
      files.push({ path, base64: await readFile(fullPath, 'base64') })
    }
  }
  return files
}

export async function restoreDataFiles(dataDir: string, prefix: string, files: readonly StoredFile[]): Promise<void> {
  for (const name of replacedNames(prefix)) await rm(join(dataDir, name), { recursive: true, force: true })
  for (const { path, base64 } of files) {
    const fullPath = join(dataDir, path)
    await mkdir(dirname(fullPath), { recursive: true, mode: 0o700 })
    await appendFile(fullPath, Buffer.from(base64, 'base64'), { mode: 0o600, flush: true })
  }
}
