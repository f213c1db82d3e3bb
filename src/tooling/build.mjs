/**
 * The incremental build. It compiles each changed TypeScript file to `dist/` on its own, copies other files such as
 * pages and styles, and deletes outputs whose source is gone. A file counts as changed if its modification time or size
 * differs from the last build's.
 */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { copyFile, mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { removeBundle } from './bundle.mjs'
import { root } from './children.mjs'
import { ToolingFault } from './fault.mjs'

/**
 * Records what the last build compiled, as `{tools, files: {path: version}}`. It is written last, so
 * `quorum lab --watch` uses it as the signal that a build has finished.
 */
const recordPath = join(root, 'dist/.build.json')

/** How many files we compile in parallel. Under buildah or podman, a process may be limited to 1024 open files. */
const batchSize = 100

/**
 * Compiles the files that have changed since the last build, which takes less than a second, and returns whether
 * anything changed. It doesn't check types. Use `npm run check` for that.
 *
 * @throws ToolingFault that lists every syntax error
 */
export async function build() {
  // Rebuild everything if the dependencies or this script have changed.
  const tools = versionOf('package-lock.json') + versionOf('src/tooling/build.mjs')
  const lastBuild = readRecord()
  const previousVersions = lastBuild.tools === tools ? lastBuild.files : {}
  const files = Object.fromEntries(listSources().map((path) => [path, versionOf(path)]))
  const changed = Object.keys(files).filter(
    (path) => files[path] !== previousVersions[path] || !existsSync(join(root, toOutputPath(path))),
  )
  const stale = staleOutputs(Object.keys(files))
  if (changed.length === 0 && stale.length === 0) return false
  console.error('Building …')
  // The bundle is made from the compiled files and is preferred over them, so it must not outlive a change.
  await removeBundle()
  const errors = []
  for (let i = 0; i < changed.length; i += batchSize) {
    const errorsOfFiles = await Promise.all(changed.slice(i, i + batchSize).map(buildFile))
    errors.push(...errorsOfFiles.flat())
  }
  if (errors.length > 0) throw new ToolingFault(`${errors.join('\n')}\nThe build failed: see the errors above.`)
  await Promise.all(stale.map((path) => rm(join(root, path))))
  await writeFile(recordPath, JSON.stringify({ tools, files }))
  return true
}

/**
 * Returns the last build's record. It is empty before the first build, or if a build was killed while writing it, in
 * which case everything is compiled.
 */
function readRecord() {
  try {
    return JSON.parse(readFileSync(recordPath, 'utf8'))
  } catch {
    return {}
  }
}

/** Returns the paths of all files to compile or copy. */
function listSources() {
  const product = ['src', 'commands', 'workers'].flatMap((folder) => filesBelow(folder, ['src/tooling']))
  const tests = filesBelow('test', ['test/recordings']).filter((path) => path.endsWith('.ts'))
  return [...product, ...tests].filter((path) => !path.endsWith('.d.ts'))
}

function filesBelow(folder, skip = []) {
  if (!existsSync(join(root, folder))) return []
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}/${entry.name}`
    if (skip.includes(path)) return []
    return entry.isDirectory() ? filesBelow(path, skip) : [path]
  })
}

const toOutputPath = (source) => `dist/${source.replace(/\.ts$/, '.js')}`

function versionOf(path) {
  const stat = statSync(join(root, path), { throwIfNoEntry: false })
  return `${stat?.mtimeMs} ${stat?.size}`
}

/**
 * Returns the files in `dist/` that no longer have a source. Commands are discovered by their files, so a deleted
 * command's output has to be removed too.
 */
function staleOutputs(paths) {
  const expected = new Set(paths.map(toOutputPath))
  const outputs = ['src', 'commands', 'workers', 'test'].flatMap((folder) => filesBelow(`dist/${folder}`))
  return outputs.filter((path) => !expected.has(path))
}

/** The JavaScript version that we compile the web chat's scripts to. It is low enough for an older browser. */
const browserTarget = 'es2023'

const isPageScript = (path) => path.startsWith('src/chat/web/page/') && !path.endsWith('/assets.ts')

/** Minifies a script that browsers download. Function and class names are kept so that stack traces stay readable. */
async function minifyScript(path, code) {
  const { minify } = await import('rolldown/utils')
  const compress = { target: browserTarget, keepNames: { function: true, class: true } }
  const minified = await minify(path, code, { compress, mangle: { keepNames: true }, module: true })
  return minified.code
}

/** Compiles or copies one file, and returns its syntax errors. */
async function buildFile(path) {
  const output = join(root, toOutputPath(path))
  await mkdir(dirname(output), { recursive: true })
  if (!path.endsWith('.ts')) {
    await copyFile(join(root, path), output)
    return []
  }
  // Import this lazily, because this module is also loaded before the packages are installed.
  const { transform } = await import('oxc-transform')
  const { code, errors } = await transform(path, await readFile(join(root, path), 'utf8'), {
    target: isPageScript(path) ? browserTarget : 'node26',
    typescript: { onlyRemoveTypeImports: true, rewriteImportExtensions: 'rewrite' },
  })
  if (errors.length === 0) await writeFile(output, isPageScript(path) ? await minifyScript(output, code) : code)
  return errors.map(({ message, codeframe }) => `${path}: ${message}\n${codeframe ?? ''}`)
}
