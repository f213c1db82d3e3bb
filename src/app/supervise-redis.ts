/**
 * Starts the private Redis of a data folder, and starts it again whenever it has ended.
 *
 * `quorum start` without REDIS_URL and `quorum class` run a Redis server of their own. No service manager knows of that
 * server, so nothing else would bring it back after a crash.
 */
import { statfs } from 'node:fs/promises'
import { bestEffort } from '../core/observed.ts'
import { pause } from '../core/pause.ts'
import {
  isPrivateRedisClaimed,
  isPrivateRedisRunning,
  type PrivateRedis,
  privateRedisUrl,
  startPrivateRedis,
} from '../engine/store/private-redis.ts'
import { RepeatedErrors } from './log-repeats.ts'

const checkIntervalMs = 1000
const fullBelowBytes = 1024 * 1024

/**
 * On a full disk even the first start is repeated, so that Quorum runs and can tell people.
 * @throws NoPrivateRedis if the first start fails for another reason
 */
export async function superviseRedis(
  dataDir: string,
  warn: (line: string) => void,
): Promise<Pick<PrivateRedis, 'url' | 'stop'>> {
  const repeats = new RepeatedErrors()
  // The later lines of a failure quote Redis' log, whose times differ at each try.
  const report = (text: string): void =>
    repeats.log({ error: text.split('\n')[0] }, '', (fields) =>
      warn('repeats' in fields ? `${text} (repeats: ${fields.repeats})` : text),
    )

  let redis: PrivateRedis | undefined
  async function start(): Promise<void> {
    if (redis) await redis.restart()
    else redis = await startPrivateRedis({ dir: dataDir })
  }

  await start().catch(async (error: unknown) => {
    if (!(await isDiskFull(dataDir)) || (await isPrivateRedisClaimed(dataDir))) throw error
    report(`The disk of ${dataDir} is full. Quorum starts when there is space.`)
  })
  const stopping = new AbortController()

  async function supervise(): Promise<void> {
    while (!stopping.signal.aborted) {
      if (!(await isPrivateRedisRunning(dataDir))) {
        report('The private Redis has ended. Starting it again.')
        await start().catch((error: Error) => report(error.message))
      }
      await pause(checkIntervalMs, stopping.signal)
    }
  }

  const supervising = supervise()
  return {
    url: privateRedisUrl(dataDir),
    async stop(): Promise<void> {
      stopping.abort()
      await supervising
      await redis?.stop()
    },
  }
}

async function isDiskFull(dataDir: string): Promise<boolean> {
  const disk = await bestEffort(statfs(dataDir), 'the failure of the start is reported instead')
  return disk !== undefined && disk.bavail * disk.bsize < fullBelowBytes
}
