/**
 * Prepares the environment of a subcommand: reads its environment files, and finds a Redis if REDIS_URL is not set.
 *
 * `quorum start` runs a private Redis in the data folder. A tool such as `quorum backup` must use that server while it
 * runs, and start it for a moment while it does not.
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

/** Without REDIS_URL, uses the private Redis of a `quorum start` that runs with the same data folder. */
async function useRunningRedis(): Promise<void> {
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

/** What the process of a subcommand is, and so which secrets it may have. */
export function listRoles(command: Command): EnvRole[] {
  const worker = command.opts().root ? 'root-worker' : 'worker'
  const rolesByName: Record<string, EnvRole[]> = { bot: ['bot'], worker: [worker], start: ['bot', worker] }
  return rolesByName[command.name()] ?? ['tool']
}
