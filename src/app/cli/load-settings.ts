import type { Command } from 'commander'
import { findUnneededSecrets } from '../../config/unneeded-secrets.ts'
import {
  loadConfig,
  loadKey,
  locateKey,
  type ProcessRole,
  readDataDir,
  readEnvironment,
  readVariableFiles,
  readVariables,
} from '../../config.ts'
import { refuseOldServerAt } from '../../engine/store/redis-info.ts'
import { CliError } from '../cli-error.ts'
import { localMembership } from '../membership.ts'
import type { RuntimeOptions } from '../runtime.ts'
import { listRoles } from './prepare-environment.ts'

/** Configuration, environment and key of a bot or a worker. @throws CliError without REDIS_URL */
export async function loadSettings(role: ProcessRole, command: Command): Promise<Omit<RuntimeOptions, 'labTime'>> {
  const environment = readEnvironment()
  if (!environment.redis) {
    throw new CliError(
      'REDIS_URL is not set: give the address of a Redis, such as redis://127.0.0.1:6379, or run quorum start, which brings its own.',
    )
  }
  const config = loadConfig({ role })
  await refuseOldServerAt(environment.redis)

  const unneededSecrets = findUnneededSecrets(readVariableFiles(config), readVariables(), listRoles(command))
  const key = loadKey({ dataDir: environment.dataDir })
  return { config, environment, key, unneededSecrets, membership: localMembership(false) }
}

/** Where the disk does not last, each start would create another key and could read nothing that was stored. */
export function addRequireKeyOption(command: Command): Command {
  return command.option('--require-key', 'refuse to start without QUORUM_KEY').hook('preAction', () => {
    if (!command.opts().requireKey || locateKey({ dataDir: readDataDir() }).kind === 'given') return
    throw new CliError('QUORUM_KEY is not set: give every process the same one. Make it with: openssl rand -hex 32')
  })
}
