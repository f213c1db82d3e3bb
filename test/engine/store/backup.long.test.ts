import { execSync, spawnSync } from 'node:child_process'
import {
  chmodSync,
  chownSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import { Command } from 'commander'
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import * as backup from '../../../src/app/cli/backup.ts'
import * as restore from '../../../src/app/cli/restore.ts'
import { testReadAccess } from '../../../src/app/system-users.ts'
import { parseRedisUrl } from '../../../src/config.ts'
import { isInUse } from '../../../src/engine/store/presence.ts'
import { connectOnce, type Redis } from '../../../src/engine/store/redis.ts'
import { readSnapshot, writeSnapshot } from '../../../src/engine/store/snapshot.ts'
import { type LocalBot, program, shortTakeoverMs, TestInstallation, until } from '../../fixtures/test-installation.ts'
import type { Chat } from '../../fixtures/web-chat.ts'

type Env = Record<string, string>
let installation: TestInstallation
let redis: Redis
let env: Env
let running: LocalBot
const path = (name: string) => join(installation.folder, name)
const newMachine = (db: number): Env => ({
  ...env,
  QUORUM_KEY: '',
  QUORUM_DATA: path(`machine${db}`),
  REDIS_URL: `${env.REDIS_URL}?db=${db}`,
})

async function run({ configure }: typeof backup, variables: Env, ...args: string[]): Promise<string> {
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value)
  const log = vi
    .spyOn(console, 'log')
    .mockImplementation(() => {})
    .mockClear()
  const command = new Command().argument('[file]')
  configure(command)
  await command.parseAsync(['--language', 'en', ...args], { from: 'user' })
  return log.mock.calls.join('\n')
}

async function succeed(chat: Chat, line: string, channel: string) {
  await chat.say('admin', line, channel)
  await chat.card(({ state }) => state === 'ok', line, channel, 20_000)
}

beforeAll(async () => {
  installation = await TestInstallation.start({ speed: 100 })
  redis = await connectOnce(parseRedisUrl(installation.redis.url))
  env = { ...(await installation.environment('q')), LOG_LEVEL: 'silent' }
  running = await installation.both(env, { takeoverMs: shortTakeoverMs })
  await succeed(running, 'vm create before', 'before')
  await run(backup, env, path('plain.gz'))
  await run(backup, env, path('with-key.gz'), '--with-key')
})
afterEach(() => {
  vi.unstubAllEnvs()
  vi.restoreAllMocks()
})
afterAll(async () => {
  redis.disconnect()
  await installation.close()
})

test('a backup is private, holds no key unless asked, and overwrites nothing', async () => {
  expect(statSync(path('plain.gz')).mode & 0o777).toBe(0o600)
  expect(gunzipSync(readFileSync(path('plain.gz'))).toString()).not.toContain(env.QUORUM_KEY)
  await expect(run(backup, env, path('plain.gz'))).rejects.toThrow('exists already')
  await expect(run(backup, env, path('absent/file.gz'))).rejects.toThrow('cannot be written (ENOENT)')
  await expect(run(backup, { ...env, QUORUM_KEY: 'ab'.repeat(32) }, path('x.gz'))).rejects.toThrow('same QUORUM_KEY')
  await expect(run(backup, { ...env, REDIS_URL: `unix://${path('none.sock')}` })).rejects.toThrow('does not answer')
  mkdirSync(path('nightly'))
  expect(await run(backup, env, path('nightly'), '--language', 'es')).toContain('no se puede restaurar sin la clave')
  expect(readdirSync(path('nightly'))).toEqual([expect.stringMatching(/^quorum-backup-[\d-]+\.jsonl\.gz$/)])
})

test('a new machine gets history and audit trail from one file', async () => {
  expect(await run(restore, newMachine(1), path('with-key.gz'))).toContain('Restored the backup')
  const chat = await installation.both(newMachine(1), { takeoverMs: shortTakeoverMs })
  expect((await chat.messages('before')).at(-1)?.message.state).toBe('ok')
  await succeed(chat, 'audit verify', 'audit')
})

test('a file that cannot be restored is refused before anything is written', async () => {
  const whole = readFileSync(path('with-key.gz'))
  const edited = (from: string, to: string) => gzipSync(gunzipSync(whole).toString().replace(from, to))
  const files: [Buffer, string][] = [
    [whole.subarray(0, whole.length / 2), 'is damaged'],
    [Buffer.from('clusters: []'), 'is damaged'],
    [Buffer.alloc(0), 'is damaged'],
    [edited('"path":"', '"path":"../'), 'is damaged'],
    [edited('vm create before', 'vm create behind'), 'was changed since'],
    [edited('"quorumBackup":', '"quorumBackup":9'), 'A newer Quorum'],
    [readFileSync(path('plain.gz')), 'Set QUORUM_KEY'],
    [readFileSync('test/engine/store/releases/format-1.jsonl.gz'), 'Set redis.prefix to "quorum"'],
  ]
  for (const [bytes, says] of files) {
    writeFileSync(path('bad.gz'), bytes)
    await expect(run(restore, newMachine(2), path('bad.gz'))).rejects.toThrow(says)
  }
  await expect(run(restore, newMachine(2), path('absent.gz'))).rejects.toThrow('cannot be read (ENOENT)')
  expect(existsSync(path('machine2'))).toBe(false)
  expect(await redis.info('keyspace')).not.toContain('db2')
})

const serviceUid = 54_321
const cli = resolve(program, 'src/cli.js')

