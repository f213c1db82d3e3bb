import { execSync, spawnSync } from 'node:child_process'
import { appendFileSync, existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Redis } from 'ioredis'
import { describe, expect, onTestFinished, test } from 'vitest'
import { startPrivateRedis } from '../../../src/engine/store/private-redis.ts'
import { until } from '../../until.ts'

const zeros = '\0'.repeat(4096)
const encode = (...words: string[]): string =>
  `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`
const overwrite = encode('SET', 'new', 'overwritten')

/**
 * A killed server that has the key `old` in its base, and `new` in the commands after it. Earlier releases wrote `rdb`.
 */
async function crashRedis(base: 'aof' | 'rdb' = 'aof') {
  const dir = await mkdtemp(join(tmpdir(), "quorum ana's-"))
  const warnings: string[] = []
  const server = await startPrivateRedis({ dir, warn: (line) => void warnings.push(line) })
  onTestFinished(() => server.stop().then(() => rm(dir, { recursive: true })))

  const client = new Redis({ path: server.socketPath })
  await client.config('SET', 'appendfsync', 'always')
  await client.set('old', 'kept')
  await client.config('SET', 'aof-use-rdb-preamble', base === 'rdb' ? 'yes' : 'no')
  await client.bgrewriteaof()
  await until(async () => (await client.info('persistence')).includes('aof_rewrite_in_progress:0'), 'the snapshot')
  await client.multi().set('new', 'kept').set('other', overwrite).exec()
  client.disconnect()
  await server.kill9()

  const folder = join(dir, 'redis')
  const singleFile = join(folder, 'appendonly.aof')
  const pathOf = (part: string): string =>
    existsSync(singleFile) ? singleFile : join(folder, 'appendonlydir', `appendonly.aof.2.${part}`)

  return {
    folder,
    warnings,
    base: pathOf(`base.${base}`),
    path: pathOf('incr.aof'),
    listRequestsInOtherChannels: () => readdirSync(folder).filter((name) => /damaged-.*Z$/.test(name)),
    async restartAndRead(): Promise<unknown> {
      await server.restart()
      const reader = new Redis({ path: server.socketPath })
      return reader.mget('old', 'new').finally(() => reader.disconnect())
    },
  }
}

describe('the append-only file of the private Redis', () => {
  test.for(
    Object.entries({
      zeros,
      'one zero': '\0',
      garbage: 'ÿ*3\r\n$lorem\nipsum',
      'garbage that looks like a comment': '#!/bin/sh',
      'a lone asterisk': '*',
      'half a command and zeros': overwrite.slice(0, -8) + zeros,
      'a command that zeros complete': overwrite.slice(0, -8) + zeros.slice(0, 8),
      'half a long value and zeros': encode('SET', 'new', 'x'.repeat(9000)).slice(0, 100) + zeros,
      'an open transaction and zeros': encode('MULTI') + overwrite + zeros,
    }),
  )('is copied aside and repaired if it ends in %s', async ([, end]) => {
    const { folder, path, warnings, listRequestsInOtherChannels, restartAndRead } = await crashRedis()
    const intact = readFileSync(path)
    appendFileSync(path, end)
    const damaged = readFileSync(path)

    expect(await restartAndRead()).toEqual(['kept', 'kept'])
    expect(readFileSync(path)).toEqual(intact)
    const copy = join(folder, listRequestsInOtherChannels()[0]!)
    expect(readFileSync(copy)).toEqual(damaged)
    expect(statSync(copy).mode & 0o777).toBe(0o600)

    await restartAndRead()
    expect(warnings).toEqual([expect.stringContaining(copy)])
  })

  test('of an earlier release is repaired before its snapshot is replaced', async () => {
    const { path, listRequestsInOtherChannels, restartAndRead } = await crashRedis('rdb')
    appendFileSync(path, zeros)
    expect(await restartAndRead()).toEqual(['kept', 'kept'])
    expect(listRequestsInOtherChannels()).toHaveLength(1)
  })

  test('opens wherever its last write was cut short', async () => {
    const { path, restartAndRead } = await crashRedis()
    const write = encode('MULTI') + encode('DEL', 'new')
    for (let length = 1; length <= write.length; length++) {
      appendFileSync(path, write.slice(0, length))
      expect(await restartAndRead()).toEqual(['kept', 'kept'])
    }
  })

  test.for(Object.entries({ zeros, 'a wrong length': '*2\r\n$3\r\nDEL\r\n$99999\r\na\r\n' }))(
    'stays as it is with %s in the middle, and the command in the error repairs it',
    async ([, damage]) => {
      const { path, listRequestsInOtherChannels, restartAndRead } = await crashRedis()
      appendFileSync(path, damage + overwrite + zeros)
      const damaged = readFileSync(path)

      const message = String(await restartAndRead().catch((error) => error))
      expect(message).toContain(`${path} is damaged at byte`)
      expect(readFileSync(path)).toEqual(damaged)
      expect(listRequestsInOtherChannels()).toEqual([])

      execSync(/cp -p .*/.exec(message)![0], { input: 'y\n' })
      expect(await restartAndRead()).toEqual(['kept', 'kept'])
    },
  )

  test.for(Object.entries({ intact: '', damaged: zeros }))(
    'stays as it is with a damaged snapshot, if its end is %s',
    async ([, end]) => {
      const { base, path, restartAndRead } = await crashRedis('rdb')
      writeFileSync(base, readFileSync(base, 'latin1').replace('kept', 'lost'), 'latin1')
      appendFileSync(path, end)
      const before = [readFileSync(base), readFileSync(path)]

      await expect(restartAndRead()).rejects.toThrow(`${base} is damaged`)
      expect([readFileSync(base), readFileSync(path)]).toEqual(before)
    },
  )

  test('is not cut if there is no room for the copy', async () => {
    const { folder, path, listRequestsInOtherChannels } = await crashRedis()
    appendFileSync(path, zeros)
    const damaged = readFileSync(path)

    const built = new URL('../../../dist/src/engine/store/aof-repair.js', import.meta.url).href
    const code = `import('${built}').then(({ repairAof }) => repairAof(process.argv[1])).then(console.log)`
    const withSmallFiles = ['-c', 'ulimit -f 1; exec "$@"', 'sh', process.execPath, '-e', code, folder]
    const { stdout } = spawnSync('/bin/sh', withSmallFiles, { encoding: 'utf8' })

    expect(stdout).toMatch(/refused.*Nothing was cut off/s)
    expect(readFileSync(path)).toEqual(damaged)
    expect(listRequestsInOtherChannels()).toEqual([])
  })
})
