/**
 * Reads the configuration and secrets that already exist when `quorum setup` starts. The wizard offers their values as
 * defaults, and preserves whatever it doesn't change.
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

/** The files and settings as they were before the wizard ran. The text of a missing file is an empty string. */
export interface Installation {
  configPath: string
  configText: string
  /**
   * `quorum.env` comes first. It is the only entry if the installation has no separate files for its bot and workers.
   */
  envFiles: { name: EnvFileName; path: string; text: string }[]
  /** Warnings about the lines in those files that can't be parsed. */
  warnings: string[]
  /** The shell's environment variables, which take precedence over those in the files. */
  shellEnv: Env
  /** The variables from the shell and the files combined. */
  env: Env
  config: Pick<Config, 'clusters' | 'channels' | 'people' | 'roles'> & {
    chat: Partial<Config['chat']>
    oncall: Partial<Config['oncall']>
    http?: Config['http']
  }
}

const maxFileBytes = 1024 * 1024

/**
 * Reads the existing files. Throws if they are invalid or their folder isn't writable, so that the wizard fails before
 * its first question.
 */
export function readInstallation(shellEnv: Env, translate: WizardTranslate): Installation {
  const configPath = resolve(shellEnv.QUORUM_CONFIG || 'quorum.yaml')
  const folder = dirname(configPath)
  try {
    accessSync(folder, constants.W_OK)
  } catch (error) {
    throw new CliError(translate('folderUnwritable', { folder, why: summarizeError(error) }))
  }

  const configText = existsSync(configPath) ? readText(configPath) : ''
  // The `tool` role reads `quorum.env`, `bot.env` and `worker.env`.
  const { variables, warnings } = readEnvFiles(shellEnv, ['tool'])
  const env = { ...shellEnv, ...variables }
  const config = readConfig(configText, configPath, env)

  // Keep an existing installation on a single file, because its systemd units or `compose.yaml` may only load
  // `quorum.env`.
  const hasOneFile = config.clusters.length > 0 && !hasProcessFiles(shellEnv)
  const envFiles = (hasOneFile ? (['quorum.env'] as const) : envFilesByRole.tool).map((name) => {
    const path = locateEnvFile(name, shellEnv)
    // If `readEnvText` fails, `readText` throws with the reason, so that we never overwrite an unreadable file.
    return { name, path, text: existsSync(path) ? (readEnvText(path) ?? readText(path)) : '' }
  })

  return { configPath, configText, envFiles, warnings, shellEnv, env, config }
}

/** Reads a text file of up to 1 MiB, or throws a `CliError` that says why it can't be read. */
export function readText(path: string): string {
  const result = readTextFile(path, maxFileBytes)
  if ('cause' in result) throw new CliError(`${path}: ${describeFileProblem(result, maxFileBytes)}`)
  return result.text
}

function readConfig(text: string, path: string, env: Env): Installation['config'] {
  if (text.trim() === '') return { clusters: [], channels: [], people: [], roles: [], chat: {}, oncall: {} }

  // A file written for `quorum lab` has no clusters yet, so load it with the lab's rules.
  const hasClusters = 'clusters' in Object(readSource(text).source?.data)
  return loadConfig({ role: hasClusters ? 'tool' : 'lab', env, path })
}
