/**
 * Prepares the environment of a subcommand: reads quorum.env, and finds a Redis if REDIS_URL is not set.
 *
 * `quorum start` runs a private Redis in the data folder. A tool such as `quorum backup` must use that server while it
 * runs, and start it for a moment while it does not.
 */
import { applyEnvFile, hasRedisUrl, readDataDir, setRedisUrl } from '../../config.ts'
import {
  hasPrivateRedisData,
  isPrivateRedisClaimed,
  privateRedisUrl,
  startPrivateRedis,
} from '../../engine/store/private-redis.ts'

/** Without REDIS_URL, uses the private Redis of a `quorum start` that runs with the same data folder. */
async function useRunningRedis(): Promise<void> {
  applyEnvFile()
  const dataDir = readDataDir()
  if (!hasRedisUrl() && (await isPrivateRedisClaimed(dataDir))) setRedisUrl(privateRedisUrl(dataDir))
}

/** Also starts the private Redis for the time of this command, if `quorum start` has stored data before. */
async function useStoredRedis(): Promise<void> {
  await useRunningRedis()
  if (!hasRedisUrl() && hasPrivateRedisData(readDataDir())) await startRedis()
}

/** Also starts an empty private Redis, as a restore on a new machine needs it. */
async function useAnyRedis(): Promise<void> {
  await useRunningRedis()
  if (!hasRedisUrl()) await startRedis()
}

/** The server saves its data and stops when this process ends. */
async function startRedis(): Promise<void> {
  setRedisUrl((await startPrivateRedis({ dir: readDataDir() })).url)
}

/** What a subcommand can need before it reads its settings. Each includes the one before it. */
export const preparations = {
  'env-file': applyEnvFile,
  'running-redis': useRunningRedis,
  'stored-redis': useStoredRedis,
  'any-redis': useAnyRedis,
} as const
