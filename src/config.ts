/**
 * Loads Quorum's configuration from quorum.yaml and the environment. This is the entry point to `config/`, and it also
 * gives access to the signing key.
 *
 * The file passes through these stages: parse the YAML with positions, expand shorthands, resolve `${NAME}` and
 * `${file:PATH}` references, validate each value against the schema, check values against each other, and assemble the
 * `Config`. Unless the YAML itself is broken, an error (a `Fault`) doesn't stop the later checks, so a single run
 * reports every error with its line and column.
 *
 * Every kind of process (`role`) reads the same file but only gets the secrets that it uses. The bot, for example,
 * never reads root's password. The `lab` role runs Quorum against a simulated cluster and doesn't need a file.
 */

import { statSync } from 'node:fs'
import { dirname, relative, resolve } from 'node:path'
import { assemble, type Config } from './config/assemble.ts'
import { crossChecks } from './config/cross-checks.ts'
import { type EnvRole, readEnvFiles } from './config/env-file.ts'
import { examineEnvironment, readEnvironment as read } from './config/environment.ts'
import { ConfigFaults, createExternalFault, type Fault, type PathFault, pathText } from './config/faults.ts'
import { issueToFaults } from './config/issues.ts'
import { loadKey as load, locateKey as locate } from './config/key.ts'
import { type Env, fillReferences } from './config/references.ts'
import { fileSchema } from './config/schema.ts'
import type { ProcessRole } from './config/secret-places.ts'
import { expandShorthands } from './config/shorthands.ts'
import { readSource, type Source } from './config/source.ts'
import { describeFileProblem, readTextFile } from './config/text-file.ts'
import { assignVariables, type VariableFiles } from './config/unneeded-secrets.ts'

export type { Config } from './config/assemble.ts'
export type { Environment } from './config/environment.ts'
export { ConfigFaults } from './config/faults.ts'
export { parseRedisUrl } from './config/redis-url.ts'
export type { Env } from './config/references.ts'
export type { ProcessRole } from './config/secret-places.ts'

export interface LoadOptions {
  role: ProcessRole
  env?: Env | undefined
  /** The configuration file. Defaults to `QUORUM_CONFIG`, and then to `./quorum.yaml` unless the role is `lab`. */
  path?: string
}

/**
 * Loads the configuration for one kind of process, including only the secrets that this process uses.
 * @throws ConfigFaults with every error found in the file and the environment
 */
export function loadConfig({ role, env = process.env, path }: LoadOptions): Config {
  const { environment, faults } = examineEnvironment(env)

  const defaultPath = role === 'lab' ? undefined : 'quorum.yaml'
  const chosenPath = path ?? environment.configPath ?? defaultPath
  const file = chosenPath === undefined ? undefined : resolve(chosenPath)

  // Only a lab can have no file. It gets a built-in YAML text instead, with the working directory as its folder.
  const text = file === undefined ? tokensFromEnvironment : readConfigFile(file, faults)
  const parsed =
    text === undefined ? { faults: [] } : parseConfig(text, role, env, dirname(file ?? resolve('.', 'lab')))
  faults.push(...parsed.faults)

  if (faults.length > 0 || !('contents' in parsed)) throw new ConfigFaults(faults, formatPath(file))
  return assemble(parsed.contents, { file, role, port: environment.port, webHost: environment.webHost })
}

/** The YAML used for a lab that has no configuration file. It connects to the chats whose tokens are set. */
const tokensFromEnvironment = `
chat:
  slack: { botToken: \${SLACK_BOT_TOKEN}, appToken: \${SLACK_APP_TOKEN}, signingSecret: \${SLACK_SIGNING_SECRET} }
  discord: { token: \${DISCORD_TOKEN} }
`

const maxConfigBytes = 1024 * 1024

const hintsByFileProblem = {
  'too-large': 'Check that this is the right file; QUORUM_CONFIG names another.',
  'not-text': 'Save it as plain text in UTF-8.',
  unreadable:
    'Run quorum setup, copy examples/quorum.yaml to ./quorum.yaml, or set QUORUM_CONFIG to the path of yours.',
}

