/**
 * Finds the external programs that `quorum lab` and the tests need, such as Redis, and installs missing ones with the
 * system's package manager. If we can't or may not, the error tells the user which command to run.
 */

import { accessSync, constants, statSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { describeOldServer, findServer, isTooOld, serverNames } from '../engine/store/redis-server.mjs'
import { lastLines, step } from './children.mjs'
import { condaPrograms, findCondaProgram, installCondaProgram } from './conda.mjs'
import { ToolingFault } from './fault.mjs'
import { requestSudo } from './sudo.mjs'

/**
 * The programs that npm can't install:
 *
 * - `names`: the executables to look for
 * - `otherwise`: describes the program in the message that says that it is missing
 * - `packages`: the package names for each package manager, in the order in which we try them
 */
const programs = {
  redis: {
    names: serverNames,
    otherwise: 'redis-server (or valkey-server)',
    packages: {
      'apt-get': ['redis-server', 'valkey-server'],
      dnf: ['valkey', 'redis'],
      apk: ['redis', 'valkey'],
      pacman: ['valkey', 'redis'],
      brew: ['redis', 'valkey'],
    },
  },
  chromium: {
    names: ['chromium', 'chromium-browser', 'google-chrome', 'google-chrome-stable'],
    otherwise: 'chromium, which the tests of the page drive',
    packages: {
      'apt-get': ['chromium'],
      dnf: ['chromium'],
      apk: ['chromium'],
      pacman: ['chromium'],
      brew: ['--cask chromium'],
    },
  },
  buildah: {
    names: ['buildah'],
    otherwise: 'buildah, with which a test builds the container image',
    packages: { 'apt-get': ['buildah'], dnf: ['buildah'], apk: ['buildah'], pacman: ['buildah'] },
  },
  nginx: {
    names: ['nginx'],
    otherwise: 'nginx, behind which the web chat is tested',
    packages: { 'apt-get': ['nginx'], dnf: ['nginx'], apk: ['nginx'], pacman: ['nginx'], brew: ['nginx'] },
  },
  // Debian's package defaults to `MODE=none`, so installing it doesn't start a server or driver.
  nut: {
    names: ['dummy-ups'],
    otherwise: "NUT's upsd, upsmon and dummy-ups, against which a power cut is tested",
    packages: {
      'apt-get': ['nut-server', 'nut-client'],
      dnf: ['nut', 'nut-client'],
      apk: ['nut'],
      pacman: ['nut'],
      brew: ['nut'],
    },
  },
  qemu: {
    names: ['qemu-system-x86_64'],
    otherwise: "QEMU, against whose VNC server a VM's screen is tested",
    packages: {
      'apt-get': ['qemu-system-x86'],
      dnf: ['qemu-system-x86-core'],
      apk: ['qemu-system-x86_64'],
      pacman: ['qemu-system-x86'],
      brew: ['qemu'],
    },
  },
}

/**
 * Each package manager's arguments. `query` prints a package's details, from which `versionPattern` takes its version.
 */
const managers = {
  'apt-get': {
    refresh: 'update -qq',
    install: 'install -y -qq --no-install-recommends -o DPkg::Lock::Timeout=120',
    query: 'apt-cache policy',
    versionPattern: /Candidate: (?:\d+:)?([\d.]+)/,
  },
  dnf: { install: 'install -y -q', query: 'dnf info -q', versionPattern: /^Version +: ([\d.]+)/m },
  apk: { install: 'add --no-cache -q' },
  pacman: { install: '-Sy --noconfirm --needed' },
  brew: { install: 'install -q', asRoot: false },
}

export const nutFolders = ['/lib/nut', '/usr/lib/nut', '/usr/libexec/nut']
const extraSearchFolders = [
  '/usr/bin',
  '/usr/sbin',
  '/usr/local/bin',
  '/opt/homebrew/bin',
  '/opt/homebrew/sbin',
  ...nutFolders,
]

/** Returns the path of the first of these programs that is installed, or `undefined` if none is. */
export function findProgram(names, path = process.env.PATH ?? '') {
  const folders = [...path.split(delimiter).filter(Boolean), ...extraSearchFolders]
  return names.flatMap((name) => folders.map((folder) => join(folder, name))).find(isExecutable)
}

function isExecutable(path) {
  try {
    accessSync(path, constants.X_OK)
    return statSync(path).isFile()
  } catch {
    return false
  }
}

/**
 * Returns the prefix for running the package manager, which is either empty or a `sudo` call. Returns `undefined` if we
 * can't run it as the user that it needs.
 * @param {keyof typeof managers} manager
 * @param {string} question asked in a terminal before we use `sudo`
 * @returns {Promise<string[] | undefined>}
 */
async function findCommandPrefix(manager, question) {
  const isRoot = process.getuid() === 0
  // Homebrew refuses to run as root.
  if (managers[manager].asRoot === false) return isRoot ? undefined : []
  if (isRoot) return []

  const sudo = findProgram(['sudo'])
  return sudo && (await requestSudo(sudo, question)) ? [sudo, '-n'] : undefined
}

/** Installs a program if it is missing. `condaPrograms` use micromamba, and all others the system's package manager. */
async function ensureProgram(name) {
  if (name in condaPrograms) return findCondaProgram(name) ?? installCondaProgram(name, findProgram(['micromamba']))

  if (findProgram(programs[name].names)) return

  await installProgram(name)
  if (name === 'redis') refuseOldRedis()
}

/** Installs any missing programs one at a time, because a package manager locks its database. */
export async function ensurePrograms(names) {
  for (const name of names) await ensureProgram(name)
}

export function refuseOldRedis() {
  const server = findServer()
  if (isTooOld(server?.version)) throw new ToolingFault(describeOldServer(server.path, server.version))
}

/**
 * Returns the package names to try. For Redis, it omits those that are too old, such as the one in Ubuntu 22.04.
 * @param {keyof typeof programs} name
 * @param {keyof typeof managers} manager
 * @returns {Promise<string[]>}
 * @throws ToolingFault if every version that the system offers is too old
 */
async function listUsablePackages(name, manager) {
  const candidates = programs[name].packages[manager]
  const { query, versionPattern } = managers[manager]
  if (name !== 'redis' || !query) return candidates

  const offers = []
  for (const candidate of candidates) {
    const { output } = await step('env', ['LC_ALL=C', ...query.split(' '), candidate])
    const version = versionPattern.exec(output)?.[1]
    if (version) offers.push({ candidate, version })
  }
  // A fresh container has no package lists yet, so we can't rule anything out.
  if (offers.length === 0) return candidates

  const usable = offers.filter(({ version }) => !isTooOld(version)).map(({ candidate }) => candidate)
  if (usable.length > 0) return usable
  throw new ToolingFault(describeOldServer(`this system's package ${offers[0].candidate}`, offers[0].version))
}

/**
 * Installs a program with the first available package manager, trying its package names in turn until the program
 * appears.
 * @param {keyof typeof programs} name
 * @returns {Promise<void>}
 */
async function installProgram(name) {
  const { names, otherwise, packages } = programs[name]
  // Choose the package manager, and build the command that we show to the user, such as `sudo apt-get install`.
  const manager = Object.keys(managers).find((candidate) => packages[candidate] && findProgram([candidate]))
  const [preferredPackage] = manager ? await listUsablePackages(name, manager) : []
  const installCommand =
    manager && `${manager === 'brew' ? '' : 'sudo '}${manager} ${managers[manager].install.split(' ')[0]}`
  const hint = manager ? `, for example with "${installCommand} ${preferredPackage}"` : ''
  const missingMessage = `This machine lacks ${otherwise}: install it${hint}, and run this again.`
  const question = manager && `This machine lacks ${otherwise}. Run "${installCommand} ${preferredPackage}"?`
  // Get permission to run it. An empty `prefix` means that no `sudo` is needed.
  const prefix = manager && (await findCommandPrefix(manager, question))
  if (!prefix) throw new ToolingFault(missingMessage)

  const baseCommand = [...prefix, 'env', 'DEBIAN_FRONTEND=noninteractive', findProgram([manager])]
  const runManager = (words) => step(baseCommand[0], [...baseCommand.slice(1), ...words.split(' ')])
  // Refresh the package lists and try each package. We look for the program instead of relying on exit codes.
  let lastOutput = ''
  if (managers[manager].refresh) lastOutput = (await runManager(managers[manager].refresh)).output
  for (const candidate of await listUsablePackages(name, manager)) {
    console.log(`Installing ${candidate} (${manager}) …`)
    lastOutput = (await runManager(`${managers[manager].install} ${candidate}`)).output || lastOutput
    if (findProgram(names)) return
  }
  throw new ToolingFault(`${missingMessage} ${manager} said:\n${lastLines(lastOutput, 5)}`)
}

/**
 * Installs a program that the tests can do without. If it can't be installed, this only prints a warning.
 * @param {keyof typeof programs | keyof typeof condaPrograms} name
 * @returns {Promise<void>}
 */
export async function tryToInstallProgram(name) {
  try {
    await ensureProgram(name)
  } catch (error) {
    if (!(error instanceof ToolingFault)) throw error
    console.error(`Going on without ${name}. ${error.message}`)
  }
}
