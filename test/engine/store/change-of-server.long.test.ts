/** The private Redis, when the real Redis 8 and the real Valkey take turns on one data folder. */
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { Redis } from 'ioredis'
import { expect, onTestFinished, test } from 'vitest'
import { readBackupFile } from '../../../src/engine/store/backup-file.ts'
import { type PrivateRedis, startPrivateRedis } from '../../../src/engine/store/private-redis.ts'
import { readSnapshot, writeSnapshot } from '../../../src/engine/store/snapshot.ts'
import { TestInstallation, until } from '../../fixtures/test-installation.ts'
import { isWholeRun } from '../../sample.ts'

const { requireCondaProgram } = await import(resolve('src/tooling/conda.mjs'))
const redis8: string = requireCondaProgram('redis8')
const valkey: string = requireCondaProgram('valkey')

const prefix = 'quorum'
const releasesFolder = 'test/engine/store/releases'

async function makeDataFolder(): Promise<string> {
  const dir = await mkdtemp(join(tmpdir(), 'quorum-test-'))
  onTestFinished(() => rm(dir, { recursive: true, force: true }))
  return dir
}

async function withServer<T>(
  dir: string,
  binary: string,
  work: (redis: Redis, server: PrivateRedis) => Promise<T>,
): Promise<T> {
  const server = await startPrivateRedis({ dir, binary })
  const redis = new Redis({ path: server.socketPath })
  try {
    return await work(redis, server)
  } finally {
    redis.disconnect()
    await server.stop()
  }
}

/** Reads every key that does not expire during the test, in an order that is the same for all servers. */
async function readData(redis: Redis): Promise<Record<string, unknown>> {
  const keys = await readSnapshot(redis, prefix)
  const lasting = keys.filter(({ expiresAtMs = Infinity }) => expiresAtMs > Date.now() + 50 * 60_000)
  const entries = lasting.map(({ key, type, rows, expiresAtMs }) => {
    const isUnordered = type === 'hash' || type === 'set'
    return [key, { type, rows: isUnordered ? rows.toSorted() : rows, expires: expiresAtMs !== undefined }]
  })
  return Object.fromEntries(entries)
}

/** Rewrites the file as Quorum 0.5.0 and earlier had it written: with a binary snapshot as its base. */
async function writeSnapshotBase(redis: Redis): Promise<void> {
  await redis.config('SET', 'aof-use-rdb-preamble', 'yes')
  await redis.bgrewriteaof()
  await until(async () => (await redis.info('persistence')).includes('aof_rewrite_in_progress:0'), 'the snapshot')
}

async function fillAsRelease(redis: Redis, file = 'v0.5.0-office.jsonl.gz'): Promise<void> {
  const { keys } = await readBackupFile(join(releasesFolder, file))
  const withoutExpiry = keys.map((key) => ({ ...key, expiresAtMs: undefined }))
  await writeSnapshot(redis, prefix, withoutExpiry)
}

async function readFiles(dir: string): Promise<[string, Buffer][]> {
  const folder = join(dir, 'redis', 'appendonlydir')
  return Promise.all((await readdir(folder)).map(async (name) => [name, await readFile(join(folder, name))]))
}

test('a folder that was used with Redis 8 goes on with Valkey, and then with Redis 8 again', async () => {
  const dir = await makeDataFolder()
  const installation = await TestInstallation.start({ speed: 100 })
  onTestFinished(() => installation.close())
  const env = await installation.environment(prefix)

  let expected = {}
  for (const [turn, binary] of [redis8, valkey, redis8].entries()) {
    expected = await withServer(dir, binary, async (redis, { url }) => {
      expect(await readData(redis)).toEqual(expected)

      const quorum = await installation.both({ ...env, REDIS_URL: url })
      await quorum.say('admin', `vm create turn${turn}`, `turn${turn}`)
      await quorum.card(({ state }) => state === 'ok', 'the new VM', `turn${turn}`)
      await quorum.close()
      return readData(redis)
    })
  }
})

const releaseFiles = (await readdir(releasesFolder)).filter((name) => /^(format-\d|v.*-office)\.jsonl\.gz$/.test(name))

// The server doesn't look into the values, so one release stands for all.
const snapshotFiles = isWholeRun ? releaseFiles : ['v0.5.0-office.jsonl.gz']

test.each(snapshotFiles)(
  'the data of %s in a snapshot opens with Valkey after one start with Redis 8',
  async (file) => {
    const dir = await makeDataFolder()
    const expected = await withServer(dir, redis8, async (redis) => {
      await fillAsRelease(redis, file)
      await writeSnapshotBase(redis)
      await redis.set(`${prefix}:after-the-snapshot`, 'kept')
      return readData(redis)
    })
    expect(Object.keys(expected).length).toBeGreaterThan(10)

    await withServer(dir, redis8, async () => {})
    expect(await withServer(dir, valkey, readData)).toEqual(expected)
  },
)

// The server writes an empty snapshot at its first start, and the next one only when the file has reached 64 MB.
test("an earlier release's folder with its first snapshot opens with Valkey at once", async () => {
  const dir = await makeDataFolder()
  const expected = await withServer(dir, redis8, async (redis) => {
    await writeSnapshotBase(redis)
    await fillAsRelease(redis)
    return readData(redis)
  })

  expect(await withServer(dir, valkey, readData)).toEqual(expected)
})

test.each([
  { writer: redis8, reader: valkey, name: 'Redis 8' },
  { writer: valkey, reader: redis8, name: 'Valkey 9' },
])(
  'a snapshot of $name that the other server cannot read stays as it is, and the advice works',
  async ({ writer, reader, name }) => {
    const dir = await makeDataFolder()
    const expected = await withServer(dir, writer, async (redis) => {
      await fillAsRelease(redis)
      await writeSnapshotBase(redis)
      return readData(redis)
    })
    const files = await readFiles(dir)

    const advice = new RegExp(
      `cannot read the data in .*, which ${name}\\..* wrote.*Install that server again.*quorum backup`,
      's',
    )
    await expect(withServer(dir, reader, readData)).rejects.toThrow(advice)
    expect(await readFiles(dir)).toEqual(files)

    await withServer(dir, writer, async () => {})
    expect(await withServer(dir, reader, readData)).toEqual(expected)
  },
)
