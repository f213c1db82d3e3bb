/**
 * Installs the npm packages if they are missing or outdated, so that commands such as `npm test` work in a fresh clone.
 */
import { existsSync, readFileSync } from 'node:fs'
import { copyFile, mkdir, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { lastLines, root, step } from './children.mjs'
import { ToolingFault } from './fault.mjs'
import { findProgram } from './programs.mjs'

const readJson = (path) => JSON.parse(readFileSync(join(root, path), 'utf8'))

/**
 * Returns whether `node_modules` matches `package-lock.json` on this platform. We compare against npm's own record of
 * what it installed, so a manual `npm ci` passes, but a pruned, half-installed or copied `node_modules` doesn't.
 */
function packagesAreInstalled() {
  if (!existsSync(join(root, 'node_modules/.package-lock.json'))) return false
  const wanted = readJson('package-lock.json').packages
  const installed = readJson('node_modules/.package-lock.json').packages
  // Only the project itself (the empty path) and optional packages may be missing.
  const isSatisfied = ([path, { version, optional, devOptional }]) =>
    installed[path] ? installed[path].version === version : path === '' || optional || devOptional
  // If no native package is for this platform, the folder was copied from another one.
  const isNative = ({ os, cpu }) => os?.includes(process.platform) && cpu?.includes(process.arch)
  return Object.entries(wanted).every(isSatisfied) && Object.values(installed).some(isNative)
}

/** Installs exactly what `package-lock.json` lists, unless it is already installed. */
export async function installPackages() {
  if (packagesAreInstalled()) return
  console.error('Installing packages (npm) …')
  const isFreshClone = !existsSync(join(root, 'node_modules'))
  if (isFreshClone && (await installWithResolvedUrls().catch(() => 'failed')) === 'installed') return

  const { ok, output } = await runCleanInstall(root)
  if (!ok) throw new ToolingFault(`npm could not install the packages:\n${npmErrors(output)}`)
}

/**
 * A faster install for a fresh clone. Our lock file has no download URLs, so npm would fetch every package's version
 * list just to find them, which doubles its work. We install from a copy of the lock file with the conventional URLs on
 * the user's registry filled in. This fails if the registry uses another URL layout.
 * @returns {Promise<'installed' | 'failed'>}
 */
async function installWithResolvedUrls() {
  const registry = /^https?:\S+$/m.exec((await runNpm(['config', 'get', 'registry'])).output)?.[0].replace(/\/$/, '')
  if (!registry) return 'failed'

  const lock = readJson('package-lock.json')
  for (const [path, entry] of Object.entries(lock.packages)) {
    // Fill in the URL, such as `REGISTRY/@scope/pkg/-/pkg-1.2.3.tgz` for `node_modules/@scope/pkg`.
    const name = entry.name ?? path.split('node_modules/').at(-1)
    if (path !== '') entry.resolved ??= `${registry}/${name}/-/${name.split('/').at(-1)}-${entry.version}.tgz`
  }

  const folder = join(root, 'dist/packages')
  await mkdir(folder, { recursive: true })
  await writeFile(join(folder, 'package-lock.json'), JSON.stringify(lock))
  for (const file of ['package.json', '.npmrc']) await copyFile(join(root, file), join(folder, file))

  const { ok } = await runCleanInstall(folder)
  if (ok) await rename(join(folder, 'node_modules'), join(root, 'node_modules'))
  await rm(folder, { recursive: true, force: true })
  return ok ? 'installed' : 'failed'
}

/** @param {string} folder */
function runCleanInstall(folder) {
  // Skip install scripts, or an optional dependency of BullMQ would need a compiler. Its prebuilt version doesn't.
  const flags = ['--include=dev', '--include=optional', '--ignore-scripts', '--no-audit', '--no-fund', '--no-progress']
  // Override the options that we would inherit when running inside `npm install -g` or `npm pack --dry-run`.
  return runNpm(['ci', ...flags, '--global=false', '--location=project', '--dry-run=false', `--prefix=${folder}`])
}

/** @param {string[]} args */
function runNpm(args) {
  const cli = process.env.npm_execpath ?? ''
  if (cli.endsWith('npm-cli.js')) return step(process.execPath, [cli, ...args])

  const npm = findProgram(['npm'])
  if (npm === undefined) throw new ToolingFault('npm is missing: it comes with Node from https://nodejs.org.')
  return step(npm, args)
}

/** Extracts up to 12 error lines from npm's output, or returns its last lines if there are none. */
function npmErrors(output) {
  const errors = output.split('\n').filter((line) => /^npm (error|ERR!) \S/.test(line))
  return errors.slice(0, 12).join('\n') || lastLines(output, 12)
}
