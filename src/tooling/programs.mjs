/**
 * Finds the programs that the lab and the tests start, such as Redis, and installs a missing one with the system's package
 * manager. If that is not possible or not allowed, the error names the line to run by hand.
 */

import { accessSync, constants, statSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { describeOldServer, findServer, isTooOld, serverNames } from '../engine/store/redis-server.mjs'
import { lastLines, step } from './children.mjs'
import { condaPrograms, findCondaProgram, installCondaProgram } from './conda.mjs'
import { ToolingFault } from './fault.mjs'
import { requestSudo } from './sudo.mjs'

/** Programs that npm cannot install. `packages`: their names for each package manager, the usual one first. */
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
  // Debian's package comes with MODE=none, so installing it starts no server and no driver.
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
const alsoLookIn = ['/usr/bin', '/usr/sbin', '/usr/local/bin', '/opt/homebrew/bin', '/opt/homebrew/sbin', ...nutFolders]

/** The path of the first of these programs that is installed. */
export function findProgram(names, path = process.env.PATH ?? '') {
  const folders = [...path.split(delimiter).filter(Boolean), ...alsoLookIn]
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
 * The words that go before a call of the package manager. There are none to use if it cannot get the rights that it needs.
 * @param {keyof typeof managers} manager
 * @param {string} question asked on a terminal before `sudo` is used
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

/** Installs a missing program: one of `condaPrograms` with micromamba, any other with the system's package manager. */
async function ensureProgram(name) {
  if (name in condaPrograms) return findCondaProgram(name) ?? installCondaProgram(name, findProgram(['micromamba']))

  if (findProgram(programs[name].names)) return

  await installProgram(name)
  if (name === 'redis') refuseOldRedis()
}

/** One after the other, because a package manager locks its database. */
export async function ensurePrograms(names) {
  for (const name of names) await ensureProgram(name)
}

export function refuseOldRedis() {
  const server = findServer()
  if (isTooOld(server?.version)) throw new ToolingFault(describeOldServer(server.path, server.version))
}

/**
 * Leaves out the packages of Redis that are too old, as that of Ubuntu 22.04 is.
 * @param {keyof typeof programs} name
 * @param {keyof typeof managers} manager
 * @returns {Promise<string[]>}
 * @throws ToolingFault if the system is known to offer only those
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
  // A new container has no lists of packages yet.
  if (offers.length === 0) return candidates

  const usable = offers.filter(({ version }) => !isTooOld(version)).map(({ candidate }) => candidate)
  if (usable.length > 0) return usable
  throw new ToolingFault(describeOldServer(`this system's package ${offers[0].candidate}`, offers[0].version))
}

/**
 * @param {keyof typeof programs} name
 * @returns {Promise<void>}
 */
async function installProgram(name) {
  const { names, otherwise, packages } = programs[name]
  const manager = Object.keys(managers).find((candidate) => packages[candidate] && findProgram([candidate]))
  const [usual] = manager ? await listUsablePackages(name, manager) : []
  const verb = manager && `${manager === 'brew' ? '' : 'sudo '}${manager} ${managers[manager].install.split(' ')[0]}`
  const hint = manager ? `, for example with "${verb} ${usual}"` : ''
  const missing = `This machine lacks ${otherwise}: install it${hint}, and run this again.`
  const question = manager && `This machine lacks ${otherwise}. Run "${verb} ${usual}"?`
  const prefix = manager && (await findCommandPrefix(manager, question))
  if (!prefix) throw new ToolingFault(missing)

  const start = [...prefix, 'env', 'DEBIAN_FRONTEND=noninteractive', findProgram([manager])]
  const call = (words) => step(start[0], [...start.slice(1), ...words.split(' ')])
  let said = ''
  if (managers[manager].refresh) said = (await call(managers[manager].refresh)).output
  for (const candidate of await listUsablePackages(name, manager)) {
    console.log(`Installing ${candidate} (${manager}) …`)
    said = (await call(`${managers[manager].install} ${candidate}`)).output || said
    if (findProgram(names)) return
  }
  throw new ToolingFault(`${missing} ${manager} said:\n${lastLines(said, 5)}`)
}

/**
 * The same for a program that the tests can do without.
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
