import { randomBytes } from 'node:crypto'
import { copyFile, mkdir, mkdtemp, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Audit, openAudit } from '../../../src/app/audit.ts'
import { keepArchive } from '../../../src/engine/audit/daily.ts'
import { until } from '../../fixtures/test-installation.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'

const dayMs = 24 * 3600_000
const now = Date.UTC(2026, 8, 20)
/** What is older goes to the files. */
const before = now - 30 * dayMs
let testRedis: TestRedis
let folder: string

beforeAll(async () => {
  testRedis = await TestRedis.start()
  folder = await mkdtemp(join(tmpdir(), 'quorum-archive-'))
})

afterAll(async () => {
  await testRedis.close()
  await rm(folder, { recursive: true, force: true })
})

/** An installation whose trail has an entry every ten days, the newest from today. */
async function installation({ entries = 12 } = {}) {
  const { redis, prefix } = testRedis.newKeyspace()
  const key = randomBytes(32)
  const host = (name: string) => {
    const dataDir = join(folder, prefix, name)
    const files = join(dataDir, `audit-${prefix}`)
    return { ...openAudit({ redis: testRedis.connection(), prefix, key, dataDir }), files }
  }
  const main = host('main')
  const stream = `${prefix}:audit`
  for (let i = 1; i <= entries; i++) await main.log.append({ kind: 'asked', who: 'web:ana', line: `entry ${i}` })
  const rows = await redis.xrange(stream, '-', '+')
  await redis.del(stream)
  for (const [i, [, fields]] of rows.entries()) {
    await redis.xadd(stream, `${now - (entries - 1 - i) * 10 * dayMs}-0`, ...fields)
  }
  return { redis, stream, main, host }
}

const move = ({ trail }: Audit) => trail.moveToFiles({ before, most: 1000 })
const lines = async ({ trail }: Audit) => (await trail.list(() => true, 1000)).map(({ record }) => record?.line)
const numbered = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, i) => `entry ${from + i}`)

test('old entries move to a file for each month, and the trail reads as before', async () => {
  const { redis, stream, main } = await installation()
  const whole = await main.trail.verify()
  await move(main)
  expect(await redis.xlen(stream)).toBe(4)
  expect(await readdir(main.files)).toEqual(['06', '07', '08', '09'].map((month) => `2026-${month}.1.gz`))
  expect(await main.trail.verify()).toEqual({ ...whole, absent: [] })
  expect(await lines(main)).toEqual(numbered(1, 12))
  expect((await main.trail.list(({ seq }) => seq < 8, 2)).map(({ seq }) => seq)).toEqual([6, 7])
  const since: number[] = []
  for await (const { seq } of main.trail.entries(now - 75 * dayMs)) since.push(seq)
  expect(since).toEqual([5, 6, 7, 8, 9, 10, 11, 12])
})

test('a filtered list finds entries in old files, also modified ones', async () => {
  const { main } = await installation()
  await move(main)
  await rewrite(join(main.files, '2026-07.1.gz'), (text) => text.replace('entry 5', 'entry 0'))
  const found = await main.trail.list(({ line }) => line === 'entry 2', 10)
  expect(found.map(({ seq, record }) => [seq, record?.line])).toEqual([
    [2, 'entry 2'],
    [5, undefined],
  ])
})

/** Changes what a file contains, so that it can still be decompressed. */
async function rewrite(file: string, change: (text: string) => string): Promise<void> {
  await writeFile(file, gzipSync(change(gunzipSync(await readFile(file)).toString('latin1'))))
}

