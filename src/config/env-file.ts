/**
 * Reads the optional files of environment variables in the folder of quorum.yaml.
 *
 * Every process reads quorum.env, and then the files with the secrets that only it needs. A later file wins, and a
 * variable that is already set wins over all. An installation may also keep everything in quorum.env.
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

/** Any other missing variable is reported where it is needed. Without one of these, Quorum would open another store. */
const storeVariables = ['REDIS_URL', 'QUORUM_KEY', 'QUORUM_DATA']

export const locateEnvFile = (name: EnvFileName, env: Env): string =>
  resolve(dirname(env.QUORUM_CONFIG || 'quorum.yaml'), name)

export const hasProcessFiles = (env: Env): boolean =>
  existsSync(locateEnvFile('bot.env', env)) || existsSync(locateEnvFile('worker.env', env))

/** The file for a variable that quorum.yaml refers to at these places. */
export function chooseEnvFile(places: readonly Path[]): EnvFileName {
  const isUsedBy = (role: EnvRole): boolean => places.some((path) => mayRead(role, path))
  if (isUsedBy('bot')) return isUsedBy('root-worker') ? 'quorum.env' : 'bot.env'
  return isUsedBy('worker') ? 'worker.env' : 'root.env'
}

/** Undefined if the file is missing, or this user may not read it. @throws ConfigFaults if it is no small text */
export function readEnvText(path: string): string | undefined {
  const result = readTextFile(path, limitBytes, { allowsAnsi: true })
  if ('text' in result) return result.text
  if (result.cause === 'unreadable') return undefined
  throw new ConfigFaults([createExternalFault(path, describeFileProblem(result, limitBytes), syntaxHint)])
}

interface EnvReading {
  /** Without those that the environment has already. */
  variables: Env
  /** Each names a line that was left out or is in doubt. None quotes it, since it may be a secret. */
  warnings: string[]
}

/** Reads the files of a process with these roles. @throws ConfigFaults for a line that must not be misread */
export function readEnvFiles(env: Env, roles: readonly EnvRole[]): EnvReading {
  const names = new Set(roles.flatMap((role) => envFilesByRole[role]))
  const readings = [...names].map((name) => readEnvFile(locateEnvFile(name, env), env))
  return {
    variables: Object.assign({}, ...readings.map(({ variables }) => variables)),
    warnings: readings.flatMap(({ warnings }) => warnings),
  }
}

function readEnvFile(path: string, env: Env): EnvReading {
  const text = readEnvText(path)
  if (text === undefined) {
    // Under systemd, only root may read the file, and passes its variables on.
    const isMissed = existsSync(path) && !env.REDIS_URL && !env.QUORUM_KEY
    return { variables: {}, warnings: isMissed ? [`${path} is skipped, because this user cannot read it.`] : [] }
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

  const unset = storeVariables.filter((name) => (env[name] ?? variables[name]) === undefined)
  for (const { line, text } of parsed.unreadLines) {
    // A name alone tells Compose to pass that variable on.
    const name = unset.find((candidate) => text.includes(candidate) && text.trim() !== candidate)
    if (name) faults.push({ line, column: 1, path: name, says: 'cannot be read', hint: syntaxHint })
    else warnings.push(`${path}:${line} sets no variable and is skipped. ${syntaxHint}`)
  }

  if (faults.length > 0) throw new ConfigFaults(faults, path)
  return { variables, warnings }
}
