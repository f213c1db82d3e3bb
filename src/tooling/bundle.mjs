import { existsSync, readdirSync } from 'node:fs'
import { rename, rm, writeFile } from 'node:fs/promises'
import { dirname, join, relative } from 'node:path'
import { pathToFileURL } from 'node:url'
import { root } from './children.mjs'

const built = join(root, 'dist')
const bundleFolder = join(built, 'bundle')

/** These have native code, or are loaded in a thread of their own. */
const external = /^(?:@resvg\/resvg-js|echarts|msgpackr-extract|zlib-sync|bufferutil|utf-8-validate)/
const emptyEngine = 'export class ProxmoxEngine {}; export default ProxmoxEngine'
const loader = join(built, 'src/app/load-bundled.js')
const folderImporter = /\/dist\/src\/app\/import-folder\.js$/

/** @type {(folder: string) => string[]} */
export const scriptsBelow = (folder) =>
  readdirSync(join(built, folder), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.js'))
    .map((file) => `${folder}/${file}`)

/**
 * Loading two thousand small files takes most of a start, so `quorum` runs dist/bundle when it exists.
 * @returns {Promise<void>}
 */
export async function ensureBundle() {
  if (!existsSync(bundleFolder)) await writeBundle(bundleFolder, ['src/cli.js'])
}

/** @type {() => Promise<void>} */
export const removeBundle = () => rm(bundleFolder, { recursive: true, force: true })

/**
 * Merges programs of dist/ into few files, which are split where a program imports something only when it needs it.
 * @param {string} folder directly below dist/
 * @param {string[]} programs without a top-level `await`, which CommonJS lacks
 * @returns {Promise<void>}
 */
export async function writeBundle(folder, programs) {
  // Loaded here, since this file also runs before packages are installed.
  const { rolldown } = await import('rolldown')
  const bundle = await rolldown({
    input: Object.fromEntries(programs.map((file) => [file.replace(/\.js$/, ''), join(built, file)])),
    cwd: root,
    platform: 'node',
    logLevel: 'silent',
    external: [external],
    plugins: [
      { name: 'list-folders', load: { filter: { id: folderImporter }, handler: writeFolderImporter } },
      // Quorum gives proxmox-api its own engine. The unused one would load a second copy of undici.
      { name: 'drop-engine', load: { filter: { id: /\/ProxmoxEngine\.js$/ }, handler: () => emptyEngine } },
      // The loader wraps each file in a function, where `#!` is a syntax error.
      { name: 'drop-hashbang', renderChunk: (code) => (code.startsWith('#!') ? `//${code}` : null) },
      { name: 'keep-location', transform: { filter: { code: 'import.meta.url' }, handler: keepLocation } },
    ],
  })
  const unfinished = `${folder}.${process.pid}`
  const { output } = await bundle.write({
    dir: unfinished,
    // Only CommonJS can have a code cache, and cached code cannot call `import()`: see src/app/load-bundled.ts.
    format: 'cjs',
    dynamicImportInCjs: false,
    strict: true,
    // V8 keeps each source in memory, and one character beyond Latin-1 doubles its size. Those in `String.raw` stay as they are.
    charset: 'ascii',
    comments: { legal: true, annotation: false, jsdoc: false },
    entryFileNames: '[name].cjs',
    // As deep as the files of src/app, which look for the executable from where they are.
    chunkFileNames: 'src/app/[name]-[hash].cjs',
  })
  await bundle.close()

  const { writeCodeCache } = await import(pathToFileURL(loader).href)
  for (const { fileName } of output) writeCodeCache(join(unfinished, fileName))
  for (const program of programs) await writeLauncher(join(unfinished, program))

  // Another run may have been faster.
  await rename(unfinished, folder).catch(() => rm(unfinished, { recursive: true, force: true }))
}

/** Writes the NAME.js that Node starts, which runs the NAME.cjs beside it. */
function writeLauncher(file) {
  const source = `import { loadBundled } from '${relative(dirname(file), loader)}'
export default loadBundled(import.meta.filename.replace(/js$/, 'cjs'))`
  return writeFile(file, source)
}

/**
 * The source that replaces src/app/import-folder.ts. It names each command and worker, so that they are merged too:
 * as files of their own they would be hundreds, and each would share its code with others through further files.
 * @returns {string}
 */
function writeFolderImporter() {
  const imports = []
  const lists = []

  for (const folder of ['commands', 'workers']) {
    const rows = []
    for (const file of scriptsBelow(folder).sort()) {
      const name = `file${imports.length}`
      const path = relative(folder, file).replace(/\.js$/, '')
      imports.push(`import ${name} from ${JSON.stringify(join(built, file))}`)
      rows.push(`{ path: ${JSON.stringify(path)}, loaded: ${name} }`)
    }
    lists.push(`${folder}: [${rows.join(', ')}]`)
  }

  return [...imports, `export const importFolder = async (folder) => ({ ${lists.join(', ')} })[folder]`].join('\n')
}

/**
 * Files that read others next to them go on doing so in dist/, wherever the package is installed.
 * @type {(code: string, id: string) => string | null}
 */
function keepLocation(code, id) {
  const path = relative(built, id)
  if (/^(?:\.\.|src\/app\/|src\/cli\.js)/.test(path)) return null
  const packageUrl = "import.meta.url.slice(0, import.meta.url.lastIndexOf('/dist/'))"
  return code.replaceAll('import.meta.url', `(${packageUrl} + ${JSON.stringify(`/dist/${path}`)})`)
}
