/**
 * Runs the files of dist/bundle with V8's code cache, because compiling them would take a third of each start.
 *
 * Node 20 has no such cache for its own loaders. So the bundle is CommonJS, and this file stands in for `require` between
 * its files. src/tooling/bundle.mjs writes the caches when it builds the bundle; nothing is written at run time.
 * They serve only the start: V8 rejects them once `limitGarbage` has changed its flags.
 */
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { basename, dirname, join } from 'node:path'
import { setFlagsFromString } from 'node:v8'
import { Script } from 'node:vm'

/** Larger files, such as discord.js or all commands, are mostly code that never runs. Compiled, it would only take memory. */
const maxEagerBytes = 1_000_000

const modules = new Map<string, { exports: unknown }>()

/** Runs a file once, and returns its exports. */
export function loadBundled(file: string): unknown {
  const loaded = modules.get(file)
  if (loaded) return loaded.exports

  // Stored before the file runs, because two files can require each other.
  const module = { exports: {} }
  modules.set(file, module)

  const folder = dirname(file)
  const requirePackage = createRequire(file)
  const require = (name: string) => (/^\..*\.cjs$/.test(name) ? loadBundled(join(folder, name)) : requirePackage(name))
  try {
    compile(file).runInThisContext()(module.exports, Object.assign(require, requirePackage), module, file, folder)
  } catch (error) {
    // The next import would otherwise get half of the exports instead of this error.
    modules.delete(file)
    throw error
  }
  return module.exports
}

/** @public */
export function writeCodeCache(file: string): void {
  // V8 compiles a function at its first call, so the cache would hold little more than the top level of the file.
  if (statSync(file).size <= maxEagerBytes) setFlagsFromString('--no-lazy')
  const script = compile(file)

  // The default comes back first, because V8 rejects a cache that was written under other flags.
  setFlagsFromString('--lazy')
  writeFileSync(getCachePath(file), script.createCachedData())
}

function compile(file: string): Script {
  const source = `(function (exports, require, module, __filename, __dirname) {${readFileSync(file, 'utf8')}\n})`
  const cachedData = existsSync(getCachePath(file)) ? readFileSync(getCachePath(file)) : undefined
  // The cache stores this name for stack traces. A whole path would be that of the machine that built the package.
  return new Script(source, { filename: basename(file), cachedData })
}

/** A cache fits only the Node that wrote it. Any other finds none, and parses the source. */
const getCachePath = (file: string): string => `${file}.${process.version}-${process.platform}-${process.arch}.cache`
