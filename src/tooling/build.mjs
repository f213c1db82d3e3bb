import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { copyFile, mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { removeBundle } from './bundle.mjs'
import { root } from './children.mjs'
import { ToolingFault } from './fault.mjs'

/**
 * What the last build compiled: `{tools, files: {path: version}}`. Written last, so `quorum lab --watch` waits for it.
 */
const record = join(root, 'dist/.build.json')

/** In a build with buildah or podman, a process may have only 1024 open files. */
const filesAtOnce = 100

/**
 * Compiles the files that changed since the last build, each by itself, which takes less than a second. Does not check types:
 * `npm run check` does. Returns whether anything changed.
 * @throws ToolingFault with every syntax error
 */
export async function build() {
  const tools = versionOf('package-lock.json') + versionOf('src/tooling/build.mjs')
  const last = readRecord()
  const before = last.tools === tools ? last.files : {}
  const files = Object.fromEntries(sources().map((path) => [path, versionOf(path)]))
  const changed = Object.keys(files).filter(
    (path) => files[path] !== before[path] || !existsSync(join(root, builtAs(path))),
  )
  const stale = staleOutputs(Object.keys(files))
  if (changed.length === 0 && stale.length === 0) return false
  console.error('Building …')
  await removeBundle()
  const errors = []
  for (let i = 0; i < changed.length; i += filesAtOnce) {
    const errorsOfFiles = await Promise.all(changed.slice(i, i + filesAtOnce).map(buildFile))
    errors.push(...errorsOfFiles.flat())
  }
  if (errors.length > 0) throw new ToolingFault(`${errors.join('\n')}\nThe build failed: see the errors above.`)
  await Promise.all(stale.map((path) => rm(join(root, path))))
  await writeFile(record, JSON.stringify({ tools, files }))
  return true
}

/**
 * Empty before the first build, and after one that was killed while it wrote the record: then everything is compiled.
 */
function readRecord() {
  try {
    return JSON.parse(readFileSync(record, 'utf8'))
  } catch {
    return {}
  }
}

/** TypeScript is compiled; other files in src/, such as pages and styles, are copied. */
function sources() {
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

const builtAs = (source) => `dist/${source.replace(/\.ts$/, '.js')}`

function versionOf(path) {
  const stat = statSync(join(root, path), { throwIfNoEntry: false })
  return `${stat?.mtimeMs} ${stat?.size}`
}

/** A command is found by its file, so the output of a deleted one must be deleted too. */
function staleOutputs(paths) {
  const expected = new Set(paths.map(builtAs))
  const outputs = ['src', 'commands', 'workers', 'test'].flatMap((folder) => filesBelow(`dist/${folder}`))
  return outputs.filter((path) => !expected.has(path))
}

const isPageScript = (path) => path.startsWith('src/chat/web/page/') && !path.endsWith('/assets.ts')

/** Browsers download these scripts. The names of functions stay, so that a stack trace can still be read. */
async function shrinkScript(path, code) {
  const { minify } = await import('rolldown/utils')
  const compress = { target: 'es2023', keepNames: { function: true, class: true } }
  const minified = await minify(path, code, { compress, mangle: { keepNames: true }, module: true })
  return minified.code
}

/** Returns the syntax errors. */
async function buildFile(path) {
  const output = join(root, builtAs(path))
  await mkdir(dirname(output), { recursive: true })
  if (!path.endsWith('.ts')) {
    await copyFile(join(root, path), output)
    return []
  }
  // Loaded here, since this file also runs before packages are installed.
  const { transform } = await import('oxc-transform')
  const { code, errors } = await transform(path, await readFile(join(root, path), 'utf8'), {
    target: 'es2023',
    typescript: { onlyRemoveTypeImports: true, rewriteImportExtensions: 'rewrite' },
  })
  if (errors.length === 0) await writeFile(output, isPageScript(path) ? await shrinkScript(output, code) : code)
  return errors.map(({ message, codeframe }) => `${path}: ${message}\n${codeframe ?? ''}`)
}
