import type { RedisAddress } from '../../config/redis-url.ts'
import { bestEffort } from '../../core/observed.ts'
import { StoreRefused } from './format.ts'
import { connectOnce, type Redis } from './redis.ts'
import { describeOldServer, isTooOld } from './redis-server.mjs'

/** `INFO` and some of `CONFIG` of a Redis. Hosted ones often refuse `CONFIG`; then it is empty. */
export interface RedisInfo {
  info: Readonly<Record<string, string>>
  config: Readonly<Record<string, string>>
}

/** Rejects when Redis does not answer. */
export async function inspectRedis(redis: Redis): Promise<RedisInfo> {
  const info = parseInfo(await redis.info())
  const config = await bestEffort(
    redis.config('GET', 'appendfsync'),
    'hosted servers forbid CONFIG, and the setting then stays unknown',
    [],
  )
  const pairs = config as string[]
  return {
    info,
    config: Object.fromEntries(pairs.flatMap((key, i) => (i % 2 === 0 ? [[key, pairs[i + 1] ?? '']] : []))),
  }
}

/** @throws StoreRefused */
export async function refuseOldServer(redis: Redis): Promise<void> {
  const info = await bestEffort(redis.info('server'), 'a server that hides its version is tried', '')
  const version = parseInfo(info).redis_version
  if (isTooOld(version)) throw new StoreRefused(describeOldServer('the server at REDIS_URL', version))
}

/** The same before a process has created its key or its queues. @throws StoreRefused */
export async function refuseOldServerAt(address: RedisAddress): Promise<void> {
  const redis = await bestEffort(
    connectOnce(address, { silenceMs: 2000 }),
    'a server that is down is checked when it answers',
  )
  if (redis) await refuseOldServer(redis).finally(() => redis.disconnect())
}

const parseInfo = (text: string): Record<string, string> =>
  Object.fromEntries(
    text
      .split(/\r?\n/)
      .filter((line) => line !== '' && !line.startsWith('#'))
      .map((line) => [line.slice(0, line.indexOf(':')), line.slice(line.indexOf(':') + 1)]),
  )
