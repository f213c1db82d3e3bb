/** Reads a Redis server's status and settings, and checks that its version is recent enough for Quorum. */
import type { RedisAddress } from '../../config/redis-url.ts'
import { bestEffort } from '../../core/observed.ts'
import { StoreRefused } from './format.ts'
import { connectOnce, type Redis } from './redis.ts'
import { describeOldServer, isTooOld } from './redis-server.mjs'

/**
 * A server's `INFO` fields and selected `CONFIG` values. `config` is empty if the server forbids `CONFIG`, as hosted
 * services often do.
 */
export interface RedisInfo {
  info: Readonly<Record<string, string>>
  config: Readonly<Record<string, string>>
}

/** Reads the server's `INFO` and its `appendfsync` setting. Rejects if Redis doesn't respond. */
export async function inspectRedis(redis: Redis): Promise<RedisInfo> {
  const info = parseInfo(await redis.info())
  const config = await bestEffort(
    redis.config('GET', 'appendfsync'),
    'hosted servers forbid CONFIG, and the setting then stays unknown',
    [],
  )
  // `CONFIG GET` returns a flat list such as `['appendfsync', 'everysec']`.
  const namesAndValues = config as string[]
  return {
    info,
    config: Object.fromEntries(
      namesAndValues.flatMap((key, i) => (i % 2 === 0 ? [[key, namesAndValues[i + 1] ?? '']] : [])),
    ),
  }
}

/** Throws `StoreRefused` if the server is too old. A server that hides its version is accepted. */
export async function refuseOldServer(redis: Redis): Promise<void> {
  const info = await bestEffort(redis.info('server'), 'a server that hides its version is tried', '')
  const version = parseInfo(info).redis_version
  if (isTooOld(version)) throw new StoreRefused(describeOldServer('the server at REDIS_URL', version))
}

/**
 * Runs `refuseOldServer` on a temporary connection, for use before the process has created its key or queues. Does
 * nothing if the server is down.
 */
export async function refuseOldServerAt(address: RedisAddress): Promise<void> {
  const redis = await bestEffort(
    connectOnce(address, { silenceMs: 2000 }),
    'a server that is down is checked when it answers',
  )
  if (redis) await refuseOldServer(redis).finally(() => redis.disconnect())
}

/** Parses the `name:value` lines of an `INFO` response, skipping the `# Section` headings. */
const parseInfo = (text: string): Record<string, string> =>
  Object.fromEntries(
    text
      .split(/\r?\n/)
      .filter((line) => line !== '' && !line.startsWith('#'))
      .map((line) => [line.slice(0, line.indexOf(':')), line.slice(line.indexOf(':') + 1)]),
  )
