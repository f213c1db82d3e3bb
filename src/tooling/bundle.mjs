/**
 * Bundles the compiled code in `dist/` into a few CommonJS files with a V8 code cache. Loading two thousand small files
 * takes most of the startup time, so `quorum` runs `dist/bundle` if it exists.
 */
import { existsSync, readdirSync } from 'node:fs'
import { rename, rm, writeFile } from 'node:fs/promises'
import { dirname, join, relative } from 'node:path'
import { pathToFileURL } from 'node:url'
import { root } from './children.mjs'

const distFolder = join(root, 'dist')
const bundleFolder = join(distFolder, 'bundle')

/** Packages that we don't bundle, because they have native code or are loaded in a separate thread. */
const external = /^(?:@resvg\/resvg-js|echarts|msgpackr-extract|zlib-sync|bufferutil|utf-8-validate)/
/** The module source that the `drop-engine` plugin substitutes. */
const emptyEngine = 'export class ProxmoxEngine {}; export default ProxmoxEngine'
const loader = join(distFolder, 'src/app/load-bundled.js')
const folderImporter = /\/dist\/src\/app\/import-folder\.js$/

/** @type {(folder: string) => string[]} */
export const scriptsBelow = (folder) =>
  readdirSync(join(distFolder, folder), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.js'))
    .map((file) => `${folder}/${file}`)

/**
 * Builds `dist/bundle` unless it already exists.
 * @returns {Promise<void>}
 */
export async function ensureBundle() {
  if (!existsSync(bundleFolder)) await writeBundle(bundleFolder, ['src/cli.js'])
}

/** @type {() => Promise<void>} */
export const removeBundle = () => rm(bundleFolder, { recursive: true, force: true })

/**
 * Bundles programs from `dist/`. The output is split into chunks wherever a program uses a dynamic import.
 * @param {string} folder the output folder, which must be directly below `dist/`
 * @param {string[]} programs the entry files. They can't use top-level `await`, which CommonJS doesn't support.
 * @returns {Promise<void>}
 */
export async function writeBundle(folder, programs) {
  // Import this lazily, because this module is also loaded before the packages are installed.
  const { rolldown } = await import('rolldown')
  const bundle = await rolldown({
    input: Object.fromEntries(programs.map((file) => [file.replace(/\.js$/, ''), join(distFolder, file)])),
    cwd: root,
    platform: 'node',
    logLevel: 'silent',
    external: [external],
    plugins: [
      { name: 'list-folders', load: { filter: { id: folderImporter }, handler: writeFolderImporter } },
      // Stub out the default engine of `proxmox-api`. We supply our own, and it would load a second copy of undici.
      { name: 'drop-engine', load: { filter: { id: /\/ProxmoxEngine\.js$/ }, handler: () => emptyEngine } },
      // Comment out the hashbang. Our loader wraps each file in a function, where `#!` is a syntax error.
      { name: 'drop-hashbang', renderChunk: (code) => (code.startsWith('#!') ? `//${code}` : null) },
      { name: 'keep-location', transform: { filter: { code: 'import.meta.url' }, handler: keepLocation } },
    ],
  })
  const tempFolder = `${folder}.${process.pid}`
  const { output } = await bundle.write({
    dir: tempFolder,
    // Only CommonJS supports a code cache, and cached code can't call `import()`. See `src/app/load-bundled.ts`.
    format: 'cjs',
    dynamicImportInCjs: false,
    strict: true,
    // Escape non-ASCII characters (except in `String.raw`). V8 keeps each source in memory, and a single character
    // outside Latin-1 doubles its size.
    charset: 'ascii',
    comments: { legal: true, annotation: false, jsdoc: false },
    entryFileNames: '[name].cjs',
    // Put chunks at the same depth as `src/app`, whose files locate the executable relative to themselves.
    chunkFileNames: 'src/app/[name]-[hash].cjs',
  })
  await bundle.close()

  const { writeCodeCache } = await import(pathToFileURL(loader).href)
  for (const { fileName } of output) writeCodeCache(join(tempFolder, fileName))
  for (const program of programs) await writeLauncher(join(tempFolder, program))

  // Move the finished bundle into place. If that fails, a concurrent run may have got there first, so discard ours.
  await rename(tempFolder, folder).catch(() => rm(tempFolder, { recursive: true, force: true }))
}

/** Writes the `NAME.js` that Node starts, which loads the `NAME.cjs` next to it. */
function writeLauncher(file) {
  const source = `import { loadBundled } from '${relative(dirname(file), loader)}'
export default loadBundled(import.meta.filename.replace(/js$/, 'cjs'))`
  return writeFile(file, source)
}

/**
 * Returns the source that replaces `src/app/import-folder.ts` in the bundle. It imports every command and worker
 * statically, so that they are bundled too. Otherwise they would be hundreds of separate files, plus more for the code
 * that they share.
 * @returns {string}
 */
function writeFolderImporter() {
  const imports = []
  const lists = []

  for (const folder of ['commands', 'workers']) {
    const rows = []
    const files = scriptsBelow(folder).filter((file) => !file.endsWith('.text.js'))
    for (const file of files.sort()) {
      const name = `file${imports.length}`
      const path = relative(folder, file).replace(/\.js$/, '')
      imports.push(`import ${name} from ${JSON.stringify(join(distFolder, file))}`)
      rows.push(`{ path: ${JSON.stringify(path)}, loaded: ${name} }`)
    }
    lists.push(`${folder}: [${rows.join(', ')}]`)
  }

  return [...imports, `export const importFolder = async (folder) => ({ ${lists.join(', ')} })[folder]`].join('\n')
}

/**
 * Rewrites `import.meta.url` to the module's unbundled location in `dist/`, so that it can still read the files next to
 * it, wherever the package is installed.
 * @type {(code: string, id: string) => string | null}
 */
function keepLocation(code, id) {
  const path = relative(distFolder, id)
  // Skip dependencies (outside `dist/`), `src/app` and the CLI's entry file.
  if (/^(?:\.\.|src\/app\/|src\/cli\.js)/.test(path)) return null
  const packageUrl = "import.meta.url.slice(0, import.meta.url.lastIndexOf('/dist/'))"
  return code.replaceAll('import.meta.url', `(${packageUrl} + ${JSON.stringify(`/dist/${path}`)})`)
}
