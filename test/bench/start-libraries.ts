/**
 * Finds out which npm packages `quorum start` loads before it is ready, by observing one real startup.
 *
 * The startup benchmark uses the list for its baseline. A hand-maintained list could keep a package that is no longer
 * loaded, which would inflate that baseline. We run the unbundled files, because the bundle hides which code comes from
 * a package. This file is also registered in the child process as a module loader hook (see `resolve`).
 */
import { appendFileSync, readFileSync } from 'node:fs'
import { isBuiltin, type ResolveHookSync } from 'node:module'
import { join } from 'node:path'
import { type BenchInstallation, ended, lineWith } from './installation.ts'

const program = new URL('../../src/app/cli/program.js', import.meta.url)

/**
 * Starts Quorum once and returns the sorted import specifiers of the packages that it loaded.
 * @param env the variables that point Quorum to its configuration and data
 */
export async function findStartLibraries(bench: BenchInstallation, env: Record<string, string>): Promise<string[]> {
  const listFile = join(await bench.folder(), 'libraries')
  const script = `
    import { registerHooks } from 'node:module'
    import { resolve } from ${JSON.stringify(import.meta.url)}
    registerHooks({ resolve })
    const { createProgram } = await import(${JSON.stringify(program)})
    await createProgram().parseAsync(['start'], { from: 'user' })`

  const quorum = bench.spawn(['--input-type=module', '--eval', script], { ...env, LIBRARY_LIST: listFile })
  await lineWith(quorum, 'Quorum is ready')
  const libraries = readFileSync(listFile, 'utf8').trim().split('\n')
  await ended(quorum)

  return [...new Set(libraries)].sort()
}

/**
 * The module loader hook. Appends each package that Quorum's own files import to the file `LIBRARY_LIST`.
 * @public
 */
export const resolve: ResolveHookSync = (specifier, context, nextResolve) => {
  const isLibrary = !/^(?:[./]|file:)/.test(specifier) && !isBuiltin(specifier)
  const isFromQuorum = !/\/node_modules\//.test(context.parentURL ?? '')
  if (isLibrary && isFromQuorum) appendFileSync(process.env.LIBRARY_LIST!, `${specifier}\n`)
  return nextResolve(specifier, context)
}
