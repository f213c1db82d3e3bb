/** Helpers for testing the archiving of the audit trail, which moves old entries from Redis into gzip files. */
import { randomBytes } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { expect } from 'vitest'
import { type Audit, openAudit } from '../../../src/app/audit.ts'
import type { TestRedis } from '../../fixtures/test-redis.ts'

export const dayMs = 24 * 3600_000
export const now = Date.UTC(2026, 8, 20)
/** Entries older than this are archived. */
const before = now - 30 * dayMs

/** Creates an audit trail with an entry every ten days, the newest of which is from `now`. */
export async function createTrail(testRedis: TestRedis, { entries = 12 } = {}) {
  const { redis, prefix } = testRedis.newKeyspace()
  const key = randomBytes(32)
  const host = (name: string) => {
    const dataDir = join(testRedis.folder, prefix, name)
    const files = join(dataDir, `audit-${prefix}`)
    return { ...openAudit({ redis: testRedis.connection(), prefix, key, dataDir }), files }
  }
  const main = host('main')
  const stream = `${prefix}:audit`
  for (let i = 1; i <= entries; i++) await main.log.append({ kind: 'asked', who: 'web:ana', line: `entry ${i}` })
  // Redis timestamps each entry in its ID, so write the entries again with backdated IDs.
  const rows = await redis.xrange(stream, '-', '+')
  await redis.del(stream)
  for (const [i, [, fields]] of rows.entries()) {
    await redis.xadd(stream, `${now - (entries - 1 - i) * 10 * dayMs}-0`, ...fields)
  }
  return { redis, stream, main, host }
}

export const move = ({ trail }: Audit) => trail.moveToFiles({ before, limit: 1000 })

/**
 * We don't corrupt the gzip header. The checksum doesn't cover it, and its timestamp and OS aren't part of the trail.
 */
const gzipHeaderBytes = 10

/** Corrupts one byte of an archive file at a time, every `step` bytes, and expects verification to detect it. */
export async function expectChangedBytesToBeFound(testRedis: TestRedis, step: number): Promise<void> {
  const { main } = await createTrail(testRedis)
  main.file.add('2026-07-20', (await readHead(main, 5))!)
  await move(main)
  const july = join(main.files, '2026-07.1.gz')
  const original = await readFile(july)

  for (let offset = gzipHeaderBytes; offset < original.length; offset += step) {
    const changed = Buffer.from(original)
    changed[offset] = changed[offset]! ^ 0x21
    await writeFile(july, changed)

    // A changed byte occasionally decompresses to the same data, such as when a back-reference now points to identical
    // text. That isn't a fault.
    const hasSameEntries = tryGunzip(changed)?.equals(gunzipSync(original)) === true
    const { faults } = await main.trail.verify()
    expect(faults.length === 0, `byte ${offset}`).toBe(hasSameEntries)
  }

  await writeFile(july, original)
  expect((await main.trail.verify()).faults).toEqual([])
}

function tryGunzip(bytes: Buffer): Buffer | undefined {
  try {
    return gunzipSync(bytes)
  } catch {
    return undefined
  }
}

/** Returns the entry with this sequence number as `seq.mac`, which is the format of the hash chain's head. */
export const readHead = async ({ trail }: Audit, number: number) => {
  const [entry] = await trail.list(({ seq }) => seq === number, 1)
  return entry && `${entry.seq}.${entry.mac}`
}
