/**
 * Installs the servers for the long tests that system package managers either don't have or have in the wrong version.
 * They come from conda-forge, and each gets its own folder in `node_modules/.cache`.
 */
import { spawnSync } from 'node:child_process'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { lastLines, root, step } from './children.mjs'
import { ToolingFault } from './fault.mjs'

/** The programs that we can install. An installed program is suitable if its output for `option` matches `pattern`. */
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
 * Returns the name or path of a suitable program from the `PATH` or our cache, or `undefined` if there is none.
 * @param {CondaName} name
 * @returns {string | undefined}
 */
export function findCondaProgram(name) {
  const { program, option, pattern } = condaPrograms[name]
  const fits = (candidate) => pattern.test(spawnSync(candidate, [option], { encoding: 'utf8' }).stdout ?? '')
  return [program, join(getFolder(name), 'bin', program)].find(fits)
}

/**
 * Like `findCondaProgram`, but throws an error with installation instructions if there is no suitable program.
 * @param {CondaName} name
 * @param {string} detail appended to the error message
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
  // Start with a clean folder, because micromamba rejects one that an interrupted installation left behind.
  rmSync(folder, { recursive: true, force: true })
  const onlyCondaForge = ['--override-channels', '-c', 'conda-forge']
  const { output } = await step(micromamba, ['create', '-y', '-p', folder, ...onlyCondaForge, condaPackage])
  requireCondaProgram(name, ` micromamba said:\n${lastLines(output, 5)}`)
}