/** Returns the file's text. If the file can't be read, adds an error to `faults` and returns `undefined`. */
function readConfigFile(file: string, faults: Fault[]): string | undefined {
  const read = readTextFile(file, maxConfigBytes)
  if ('text' in read) return read.text

  faults.push(createExternalFault(file, describeFileProblem(read, maxConfigBytes), hintsByFileProblem[read.cause]))
  return undefined
}

/**
 * Parses and validates the YAML. The result only has `contents` if there are no errors.
 *
 * @param folder The folder against which relative paths in the file are resolved.
 */
function parseConfig(text: string, role: ProcessRole, env: Env, folder: string) {
  const { source, faults } = readSource(text)
  if (!source) return { faults }

  // Replace the `${…}` references. `findings` has an error for each one that can't be resolved.
  const unresolvedData = expandShorthands(source.data ?? {})
  const { data, findings } = fillReferences(unresolvedData, { env, folder, role })
  const unresolvedPaths = new Set(findings.map(({ path }) => pathText(path)))

  // Validate each value against the schema, and then the values against each other.
  const result = fileSchema(role, folder).safeParse(data, { reportInput: true })
  const issues = (result.error?.issues ?? []).flatMap((issue) => issueToFaults(issue, source))
  const crossFaults = [...findings, ...crossChecks(data, unresolvedData, role)].map((finding) =>
    toFault(finding, source),
  )

  // Skip the schema's errors for references that couldn't be resolved, because those have already been reported.
  const valueFaults = [...crossFaults, ...issues.filter(({ path }) => !unresolvedPaths.has(path))]
  if (!result.success || faults.length + valueFaults.length > 0) return { faults: [...faults, ...valueFaults] }
  return { faults, contents: result.data }
}

/** Adds the position in the YAML source to an error that so far only has a key path. */
const toFault = ({ path, says, hint }: PathFault, source: Source): Fault => ({
  ...source.at(path),
  path: pathText(path),
  says,
  hint,
})

/** Formats the file's path for error messages. Inside the working directory it is relative, so editors can open it. */
function formatPath(file: string | undefined): string {
  if (file === undefined) return 'environment'

  const relativePath = relative('.', file)
  return relativePath.startsWith('..') ? file : relativePath
}

/**
 * Returns the settings that come from environment variables.
 * @throws ConfigFaults if a variable is invalid
 */
export const readEnvironment = (env: Env = process.env) => read(env)

/** Returns the 32-byte key from `QUORUM_KEY`, or from the file `key` in `dataDir`, which is created if missing. */
export const loadKey = ({ env = process.env, dataDir }: { env?: Env | undefined; dataDir: string }): Buffer =>
  load({ env, dataDir })

/** Returns where the key comes from, without creating it. */
export const locateKey = ({ env = process.env, dataDir }: { env?: Env | undefined; dataDir: string }) =>
  locate({ env, dataDir })

/**
 * Loads the env files of these roles into `process.env`, and returns any warnings.
 * @throws ConfigFaults
 */
export function applyEnvFiles(roles: readonly EnvRole[]): string[] {
  const { variables, warnings } = readEnvFiles(process.env, roles)
  Object.assign(process.env, variables)
  return warnings
}

/**
 * Returns which env file each `${NAME}` variable in quorum.yaml belongs in. We have to read the file again, because a
 * `Config` has no information about the secrets of other processes.
 */
export function readVariableFiles({ file }: Pick<Config, 'file'>): VariableFiles {
  // Skip anything but a regular file. A pipe, for example, can only be read once.
  if (file === undefined || !statSync(file, { throwIfNoEntry: false })?.isFile()) return new Map()

  const text = readConfigFile(file, []) ?? ''
  return assignVariables(expandShorthands(readSource(text).source?.data ?? {}))
}

export const hasRedisUrl = (): boolean => Boolean(process.env.REDIS_URL)

/** Points everything in this process at the Redis server that Quorum has started itself. */
export function setRedisUrl(url: string): void {
  process.env.REDIS_URL = url
}

/** Returns the data folder, even if other variables have errors that `doctor` is about to report. */
export const readDataDir = (): string => examineEnvironment(process.env).environment.dataDir

export const readVariables = (): Env => process.env
