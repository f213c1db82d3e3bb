/**
 * The entry to config/: reads quorum.yaml, the environment and the signing key, and reports all their faults at once.
 *
 * The file passes through these stages: parse the YAML with positions, expand shorthands, fill in `${NAME}` and
 * `${file:PATH}`, check each value against the schema, check values against each other, and assemble the `Config`.
 * Unless the YAML itself is broken, a fault does not stop the later checks, so one run lists them all with line and
 * column.
 *
 * Every kind of process reads the same file but gets only the secrets that it uses. The bot, for example, never reads
 * root's password. The "lab" is Quorum on a simulated cluster, and needs no file.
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
  /** Default: `QUORUM_CONFIG`, else `./quorum.yaml`, which the lab does not read. */
  path?: string
}

/**
 * Reads the configuration for one kind of process, with the secrets that it uses.
 * @throws ConfigFaults with all faults of the file and the environment
 */
export function loadConfig({ role, env = process.env, path }: LoadOptions): Config {
  const { environment, faults } = examineEnvironment(env)

  const defaultPath = role === 'lab' ? undefined : 'quorum.yaml'
  const chosenPath = path ?? environment.configPath ?? defaultPath
  const file = chosenPath === undefined ? undefined : resolve(chosenPath)

  const text = file === undefined ? tokensFromEnvironment : readConfigFile(file, faults)
  const parsed =
    text === undefined ? { faults: [] } : parseConfig(text, role, env, dirname(file ?? resolve('.', 'lab')))
  faults.push(...parsed.faults)

  if (faults.length > 0 || !('contents' in parsed)) throw new ConfigFaults(faults, formatPath(file))
  return assemble(parsed.contents, { file, role, port: environment.port, webHost: environment.webHost })
}

/** The configuration of a lab without a file: it connects to the chats whose tokens are set. */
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

function readConfigFile(file: string, faults: Fault[]): string | undefined {
  const read = readTextFile(file, maxConfigBytes)
  if ('text' in read) return read.text

  faults.push(createExternalFault(file, describeFileProblem(read, maxConfigBytes), hintsByFileProblem[read.cause]))
  return undefined
}

function parseConfig(text: string, role: ProcessRole, env: Env, folder: string) {
  const { source, faults } = readSource(text)
  if (!source) return { faults }

  const unfilledData = expandShorthands(source.data ?? {})
  const { data, findings } = fillReferences(unfilledData, { env, folder, role })
  const unfilledPaths = new Set(findings.map(({ path }) => pathText(path)))

  const result = fileSchema(role, folder).safeParse(data, { reportInput: true })
  const issues = (result.error?.issues ?? []).flatMap((issue) => issueToFaults(issue, source))
  const crossFaults = [...findings, ...crossChecks(data, unfilledData, role)].map((finding) => toFault(finding, source))

  // If a reference could not be replaced, the schema's complaint about the value is left out.
  const valueFaults = [...crossFaults, ...issues.filter(({ path }) => !unfilledPaths.has(path))]
  if (!result.success || faults.length + valueFaults.length > 0) return { faults: [...faults, ...valueFaults] }
  return { faults, contents: result.data }
}

const toFault = ({ path, says, hint }: PathFault, source: Source): Fault => ({
  ...source.at(path),
  path: pathText(path),
  says,
  hint,
})

/** A file below the working folder is shown by its relative path, so that editors can open it. */
function formatPath(file: string | undefined): string {
  if (file === undefined) return 'environment'

  const relativePath = relative('.', file)
  return relativePath.startsWith('..') ? file : relativePath
}

/** @throws ConfigFaults */
export const readEnvironment = (env: Env = process.env) => read(env)

/** The 32 bytes of `QUORUM_KEY`, or of the file `key` in `dataDir`, which the first start creates. */
export const loadKey = ({ env = process.env, dataDir }: { env?: Env | undefined; dataDir: string }): Buffer =>
  load({ env, dataDir })

/** Says where the key is, without creating one. */
export const locateKey = ({ env = process.env, dataDir }: { env?: Env | undefined; dataDir: string }) =>
  locate({ env, dataDir })

/** Adds the variables of its files to the environment of this process, and returns warnings. @throws ConfigFaults */
export function applyEnvFiles(roles: readonly EnvRole[]): string[] {
  const { variables, warnings } = readEnvFiles(process.env, roles)
  Object.assign(process.env, variables)
  return warnings
}

/** It reads the file again, because a `Config` has nothing of the secrets of other processes. */
export function readVariableFiles({ file }: Pick<Config, 'file'>): VariableFiles {
  // A pipe can be read only once.
  if (file === undefined || !statSync(file, { throwIfNoEntry: false })?.isFile()) return new Map()

  const text = readConfigFile(file, []) ?? ''
  return assignVariables(expandShorthands(readSource(text).source?.data ?? {}))
}

export const hasRedisUrl = (): boolean => Boolean(process.env.REDIS_URL)

/** Makes everything in this process use the Redis that Quorum has started itself. */
export function setRedisUrl(url: string): void {
  process.env.REDIS_URL = url
}

/** The data folder, also when other variables have faults that `doctor` is about to report. */
export const readDataDir = (): string => examineEnvironment(process.env).environment.dataDir

export const readVariables = (): Env => process.env