// Only root can act as a second user, who must be able to read this checkout.
test.runIf(testReadAccess(cli, serviceUid) === 'allowed')(
  "another user's backup is refused with both users and a line that helps",
  () => {
    const folder = mkdtempSync(join(tmpdir(), 'quorum-service-'))
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
    chownSync(folder, serviceUid, serviceUid)
    const config = join(folder, 'quorum.json')
    const file = join(folder, 'move.gz')
    copyFileSync(env.QUORUM_CONFIG!, config)
    chmodSync(config, 0o644)
    copyFileSync(path('with-key.gz'), file)

    const serviceEnv = { PATH: process.env.PATH, QUORUM_CONFIG: config, QUORUM_DATA: folder }
    const restoreAsService = (from: string) =>
      spawnSync(process.execPath, [cli, 'restore', from], {
        cwd: folder,
        env: serviceEnv,
        uid: serviceUid,
        gid: serviceUid,
        encoding: 'utf8',
      })

    expect(restoreAsService(path('with-key.gz')).stderr).toContain(
      `may not enter the folder ${installation.folder}, which belongs to the user root`,
    )

    const { stderr } = restoreAsService(file)
    expect(stderr).toContain(`The user ${serviceUid} has to read ${file}, but may not: it belongs to the user root`)
    const [line, copy] = /install .* (\S+)$/m.exec(stderr)!
    execSync(line)
    expect(restoreAsService(copy!).stdout).toContain('Restored the backup')
  },
)

test('newer data is replaced only on request and while Quorum is stopped, and is saved first', async () => {
  await succeed(running, 'vm create after', 'after')
  await expect(run(restore, env, path('plain.gz'), '--replace')).rejects.toThrow('Quorum is running')
  await running.close()
  await until(async () => !(await isInUse(redis, 'q')), 'the end of the connections')
  await expect(run(restore, env, path('plain.gz'))).rejects.toThrow('--replace')
  const [, copy] = /saved in (\S+)\./.exec(await run(restore, env, path('plain.gz'), '--replace'))!
  expect(gunzipSync(readFileSync(copy!)).toString()).toContain('vm create after')
  const chat = await installation.both(env, { takeoverMs: shortTakeoverMs })
  expect(await chat.messages('after')).toEqual([])
  await succeed(chat, 'audit verify', 'audit')
})

test('every type, byte and expiry survives, and other installations are left alone', async () => {
  const bytes = Buffer.from([0, 0x85, 0xff, 10])
  await redis
    .multi()
    .set('s:text', bytes, 'EX', 600)
    .hset('s:hash', 'año', '')
    .rpush('s:list', 'b', 'a')
    .sadd('s:set', 'x')
    .zadd('s:zset', 2 ** 53 - 1, 'm')
    .xadd('s:stream', '5-1', 'f', 'v')
    .set('s:other:audit:head', '1')
    .exec()
  const dump = () =>
    Promise.all(['text', 'hash', 'list', 'set', 'zset', 'stream'].map((name) => redis.dumpBuffer(`s:${name}`)))
  const before = await dump()
  const snapshot = await readSnapshot(redis, 's')
  await redis.mset('s:text', 'newer', 's:newer', '1', 's:other:audit:head', '2')
  await writeSnapshot(redis, 's', snapshot)
  expect(await dump()).toEqual(before)
  expect(await redis.ttl('s:text')).toBeGreaterThan(500)
  expect(await redis.mget('s:newer', 's:other:audit:head')).toEqual([null, '2'])
})

async function addAuditEntries(prefix: string, count: number): Promise<void> {
  const transaction = redis.multi()
  for (let i = 0; i < count; i++) transaction.xadd(`${prefix}:audit`, '*', 'entry', `entry ${i}`)
  await transaction.incrby(`${prefix}:audit:head`, count).exec()
}

test('Redis is not paused for a long audit trail, whether it is ours or that of another installation', async () => {
  await addAuditEntries('long', 2500)
  await addAuditEntries('long:other', 2500)
  const script = vi.spyOn(redis, 'callBuffer')
  const snapshot = await readSnapshot(redis, 'long')
  expect(snapshot.find(({ key }) => key === 'long:audit')?.rows).toHaveLength(2500)
  expect(String(await script.mock.results[0]!.value)).not.toContain('entry')
})

test.each([300, 1800])(
  'an audit trail that grows and loses %i old entries between two pages is restored as of one moment',
  async (trimmedCount) => {
    const prefix = `busy${trimmedCount}`
    await addAuditEntries(prefix, 2500)
    const readPage = redis.xrangeBuffer.bind(redis)
    let pageCount = 0
    vi.spyOn(redis, 'xrangeBuffer').mockImplementation(async (...args) => {
      const page = await readPage(...args)
      if (pageCount++ === 0) await redis.xtrim(`${prefix}:audit`, 'MAXLEN', 2500 - trimmedCount)
      await addAuditEntries(prefix, 7)
      return page
    })
    const readTrail = () => Promise.all([redis.xrange(`${prefix}:audit`, '-', '+'), redis.get(`${prefix}:audit:head`)])

    const snapshot = await readSnapshot(redis, prefix)
    const trailAtBackup = await readTrail()
    await addAuditEntries(prefix, 1)
    await writeSnapshot(redis, prefix, snapshot)

    expect(pageCount).toBeGreaterThan(1)
    expect(await readTrail()).toEqual(trailAtBackup)
  },
)
