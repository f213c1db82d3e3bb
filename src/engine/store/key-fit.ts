/**
 * Checks whether the data in Redis was signed with the key that this process uses.
 *
 * With the wrong key, every record would look forged. The check tries the format mark (the signed version number of the
 * data) and then other signed records. One valid signature is enough, so a single forged record can't make the right
 * key look wrong.
 */
import { formatKey } from './format.ts'
import { RecordCrypto } from './record-crypto.ts'
import type { Redis } from './redis.ts'
import { scanKeys } from './scan.ts'

/**
 * The result of the check. `no-data` means that we found no signed records under this prefix, so any key can be used.
 */
export type KeyFit = 'fits' | 'other-key' | 'no-data'

interface Sample {
  purpose: string
  id: string
  /** The stored text including its signature, or `null` if the record doesn't exist. */
  sealed: string | null
}

/**
 * Checks whether the data in Redis was signed with `store.key`. Doesn't write anything, and works with every format.
 */
export async function checkKeyFit(store: { redis: Redis; prefix: string; key: Buffer }): Promise<KeyFit> {
  const recordCrypto = new RecordCrypto(store.key)
  let fit: KeyFit = 'no-data'
  for await (const { purpose, id, sealed } of readSignedSamples(store.redis, store.prefix)) {
    if (sealed === null) continue
    if (recordCrypto.verify(purpose, id, sealed) !== undefined) return 'fits'
    fit = 'other-key'
  }
  return fit
}

/**
 * Yields signed records to test the key on, starting with the format mark. Formats 1 and 2 have no mark, but any
 * installation that has been running has a job, a pending order or a record of the cluster watcher's last poll.
 */
async function* readSignedSamples(redis: Redis, prefix: string): AsyncGenerator<Sample> {
  const [mark = null] = await redis.mget(formatKey(prefix))
  yield { purpose: 'format', id: '', sealed: mark }
  for await (const { key, id } of scanKeys(redis, `${prefix}:run:`, 'hash')) {
    yield { purpose: 'record', id, sealed: await redis.hget(key, 'record') }
  }
  for await (const { key, id } of scanKeys(redis, `${prefix}:pending:`, 'hash')) {
    yield { purpose: 'pending', id, sealed: await redis.hget(key, 'sealed') }
  }
  for await (const { key } of scanKeys(redis, `${prefix}:watch:`, 'string')) {
    if (key.endsWith(':beat'))
      yield { purpose: 'watch-beat', id: key.replace(/:beat$/, ''), sealed: await redis.get(key) }
  }
}
