import { copyFile, mkdir, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { Audit } from '../../../src/app/audit.ts'
import { startArchiving } from '../../../src/engine/audit/daily.ts'
import { createLoops } from '../../fixtures/loops.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'

import { until } from '../../until.ts'
import { createTrail, dayMs, expectChangedBytesToBeFound, move, now, readHead } from './archive-fixture.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})

afterAll(() => testRedis.close())

const lines = async ({ trail }: Audit) => (await trail.list(() => true, 1000)).map(({ record }) => record?.line)
const numbered = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, i) => `entry ${from + i}`)

test('old entries move to a file for each month, and the trail reads as before', async () => {
  const { redis, stream, main } = await createTrail(testRedis)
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
  const { main } = await createTrail(testRedis)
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
  const { main } = await createTrail(testRedis)
  main.file.add('2026-07-20', (await readHead(main, 5))!)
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
  await writeFile(july, good)
  expect(await faults()).toEqual([])
})

test('a changed byte of a file is a fault', () => expectChangedBytesToBeFound(testRedis, 37))

test('nothing is deleted from Redis that cannot be written to a file', async () => {
  const { redis, stream, main } = await createTrail(testRedis)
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
  const { redis, stream, main } = await createTrail(testRedis)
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
  const { redis, stream, main, host } = await createTrail(testRedis)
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

test('a host that was not running says which entries it does not have', async () => {
  const { main, host } = await createTrail(testRedis)
  await move(main)
  const late = host('late')
  const absent = [{ from: 1, to: 8 }]
  expect(await late.trail.verify()).toMatchObject({ entries: 4, first: 9, faults: [], absent })
  await move(late)
  expect(await late.trail.verify()).toMatchObject({ entries: 4, first: 9, faults: [], absent })
})

test('files that a host has had and that are deleted stay a fault', async () => {
  const { main } = await createTrail(testRedis)
  await move(main)
  main.file.add('2026-07-20', (await readHead(main, 5))!)
  await rm(main.files, { recursive: true })
  await move(main)
  const missing = { code: 'missing', from: 1, to: 8 }
  expect(await main.trail.verify()).toMatchObject({ faults: [missing], absent: [] })
})

test('what is damaged in a file is taken from Redis again as long as it is there', async () => {
  const { main } = await createTrail(testRedis)
  await main.archive.update(main.log)
  const september = join(main.files, '2026-09.1.gz')
  await truncate(september, 60)
  expect((await main.trail.verify()).faults).toMatchObject([{ code: 'damaged' }])
  await move(main)
  expect((await main.trail.verify()).faults).toEqual([])
  expect(await readdir(main.files)).toEqual(expect.arrayContaining(['2026-09.1.gz.damaged', '2026-09.2.gz']))
})

test('files are deleted after their time, and missing ones are still found', async () => {
  const { main } = await createTrail(testRedis)
  await move(main)
  expect(await main.archive.deleteBefore(Date.UTC(2026, 7, 1))).toBe(6)
  expect(await main.archive.deleteBefore(Date.UTC(2026, 7, 1))).toBe(0)
  expect(await main.trail.verify()).toMatchObject({ entries: 6, first: 7, faults: [], absent: [] })
  main.file.add('2026-08-02', (await readHead(main, 7))!)
  await rm(join(main.files, '2026-08.1.gz'))
  expect((await main.trail.verify()).faults).toMatchObject([{ code: 'missing', from: 7, to: 8 }])
})

test('once a day a process moves old entries, and records what somebody has modified in Redis', async () => {
  const { redis, stream, main } = await createTrail(testRedis)
  await main.archive.update(main.log)
  const rows = await redis.xrange(stream, '-', '+')
  await redis.del(stream)
  for (const [i, [id, fields]] of rows.entries()) {
    await redis.xadd(stream, id, ...(i === 2 ? fields.map((text) => text.replace('entry 3', 'entry 0')) : fields))
  }
  const errors: unknown[] = []
  const loop = startArchiving({
    ...main,
    length: () => main.log.length(),
    append: main.log.append,
    save: (at, head) => main.file.add(at, head),
    keepMs: 60 * dayMs,
    now: () => now,
    loops: createLoops((error) => errors.push(error)),
  })
  const kinds = async () => (await main.trail.list(({ kind }) => kind !== 'asked', 9)).map(({ record }) => record?.kind)
  await until(async () => (await kinds()).length === 2, 'both records')
  await loop.stop()
  expect(await kinds()).toEqual(['forged', 'trimmed'])
  expect(errors).toEqual([])
  // The files have the original.
  expect(await main.trail.verify()).toMatchObject({ first: 4, faults: [] })
})

test('Redis keeps only as many entries as allowed', async () => {
  const { redis, stream, main } = await createTrail(testRedis)
  await main.trail.moveToFiles({ before: 0, limit: 10 })
  expect(await redis.xlen(stream)).toBe(9)
  await main.trail.moveToFiles({ before: 0, limit: 10 })
  expect(await redis.xlen(stream)).toBe(9)
  expect(await main.trail.verify()).toMatchObject({ entries: 12, faults: [] })
})
