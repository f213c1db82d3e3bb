/**
 * Reads the quorum.yaml and quorum.env that exist before `quorum setup`, which offers their values and keeps the rest.
 */
import { accessSync, constants, existsSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { readEnvFile } from '../../config/env-file.ts'
import { readSource } from '../../config/source.ts'
import { describeFileProblem, readTextFile } from '../../config/text-file.ts'
import { type Config, type Env, loadConfig } from '../../config.ts'
import { summarizeError } from '../../features/doctor/say.ts'
import { CliError } from '../cli-error.ts'
import type { Translate } from './texts.ts'

/** What is there before the setup. A file that does not exist has the empty text. */
export interface Installation {
  configPath: string
  configText: string
  envPath: string
  envText: string
  /** The variables of the shell, which win over those of quorum.env. */
  shellEnv: Env
  /** The variables of the shell and of quorum.env together. */
  env: Env
  config: Pick<Config, 'clusters' | 'channels' | 'people' | 'roles'> & {
    chat: Partial<Config['chat']>
    oncall: Partial<Config['oncall']>
  }
}

const maxFileBytes = 1024 * 1024

/** Fails before the first question if the files have faults or could not be written. */
export function readInstallation(shellEnv: Env, translate: Translate): Installation {
  const configPath = resolve(shellEnv.QUORUM_CONFIG || 'quorum.yaml')
  const folder = dirname(configPath)
  try {
    accessSync(folder, constants.W_OK)
  } catch (error) {
    throw new CliError(translate('folderUnwritable', { folder, why: summarizeError(error) }))
  }

  const envPath = join(folder, 'quorum.env')
  const [configText = '', envText = ''] = [configPath, envPath].map((path) => (existsSync(path) ? readText(path) : ''))
  const env = { ...shellEnv, ...readEnvFile(shellEnv) }

  return { configPath, configText, envPath, envText, shellEnv, env, config: readConfig(configText, configPath, env) }
}

export function readText(path: string): string {
  const read = readTextFile(path, maxFileBytes)
  if ('cause' in read) throw new CliError(`${path}: ${describeFileProblem(read, maxFileBytes)}`)
  return read.text
}

function readConfig(text: string, path: string, env: Env): Installation['config'] {
  if (text.trim() === '') return { clusters: [], channels: [], people: [], roles: [], chat: {}, oncall: {} }

  // A file that was written for the lab has no cluster yet.
  const hasClusters = 'clusters' in Object(readSource(text).source?.data)
  return loadConfig({ role: hasClusters ? 'tool' : 'lab', env, path })
}