test('a changed, missing or truncated file is a fault that names the file', async () => {
  const { main } = await installation()
  main.file.add('2026-07-20', (await headOf(main, 5))!)
  await move(main)
  const july = join(main.files, '2026-07.1.gz')
  const good = await readFile(july)
  const name = `audit-${main.files.split('audit-')[1]}`
  const faults = async () => (await main.trail.verify()).faults
  expect(await faults()).toEqual([])

  await rewrite(july, (text) => text.replace('entry 5', 'entry 0'))
  expect(await faults()).toEqual([{ code: 'changed', from: 5, to: 5, file: name }])
  await rewrite(july, (text) => text.split('\n').toSpliced(1, 1).join('\n'))
  expect(await faults()).toEqual([{ code: 'missing', from: 5, to: 5, file: name }])
  await rm(july)
  expect(await faults()).toEqual([{ code: 'missing', from: 4, to: 6, file: name }])
  const damaged = { code: 'damaged', from: 0, to: 0, file: `${name}/2026-07.1.gz` }
  for (const length of [0, 5, good.length >> 1, good.length - 1]) {
    await writeFile(july, good)
    await truncate(july, length)
    expect(await faults(), `${length} bytes`).toContainEqual(damaged)
  }
  // The checksum of gzip does not cover its header, whose time stamp and system say nothing about the trail.
  for (let at = 10; at < good.length; at++) {
    const bytes = Buffer.from(good)
    bytes[at] = bytes[at]! ^ 0x21
    await writeFile(july, bytes)
    expect(await faults(), `byte ${at}`).not.toEqual([])
  }
  await writeFile(july, good)
  expect(await faults()).toEqual([])
})

const headOf = async ({ trail }: Audit, number: number) => {
  const [entry] = await trail.list(({ seq }) => seq === number, 1)
  return entry && `${entry.seq}.${entry.mac}`
}

test('nothing is deleted from Redis that cannot be written to a file', async () => {
  const { redis, stream, main } = await installation()
  // A file is in the place of the folder.
  await mkdir(dirname(main.files), { recursive: true })
  await writeFile(main.files, '')
  await expect(move(main)).rejects.toThrow()
  expect(await redis.xlen(stream)).toBe(12)
  await rm(main.files)
  await move(main)
  expect(await main.trail.verify()).toMatchObject({ entries: 12, faults: [] })
})

test('a process that was killed at any point of the move loses nothing, and the next one completes it', async () => {
  const { redis, stream, main } = await installation()
  const check = async () => {
    expect(await main.trail.verify()).toMatchObject({ entries: 12, first: 1, faults: [], absent: [] })
    expect(await lines(main)).toEqual(numbered(1, 12))
  }
  // Killed while it wrote the first file.
  await main.archive.update(main.log)
  const files = await readdir(main.files)
  const bytes = await readFile(join(main.files, files[0]!))
  for (const file of files) await rm(join(main.files, file))
  await writeFile(join(main.files, 'half.draft'), bytes.subarray(0, 100))
  await check()
  // Killed after some of the files, then after all of them and before anything was deleted from Redis.
  await writeFile(join(main.files, files[0]!), bytes)
  await check()
  await main.archive.update(main.log)
  await check()
  // Killed before an older version of a file was deleted.
  await copyFile(join(main.files, '2026-08.1.gz'), join(main.files, '2026-08.2.gz'))
  await check()
  await move(main)
  await check()
  expect(await redis.xlen(stream)).toBe(4)
})

test('hosts and processes that move entries at the same time do not disturb each other', async () => {
  const { redis, stream, main, host } = await installation()
  const audits = [main, host('main'), host('main'), host('other')]
  const written = Promise.all(
    Array.from({ length: 50 }, (_, i) => main.log.append({ kind: 'asked', line: `new ${i}` })),
  )
  await Promise.all(audits.map(move))
  await written
  await Promise.all(audits.map(move))
  expect(await redis.xlen(stream)).toBe(4 + 50)
  for (const audit of audits) {
    expect(await audit.trail.verify()).toMatchObject({ entries: 62, first: 1, faults: [], absent: [] })
    expect((await lines(audit)).slice(0, 12)).toEqual(numbered(1, 12))
    expect((await readdir(audit.files)).filter((name) => !name.endsWith('.gz'))).toEqual([])
  }
})

