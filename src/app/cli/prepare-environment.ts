/**
 * Prepares a subcommand's environment: loads its env files, and finds a Redis server if `REDIS_URL` isn't set.
 *
 * `quorum start` runs a private Redis in the data folder. A tool such as `quorum backup` has to use that server if it
 * is running, and start it temporarily if it isn't.
 */
import type { Command } from 'commander'
import type { EnvRole } from '../../config/env-file.ts'
import { applyEnvFiles, hasRedisUrl, readDataDir, setRedisUrl } from '../../config.ts'
import {
  hasPrivateRedisData,
  isPrivateRedisClaimed,
  privateRedisUrl,
  startPrivateRedis,
} from '../../engine/store/private-redis.ts'

/** If `REDIS_URL` isn't set, uses the private Redis of a `quorum start` that is running with the same data folder. */
async function useRunningRedis(): Promise<void> {
  const dataDir = readDataDir()
  if (!hasRedisUrl() && (await isPrivateRedisClaimed(dataDir))) setRedisUrl(privateRedisUrl(dataDir))
}

/**
 * Like `useRunningRedis`, but also starts the private Redis for this command if `quorum start` has left data behind.
 */
async function useStoredRedis(): Promise<void> {
  await useRunningRedis()
  if (!hasRedisUrl() && hasPrivateRedisData(readDataDir())) await startRedis()
}

/** Like `useStoredRedis`, but starts the private Redis even without data, as needed to restore on a new machine. */
async function useAnyRedis(): Promise<void> {
  await useRunningRedis()
  if (!hasRedisUrl()) await startRedis()
}

/** Starts the private Redis. It saves its data and stops when this process exits. */
async function startRedis(): Promise<void> {
  setRedisUrl((await startPrivateRedis({ dir: readDataDir() })).url)
}

/**
 * The levels of preparation that a subcommand can need before it reads its settings. Each includes the previous one.
 * `env-file` has nothing to do here, because `prepareEnvironment` always loads the env files.
 */
const preparations = {
  'env-file': async (): Promise<void> => {},
  'running-redis': useRunningRedis,
  'stored-redis': useStoredRedis,
  'any-redis': useAnyRedis,
} as const

export type Preparation = keyof typeof preparations

export async function prepareEnvironment(command: Command, preparation: Preparation): Promise<void> {
  for (const warning of applyEnvFiles(listRoles(command))) console.error(warning)
  await preparations[preparation]()
}

/** Returns the roles of the subcommand's process, which determine the secrets that it may have. */
export function listRoles(command: Command): EnvRole[] {
  const worker = command.opts().root ? 'root-worker' : 'worker'
  const rolesByName: Record<string, EnvRole[]> = { bot: ['bot'], worker: [worker], start: ['bot', worker] }
  return rolesByName[command.name()] ?? ['tool']
}
