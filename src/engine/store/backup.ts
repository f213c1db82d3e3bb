/**
 * Takes and restores a backup of Quorum's own data: its keys in Redis, and the files that belong to them.
 * Both hold the whole backup in memory.
 */
import type { StoreBackup } from './backup-file.ts'
import { readDataFiles, restoreDataFiles } from './data-files.ts'
import { recordLoss } from './data-loss.ts'
import type { Redis } from './redis.ts'
import { readSnapshot, writeSnapshot } from './snapshot.ts'

/** Where an installation keeps its data. */
export interface StoreLocation {
  redis: Redis
  prefix: string
  dataDir: string
}

/** Safe while Quorum runs. The files are read first, so that they name no entry of the audit trail that the keys lack. */
export async function takeBackup({ redis, prefix, dataDir }: StoreLocation): Promise<StoreBackup> {
  const files = await readDataFiles(dataDir, prefix)
  return { createdAt: new Date().toISOString(), prefix, files, keys: await readSnapshot(redis, prefix) }
}

export async function restoreBackup({ redis, prefix, dataDir }: StoreLocation, backup: StoreBackup): Promise<void> {
  await restoreDataFiles(dataDir, prefix, backup.files)
  await writeSnapshot(redis, prefix, backup.keys)
  // The jobs in the backup may have gone on since, so they search the cluster before they send anything.
  await recordLoss(redis, prefix)
}