test('a host that was not running says which entries it does not have; deleted files stay a fault', async () => {
  const { main, host } = await installation()
  await move(main)
  const late = host('late')
  const absent = [{ from: 1, to: 8 }]
  expect(await late.trail.verify()).toMatchObject({ entries: 4, first: 9, faults: [], absent })
  await move(late)
  expect(await late.trail.verify()).toMatchObject({ entries: 4, first: 9, faults: [], absent })
  // This one has had them.
  main.file.add('2026-07-20', (await headOf(main, 5))!)
  await rm(main.files, { recursive: true })
  await move(main)
  const missing = { code: 'missing', from: 1, to: 8 }
  expect(await main.trail.verify()).toMatchObject({ faults: [missing], absent: [] })
})

test('what is damaged in a file is taken from Redis again as long as it is there', async () => {
  const { main } = await installation()
  await main.archive.update(main.log)
  const september = join(main.files, '2026-09.1.gz')
  await truncate(september, 60)
  expect((await main.trail.verify()).faults).toMatchObject([{ code: 'damaged' }])
  await move(main)
  expect((await main.trail.verify()).faults).toEqual([])
  expect(await readdir(main.files)).toEqual(expect.arrayContaining(['2026-09.1.gz.damaged', '2026-09.2.gz']))
})

test('files are deleted after their time, and missing ones are still found', async () => {
  const { main } = await installation()
  await move(main)
  expect(await main.archive.deleteBefore(Date.UTC(2026, 7, 1))).toBe(6)
  expect(await main.archive.deleteBefore(Date.UTC(2026, 7, 1))).toBe(0)
  expect(await main.trail.verify()).toMatchObject({ entries: 6, first: 7, faults: [], absent: [] })
  main.file.add('2026-08-02', (await headOf(main, 7))!)
  await rm(join(main.files, '2026-08.1.gz'))
  expect((await main.trail.verify()).faults).toMatchObject([{ code: 'missing', from: 7, to: 8 }])
})

test('once a day a process moves old entries, and records what somebody has modified in Redis', async () => {
  const { redis, stream, main } = await installation()
  await main.archive.update(main.log)
  const rows = await redis.xrange(stream, '-', '+')
  await redis.del(stream)
  for (const [i, [id, fields]] of rows.entries()) {
    await redis.xadd(stream, id, ...(i === 2 ? fields.map((text) => text.replace('entry 3', 'entry 0')) : fields))
  }
  const errors: unknown[] = []
  const stop = keepArchive({
    ...main,
    length: () => main.log.length(),
    append: main.log.append,
    save: (at, head) => main.file.add(at, head),
    keepMs: 60 * dayMs,
    now: () => now,
    report: (error) => void errors.push(error),
  })
  const kinds = async () => (await main.trail.list(({ kind }) => kind !== 'asked', 9)).map(({ record }) => record?.kind)
  await until(async () => (await kinds()).length === 2, 'both records')
  stop()
  expect(await kinds()).toEqual(['forged', 'trimmed'])
  expect(errors).toEqual([])
  // The files have the original.
  expect(await main.trail.verify()).toMatchObject({ first: 4, faults: [] })
})

test('Redis keeps only as many entries as allowed', async () => {
  const { redis, stream, main } = await installation()
  await main.trail.moveToFiles({ before: 0, most: 10 })
  expect(await redis.xlen(stream)).toBe(9)
  await main.trail.moveToFiles({ before: 0, most: 10 })
  expect(await redis.xlen(stream)).toBe(9)
  expect(await main.trail.verify()).toMatchObject({ entries: 12, faults: [] })
})

test('thousands of entries move at once, and exactly the recent ones stay', async () => {
  const { redis, stream, main } = await installation({ entries: 2050 })
  await move(main)
  expect(await redis.xlen(stream)).toBe(4)
  expect(await main.trail.verify()).toMatchObject({ entries: 2050, faults: [] })
})
