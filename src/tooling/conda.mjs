/**
 * Installs the servers of long tests that the package managers of systems lack, or have in another version. They come
 * from conda-forge, and each gets a folder of its own in `node_modules/.cache`.
 */
import { spawnSync } from 'node:child_process'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { lastLines, root, step } from './children.mjs'
import { ToolingFault } from './fault.mjs'

/** A program fits if it prints `pattern` when it is called with `option`. */
export const condaPrograms = {
  ntfy: {
    condaPackage: 'ntfy=2.21.0',
    program: 'ntfy',
    option: '--help',
    pattern: /^\s+serve\s/m,
    purpose: 'the ntfy server, against which push notifications are tested',
    alternative: 'an ntfy that has the command "serve"',
  },
  redis8: {
    condaPackage: 'redis-server=8.8.0',
    program: 'redis-server',
    option: '--version',
    pattern: /^Redis server v=8\.8\./,
    purpose: 'Redis 8.8, with which a change to Valkey is tested',
    alternative: 'its redis-server',
  },
  valkey: {
    condaPackage: 'valkey-server=9.1.0',
    program: 'valkey-server',
    option: '--version',
    pattern: /^Valkey server v=9\./,
    purpose: 'Valkey 9, with which a change from Redis is tested',
    alternative: 'its valkey-server',
  },
}

/** @typedef {keyof typeof condaPrograms} CondaName */

const getFolder = (name) => join(root, 'node_modules', '.cache', name)

/** @param {CondaName} name */
function describeMissing(name) {
  const { purpose, condaPackage, alternative } = condaPrograms[name]
  return (
    `This machine lacks ${purpose}: install micromamba, with which ${condaPackage} is taken from conda-forge, ` +
    `or put ${alternative} on the PATH, and run this again.`
  )
}

/**
 * Returns the name or path of a program that fits, if there is one.
 * @param {CondaName} name
 * @returns {string | undefined}
 */
export function findCondaProgram(name) {
  const { program, option, pattern } = condaPrograms[name]
  const fits = (candidate) => pattern.test(spawnSync(candidate, [option], { encoding: 'utf8' }).stdout ?? '')
  return [program, join(getFolder(name), 'bin', program)].find(fits)
}

/**
 * Returns the same as `findCondaProgram`, and throws with the way to install the program if there is none.
 * @param {CondaName} name
 * @param {string} detail added to the error's message
 * @returns {string}
 */
export function requireCondaProgram(name, detail = '') {
  const program = findCondaProgram(name)
  if (program === undefined) throw new ToolingFault(describeMissing(name) + detail)
  return program
}

/**
 * @param {CondaName} name
 * @param {string | undefined} micromamba its path, if it is installed
 */
export async function installCondaProgram(name, micromamba) {
  if (!micromamba) throw new ToolingFault(describeMissing(name))

  const { condaPackage } = condaPrograms[name]
  const folder = getFolder(name)
  console.log(`Installing ${condaPackage} (micromamba) …`)
  // micromamba refuses a folder that an interrupted installation has left.
  rmSync(folder, { recursive: true, force: true })
  const onlyCondaForge = ['--override-channels', '-c', 'conda-forge']
  const { output } = await step(micromamba, ['create', '-y', '-p', folder, ...onlyCondaForge, condaPackage])
  requireCondaProgram(name, ` micromamba said:\n${lastLines(output, 5)}`)
}
