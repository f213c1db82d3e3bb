/** Migrates the HA drafts that were stored with a time limit. */
import { expect, onTestFinished, test } from 'vitest'
import { RedisDrafts } from '../../../src/cluster/ha/drafts.ts'
import { findExpiringDrafts } from '../../../src/engine/store/format-4/draft-expiry.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'

test('an HA group without guests no longer expires', async () => {
  const testRedis = await TestRedis.start()
  onTestFinished(() => testRedis.close())
  const { redis, prefix, recordCrypto } = testRedis.newKeyspace()
  const drafts = new RedisDrafts(redis, prefix, recordCrypto)
  const draft = { name: 'shop', nodes: [{ node: 'pve1', priority: 2 }], strict: false }
  for (const cluster of ['main', 'other']) await drafts.keep(cluster, draft)
  await redis.expire(`${prefix}:ha-drafts:main`, 3600)

  const conversions = await Array.fromAsync(findExpiringDrafts({ redis, prefix }))
  for (const { apply } of conversions) await apply()

  expect(conversions.map(({ id }) => id)).toEqual(['main'])
  expect(await redis.ttl(`${prefix}:ha-drafts:main`)).toBe(-1)
  expect(await drafts.list('main')).toEqual([draft])
  expect(await Array.fromAsync(findExpiringDrafts({ redis, prefix }))).toEqual([])
})
