import { bestEffort } from '../../core/observed.ts'
import type { Redis } from './redis.ts'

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

const parseInfo = (text: string): Record<string, string> =>
  Object.fromEntries(
    text
      .split(/\r?\n/)
      .filter((line) => line !== '' && !line.startsWith('#'))
      .map((line) => [line.slice(0, line.indexOf(':')), line.slice(line.indexOf(':') + 1)]),
  )
