/**
 * Checks whether the data in Redis was signed with the key that this process has.
 *
 * With another key every record would look forged. The check tries the format mark and then other signed records, and
 * one valid signature is enough, so a single forged record cannot make the right key look wrong.
 */
import { formatKey } from './format.ts'
import { RecordCrypto } from './record-crypto.ts'
import type { Redis } from './redis.ts'
import { scanKeys } from './scan.ts'

/** `no-data`: Redis holds nothing signed under this prefix, so any key will do. */
export type KeyFit = 'fits' | 'other-key' | 'no-data'

interface Sample {
  purpose: string
  id: string
  sealed: string | null
}

/** Says whether the data in Redis was signed with this key. It only reads, and works on every format. */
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

/** Formats 1 and 2 have no mark, but every installation that has run has a job, an order or a watcher's last poll. */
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
