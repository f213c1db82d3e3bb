/**
 * Imports every file in commands/ or workers/, so that a new command doesn't have to be registered anywhere. It
 * skips the `NAME.text.ts` beside each, which that command or worker imports itself.
 *
 * The production bundle doesn't have these folders, so src/tooling/bundle.mjs replaces this file with one that imports
 * each file by name.
 */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** Returns each file's default export and its path within the folder (such as `vm/create`), sorted by file name. */
export async function importFolder(folder: 'commands' | 'workers'): Promise<{ path: string; loaded: unknown }[]> {
  const root = fileURLToPath(new URL(`../../${folder}/`, import.meta.url))
  const files = readdirSync(root, { recursive: true, encoding: 'utf8' }).filter((file) =>
    /(?<!\.d|\.text)\.[jt]s$/.test(file),
  )
  return Promise.all(
    files.sort().map(async (file) => {
      const { default: loaded } = (await import(join(root, file))) as { default: unknown }
      return { path: file.replaceAll('\\', '/').replace(/\.[jt]s$/, ''), loaded }
    }),
  )
}
