/**
 * Creates and restores backups of Quorum's own data: its keys in Redis and the related files in the data folder. Both
 * operations hold the whole backup in memory.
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

/**
 * Creates a backup, which is safe to do while Quorum is running. Reads the files before the Redis keys, so that the
 * files can't refer to an audit entry that is missing from the keys.
 */
export async function takeBackup({ redis, prefix, dataDir }: StoreLocation): Promise<StoreBackup> {
  const files = await readDataFiles(dataDir, prefix)
  return { createdAt: new Date().toISOString(), prefix, files, keys: await readSnapshot(redis, prefix) }
}

export async function restoreBackup({ redis, prefix, dataDir }: StoreLocation, backup: StoreBackup): Promise<void> {
  await restoreDataFiles(dataDir, prefix, backup.files)
  await writeSnapshot(redis, prefix, backup.keys)
  // The jobs in the backup may have progressed since it was taken. Recording a data loss makes them check the cluster
  // for their earlier requests before they send any.
  await recordLoss(redis, prefix)
}
