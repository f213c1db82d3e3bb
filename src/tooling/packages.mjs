import { existsSync, readFileSync } from 'node:fs'
import { copyFile, mkdir, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { lastLines, root, step } from './children.mjs'
import { ToolingFault } from './fault.mjs'
import { findProgram } from './programs.mjs'

const readJson = (path) => JSON.parse(readFileSync(join(root, path), 'utf8'))

/**
 * Whether node_modules holds what package-lock.json asks for, on this platform. npm's own note of what it installed is
 * compared, so that an `npm ci` by hand counts, and a pruned, half-installed or copied node_modules does not.
 */
function packagesAreInstalled() {
  if (!existsSync(join(root, 'node_modules/.package-lock.json'))) return false
  const wanted = readJson('package-lock.json').packages
  const installed = readJson('node_modules/.package-lock.json').packages
  const fits = ([path, { version, optional, devOptional }]) =>
    installed[path] ? installed[path].version === version : path === '' || optional || devOptional
  const isNative = ({ os, cpu }) => os?.includes(process.platform) && cpu?.includes(process.arch)
  return Object.entries(wanted).every(fits) && Object.values(installed).some(isNative)
}

/** Installs exactly what package-lock.json lists, if it is missing. */
export async function installPackages() {
  if (packagesAreInstalled()) return
  console.error('Installing packages (npm) …')
  const isFreshClone = !existsSync(join(root, 'node_modules'))
  if (isFreshClone && (await installWithAddresses().catch(() => 'failed')) === 'installed') return

  const { ok, output } = await runCleanInstall(root)
  if (!ok) throw new ToolingFault(`npm could not install the packages:\n${npmErrors(output)}`)
}

/**
 * The lock file names no registry, so npm would fetch the list of all versions of each package only to learn its address,
 * which doubles its work. This installs from a copy with the usual addresses on the user's own registry. It fails on a
 * registry with another layout.
 * @returns {Promise<'installed' | 'failed'>}
 */
async function installWithAddresses() {
  const registry = /^https?:\S+$/m.exec((await runNpm(['config', 'get', 'registry'])).output)?.[0].replace(/\/$/, '')
  if (!registry) return 'failed'

  const lock = readJson('package-lock.json')
  for (const [path, entry] of Object.entries(lock.packages)) {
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
  // With its scripts, an optional package of BullMQ would need a compiler. Its prebuilt version does not.
  const flags = ['--include=dev', '--include=optional', '--ignore-scripts', '--no-audit', '--no-fund', '--no-progress']
  // As a script of `npm install -g` or `npm pack --dry-run`, this npm would inherit their options.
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

/** The lines in which npm names the cause, or else its last lines. */
function npmErrors(output) {
  const errors = output.split('\n').filter((line) => /^npm (error|ERR!) \S/.test(line))
  return errors.slice(0, 12).join('\n') || lastLines(output, 12)
}
