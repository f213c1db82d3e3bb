/** Puts a release's recorded data into a test's Redis, for the tests that migrate it without starting Quorum. */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { expect } from 'vitest'
import type { openStore } from '../../../../src/engine/store/open-store.ts'
import type { Redis } from '../../../../src/engine/store/redis.ts'
import { writeSnapshot } from '../../../../src/engine/store/snapshot.ts'
import { prefix } from './history.ts'
import { describeOldChat, openFixture } from './installation.ts'

export type OldStore = Parameters<typeof openStore>[0]

/** Replaces the data in Redis with the recording, and returns the argument for `openStore`. */
export async function loadOldStore(fixture: string, redis: Redis, folder: string): Promise<OldStore> {
  const { key, recordCrypto, keys } = await openFixture(fixture)
  await writeSnapshot(redis, prefix, keys)
  return {
    redis,
    prefix,
    key,
    recordCrypto,
    tz: 'UTC',
    webChat: await describeOldChat(),
    clusterNames: ['main', 'annex'],
    dataDir: join(folder, randomBytes(6).toString('hex')),
    log: { info() {}, warn() {} },
    onUnreadable: (record) => expect.unreachable(record.id),
    audit: { hasMigration: async () => false, addMigration: async () => {} },
  }
}
