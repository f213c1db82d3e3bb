/**
 * Loads the files in dist/bundle using V8's code cache, because compiling them would take a third of the startup time.
 *
 * Node's own compile cache is written at run time, so it wouldn't help a first start or a read-only container. Instead,
 * src/tooling/bundle.mjs writes the caches at build time. For that, the bundle is CommonJS, and this file replaces
 * `require` between the bundle's files. The caches only help during startup, since V8 rejects them once `limitGarbage`
 * has changed its flags.
 *
 * CommonJS has no top-level `await`, so only the web page's code may use it.
 */
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { basename, dirname, join } from 'node:path'
import { setFlagsFromString } from 'node:v8'
import { Script } from 'node:vm'

/**
 * The largest file that we compile in full. Larger ones, such as discord.js or the bundle of all commands, are mostly
 * code that never runs, and compiling it would only waste memory.
 */
const maxEagerBytes = 1_000_000

const modules = new Map<string, { exports: unknown }>()

/** Like `require` for a bundled file: runs the file the first time and returns its exports. */
export function loadBundled(file: string): unknown {
  const loaded = modules.get(file)
  if (loaded) return loaded.exports

  // Register the module before running it, because two files can require each other.
  const module = { exports: {} }
  modules.set(file, module)

  const folder = dirname(file)
  const requirePackage = createRequire(file)
  const require = (name: string) => (/^\..*\.cjs$/.test(name) ? loadBundled(join(folder, name)) : requirePackage(name))
  try {
    compile(file).runInThisContext()(module.exports, Object.assign(require, requirePackage), module, file, folder)
  } catch (error) {
    // Forget the module, or the next import would get incomplete exports instead of this error.
    modules.delete(file)
    throw error
  }
  return module.exports
}

/**
 * Compiles a bundled file and writes its code cache. Called by src/tooling/bundle.mjs.
 * @public
 */
export function writeCodeCache(file: string): void {
  // Compile eagerly. V8 normally compiles a function on its first call, so the cache would hold little more than the
  // file's top level.
  if (statSync(file).size <= maxEagerBytes) setFlagsFromString('--no-lazy')
  const script = compile(file)

  // Restore the default first, because V8 rejects a cache that was written with different flags.
  setFlagsFromString('--lazy')
  writeFileSync(getCachePath(file), script.createCachedData())
}

function compile(file: string): Script {
  const source = `(function (exports, require, module, __filename, __dirname) {${readFileSync(file, 'utf8')}\n})`
  const cachedData = existsSync(getCachePath(file)) ? readFileSync(getCachePath(file)) : undefined
  // Use the base name, because the cache stores it for stack traces and a full path would be the build machine's.
  return new Script(source, { filename: basename(file), cachedData })
}

/**
 * Returns the cache's path. A cache only works for the Node version and platform that wrote it, so others find no file
 * and parse the source instead.
 */
const getCachePath = (file: string): string => `${file}.${process.version}-${process.platform}-${process.arch}.cache`
