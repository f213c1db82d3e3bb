/**
 * Reads the configuration and secrets that exist before `quorum setup`, which offers their values and keeps the rest.
 */
import { accessSync, constants, existsSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import {
  type EnvFileName,
  envFilesByRole,
  hasProcessFiles,
  locateEnvFile,
  readEnvFiles,
  readEnvText,
} from '../../config/env-file.ts'
import { readSource } from '../../config/source.ts'
import { describeFileProblem, readTextFile } from '../../config/text-file.ts'
import { type Config, type Env, loadConfig } from '../../config.ts'
import { summarizeError } from '../../features/doctor/say.ts'
import { CliError } from '../cli-error.ts'
import type { WizardTranslate } from './texts.ts'

/** What is there before the setup. A file that does not exist has the empty text. */
export interface Installation {
  configPath: string
  configText: string
  /** quorum.env comes first. It is the only one in an installation whose processes have no files of their own. */
  envFiles: { name: EnvFileName; path: string; text: string }[]
  /** The lines of those files that cannot be read. */
  warnings: string[]
  /** The variables of the shell, which win over those of the files. */
  shellEnv: Env
  /** The variables of the shell and of the files together. */
  env: Env
  config: Pick<Config, 'clusters' | 'channels' | 'people' | 'roles'> & {
    chat: Partial<Config['chat']>
    oncall: Partial<Config['oncall']>
    http?: Config['http']
  }
}

const maxFileBytes = 1024 * 1024

/** Fails before the first question if the files have faults or could not be written. */
export function readInstallation(shellEnv: Env, translate: WizardTranslate): Installation {
  const configPath = resolve(shellEnv.QUORUM_CONFIG || 'quorum.yaml')
  const folder = dirname(configPath)
  try {
    accessSync(folder, constants.W_OK)
  } catch (error) {
    throw new CliError(translate('folderUnwritable', { folder, why: summarizeError(error) }))
  }

  const configText = existsSync(configPath) ? readText(configPath) : ''
  const { variables, warnings } = readEnvFiles(shellEnv, ['tool'])
  const env = { ...shellEnv, ...variables }
  const config = readConfig(configText, configPath, env)

  // The units or the compose.yaml of an existing installation may know only quorum.env.
  const hasOneFile = config.clusters.length > 0 && !hasProcessFiles(shellEnv)
  const envFiles = (hasOneFile ? (['quorum.env'] as const) : envFilesByRole.tool).map((name) => {
    const path = locateEnvFile(name, shellEnv)
    // `readText` throws with the reason, so that a file that cannot be read is not replaced.
    return { name, path, text: existsSync(path) ? (readEnvText(path) ?? readText(path)) : '' }
  })

  return { configPath, configText, envFiles, warnings, shellEnv, env, config }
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
