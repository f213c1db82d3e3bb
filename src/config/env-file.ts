/**
 * Loads the optional files of environment variables that sit next to quorum.yaml.
 *
 * Every process reads quorum.env, followed by the files that hold the secrets for its role, such as bot.env. A later
 * file overrides an earlier one, and a variable that is already set in the environment overrides them all. An
 * installation can also keep everything in quorum.env.
 */
import { existsSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { parseEnvText } from './env-syntax.ts'
import { ConfigFaults, createExternalFault, type Fault, type Path } from './faults.ts'
import type { Env } from './references.ts'
import { mayRead } from './secret-places.ts'
import { describeFileProblem, readTextFile } from './text-file.ts'

export const envFileNames = ['quorum.env', 'bot.env', 'worker.env', 'root.env'] as const
export type EnvFileName = (typeof envFileNames)[number]

export const envFilesByRole = {
  bot: ['quorum.env', 'bot.env'],
  worker: ['quorum.env', 'worker.env'],
  'root-worker': ['quorum.env', 'worker.env', 'root.env'],
  tool: ['quorum.env', 'bot.env', 'worker.env'],
} as const satisfies Record<string, readonly EnvFileName[]>

export type EnvRole = keyof typeof envFilesByRole

const limitBytes = 64 * 1024
const syntaxHint = "Write one NAME='value' on each line, and begin a comment with #."

/**
 * The variables that select Quorum's data store. Without one of them we would silently open a different store, so a
 * malformed line for these is an error. Any other missing variable is reported where it is needed.
 */
const storeVariables = ['REDIS_URL', 'QUORUM_KEY', 'QUORUM_DATA']

export const locateEnvFile = (name: EnvFileName, env: Env): string =>
  resolve(dirname(env.QUORUM_CONFIG || 'quorum.yaml'), name)

/** Returns whether this installation has per-process files, rather than keeping everything in quorum.env. */
export const hasProcessFiles = (env: Env): boolean =>
  existsSync(locateEnvFile('bot.env', env)) || existsSync(locateEnvFile('worker.env', env))

/** Returns the file that a variable belongs in, given the paths in quorum.yaml that refer to it. */
export function chooseEnvFile(paths: readonly Path[]): EnvFileName {
  const isUsedBy = (role: EnvRole): boolean => paths.some((path) => mayRead(role, path))
  // A root worker reads everything that other workers do, so a variable that it shares with the bot goes in the common
  // file.
  if (isUsedBy('bot')) return isUsedBy('root-worker') ? 'quorum.env' : 'bot.env'
  return isUsedBy('worker') ? 'worker.env' : 'root.env'
}

/**
 * Returns the file's text, or `undefined` if it is missing or unreadable.
 * @throws ConfigFaults if the file is too large or isn't text
 */
export function readEnvText(path: string): string | undefined {
  const result = readTextFile(path, limitBytes, { allowsAnsi: true })
  if ('text' in result) return result.text
  if (result.cause === 'unreadable') return undefined
  throw new ConfigFaults([createExternalFault(path, describeFileProblem(result, limitBytes), syntaxHint)])
}

interface EnvFileResult {
  /** The variables from the files, except those that are already set in the environment. */
  variables: Env
  /** Warnings about skipped or suspicious lines. They never quote the line, since it may contain a secret. */
  warnings: string[]
}

/**
 * Reads and merges the files for a process that has these roles.
 * @throws ConfigFaults if a `#` would cut off a value, or a malformed line seems to set one of `storeVariables`
 */
export function readEnvFiles(env: Env, roles: readonly EnvRole[]): EnvFileResult {
  const names = new Set(roles.flatMap((role) => envFilesByRole[role]))
  const results = [...names].map((name) => readEnvFile(locateEnvFile(name, env), env))
  return {
    variables: Object.assign({}, ...results.map(({ variables }) => variables)),
    warnings: results.flatMap(({ warnings }) => warnings),
  }
}

function readEnvFile(path: string, env: Env): EnvFileResult {
  const text = readEnvText(path)
  if (text === undefined) {
    // Under systemd, only root can read the file, and its variables are passed to us. So only warn if they are missing.
    const shouldWarn = existsSync(path) && !env.REDIS_URL && !env.QUORUM_KEY
    return { variables: {}, warnings: shouldWarn ? [`${path} is skipped, because this user cannot read it.`] : [] }
  }

  const parsed = parseEnvText(text)
  const assignments = parsed.assignments.filter(({ name }) => env[name] === undefined)
  const variables = Object.fromEntries(assignments.map(({ name, value }) => [name, value]))
  const faults: Fault[] = []
  const warnings: string[] = []

  for (const { name, line, doubt } of assignments) {
    const hint = `Use single quotes: ${name}='…'`
    if (doubt === 'cut-at-hash')
      faults.push({ line, column: 1, path: name, says: 'has a #, which would end its value', hint })
    if (doubt === 'stray-quote') warnings.push(`${path}:${line} has a quote that does not enclose the value. ${hint}`)
  }

  const unsetStoreVariables = storeVariables.filter((name) => (env[name] ?? variables[name]) === undefined)
  for (const { line, text } of parsed.unreadLines) {
    // A bare name isn't an error: it tells Docker Compose to pass that variable through.
    const name = unsetStoreVariables.find((candidate) => text.includes(candidate) && text.trim() !== candidate)
    if (name) faults.push({ line, column: 1, path: name, says: 'cannot be read', hint: syntaxHint })
    else warnings.push(`${path}:${line} sets no variable and is skipped. ${syntaxHint}`)
  }

  if (faults.length > 0) throw new ConfigFaults(faults, path)
  return { variables, warnings }
}
