/**
 * Finds the libraries that `quorum start` loads until it is ready, by watching one start.
 *
 * A list kept by hand would raise the floor with a library that is no longer loaded. The bundle hides what is a
 * library, so this start runs the compiled files. Node loads this file in that process as a hook of its module loader.
 */
import { appendFileSync, readFileSync } from 'node:fs'
import { isBuiltin, type ResolveHook } from 'node:module'
import { join } from 'node:path'
import { type BenchInstallation, ended, lineWith } from './installation.ts'

const program = new URL('../../src/app/cli/program.js', import.meta.url)

/** @param env the variables with which Quorum finds its configuration and its data */
export async function findStartLibraries(bench: BenchInstallation, env: Record<string, string>): Promise<string[]> {
  const list = join(await bench.folder(), 'libraries')
  const script = `
    import { register } from 'node:module'
    register(${JSON.stringify(import.meta.url)})
    const { createProgram } = await import(${JSON.stringify(program)})
    await createProgram().parseAsync(['start'], { from: 'user' })`

  const quorum = bench.spawn(['--input-type=module', '--eval', script], { ...env, LIBRARY_LIST: list })
  await lineWith(quorum, 'Quorum is ready')
  const libraries = readFileSync(list, 'utf8').trim().split('\n')
  await ended(quorum)

  return [...new Set(libraries)].sort()
}

/**
 * Notes each library that one of Quorum's own files imports.
 * @public
 */
export const resolve: ResolveHook = (specifier, context, nextResolve) => {
  const isLibrary = !/^(?:[./]|file:)/.test(specifier) && !isBuiltin(specifier)
  const isFromQuorum = !/\/node_modules\//.test(context.parentURL ?? '')
  if (isLibrary && isFromQuorum) appendFileSync(process.env.LIBRARY_LIST!, `${specifier}\n`)
  return nextResolve(specifier, context)
}
