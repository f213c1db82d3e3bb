import { once } from 'node:events'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createConnection } from 'node:net'
import { join } from 'node:path'
import { createServer } from 'node:tls'
import { generate } from 'selfsigned'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { readEnvironment } from '../../../src/config.ts'
import { lossTimeLua, readLossTime, recordLoss } from '../../../src/engine/store/data-loss.ts'
import { connectOnce } from '../../../src/engine/store/redis.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'

let testRedis: TestRedis
beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())

/** Finds a call by ioredis, or in a script, with all of these options. */
const callOf = (commands: string, ...options: string[]) =>
  new RegExp(
    `(?:\\.(?:${commands})\\(|call\\('(?:${commands})')${options.map((option) => `(?=.*, '(?:${option})')`).join('')}`,
    'i',
  )
const newerThan62 = [
  callOf('set', 'NX', 'GET'),
  callOf('p?expire(?:at)?', 'NX|XX|GT|LT'),
  // Redis 6.2.6 has this option, but deletes too much with it.
  callOf('xtrim|xadd', 'MINID'),
  callOf(
    'p?expiretime|b?[lz]mpop|[sz]intercard|fcall|\\w+_ro|spublish|ssubscribe|waitaof|hp?expire|hp?ttl|hgetdel|h[gs]etex',
  ),
]
const needsNewerRedis = (line: string) => newerThan62.some((pattern) => pattern.test(line))

test('the source uses none of the commands and options that Redis 6.2 is known to lack', () => {
  expect(needsNewerRedis(`await this.redis.set(key, id, 'EX', forSeconds, 'NX', 'GET')`)).toBe(true)
  expect(needsNewerRedis(`redis.call('PEXPIRE', KEYS[1], ARGV[1], 'GT')`)).toBe(true)
  expect(needsNewerRedis(`redis.call('XTRIM', KEYS[1], 'MINID', ARGV[2])`)).toBe(true)
  const files = readdirSync('src', { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.ts'))
  expect(files.flatMap((file) => readFileSync(join('src', file), 'utf8').split('\n').filter(needsNewerRedis))).toEqual(
    [],
  )
})

test('a server that names no run_id has lost nothing', async () => {
  const { redis, prefix } = testRedis.newKeyspace()
  const script = `${lossTimeLua.replace("'server'", "'clients'")} return readLossTime(KEYS[1])`
  expect([await redis.eval(script, 1, prefix), await redis.eval(script, 1, prefix)]).toEqual([0, 0])
})

test('a server that refuses INFO still dates a loss that Quorum has noticed', async () => {
  const { redis, prefix } = testRedis.newKeyspace()
  await redis.call('ACL', 'SETUSER', 'hosted', 'on', '>secret', '~*', '+@all', '-info')
  await redis.auth('hosted', 'secret')
  expect(await readLossTime(redis, prefix)).toBe(0)
  await recordLoss(redis, prefix)
  expect(await readLossTime(redis, prefix)).toBeGreaterThan(0)
})

const certify = (name: string, options: Parameters<typeof generate>[1] = {}) =>
  generate([{ name: 'commonName', value: name }], { keyType: 'ec', algorithm: 'sha256', ...options })

/** Puts TLS in front of the Redis of this file, and notes the server names that clients send. */
async function serveTls(cert: string, key: string) {
  const names: unknown[] = []
  const server = createServer({ cert, key }, (socket) => {
    names.push(socket.servername)
    socket
      .on('error', () => {})
      .pipe(createConnection(testRedis.redis.socketPath))
      .pipe(socket)
  }).listen(0, 'localhost')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  return { names, REDIS_URL: `rediss://localhost:${(server.address() as AddressInfo).port}` }
}

test("a certificate with another host's name is trusted only if REDIS_CA has it and its authority", async () => {
  const authority = await certify('Hosted CA', { extensions: [{ name: 'basicConstraints', cA: true }] })
  const ca = { cert: authority.cert, key: authority.private }
  const [own, neighbour] = await Promise.all([certify('redis.example', { ca }), certify('redis.example', { ca })])
  const chain = `${own.cert}\n${ca.cert}`
  const { REDIS_URL } = await serveTls(chain, own.private)
  const open = (REDIS_CA: string) => connectOnce(readEnvironment({ REDIS_URL, REDIS_CA }).redis!)

  const redis = await open(chain)
  expect(await redis.ping()).toBe('PONG')
  redis.disconnect()

  for (const REDIS_CA of [ca.cert, own.cert, `${neighbour.cert}\n${ca.cert}`])
    await expect(open(REDIS_CA)).rejects.toThrow()
})

test('rediss:// sends the server name, and trusts a private certificate only by REDIS_CA', async () => {
  const { cert, private: key } = await certify('localhost')
  const { names, REDIS_URL } = await serveTls(cert, key)
  const file = join(testRedis.folder, 'ca.pem')
  writeFileSync(file, cert)
  for (const REDIS_CA of [cert, file]) {
    const redis = await connectOnce(readEnvironment({ REDIS_URL, REDIS_CA }).redis!)
    expect(await redis.ping()).toBe('PONG')
    redis.disconnect()
  }
  expect(names).toEqual(['localhost', 'localhost'])
  await expect(connectOnce(readEnvironment({ REDIS_URL }).redis!)).rejects.toThrow()
  expect(() => readEnvironment({ REDIS_URL, REDIS_CA: 'absent.pem' })).toThrow('neither a certificate')
  expect(() => readEnvironment({ REDIS_URL: 'redis://localhost', REDIS_CA: file })).toThrow('has no TLS')
})

test('an unknown certificate is refused whatever NODE_TLS_REJECT_UNAUTHORIZED says', async () => {
  const { cert, private: key } = await certify('localhost')
  const { REDIS_URL } = await serveTls(cert, key)
  vi.stubEnv('NODE_TLS_REJECT_UNAUTHORIZED', '0')
  // Node's warning about this variable would alarm the person who runs the tests.
  const warning = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  onTestFinished(() => {
    vi.unstubAllEnvs()
    warning.mockRestore()
  })

  await expect(connectOnce(readEnvironment({ REDIS_URL }).redis!)).rejects.toThrow()
})
