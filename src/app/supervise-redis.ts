/**
 * Starts the private Redis server for a data folder, and restarts it whenever it exits.
 *
 * `quorum class` runs its own Redis server, and so does `quorum start` if `REDIS_URL` isn't set. No service manager
 * knows about that server, so nothing else would bring it back after a crash.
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
/** A disk with less free space than this counts as full. */
const fullBelowBytes = 1024 * 1024

/**
 * Starts Redis and keeps it running until `stop` is called. If the first start fails because the disk is full, we keep
 * retrying in the background, so that Quorum can still run and alert users.
 * @throws NoPrivateRedis if the first start fails for any other reason
 */
export async function superviseRedis(
  dataDir: string,
  warn: (line: string) => void,
): Promise<Pick<PrivateRedis, 'url' | 'stop'>> {
  const repeats = new RepeatedErrors()
  // Detect repeats by the first line only. The other lines quote Redis's log, whose timestamps differ on every attempt.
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
    // Give up unless the disk is full and no other Quorum process owns this server.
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
