import { pause } from '../core/pause.ts'
import { isPrivateRedisRunning, type PrivateRedis, startPrivateRedis } from '../engine/store/private-redis.ts'

const checkEveryMs = 1000

/**
 * Starts the private Redis of a data folder, and starts it again whenever it has ended: no service manager knows of it.
 * @throws NoPrivateRedis if the first start fails
 */
export async function superviseRedis(
  dataDir: string,
  warn: (line: string) => void,
): Promise<Pick<PrivateRedis, 'url' | 'stop'>> {
  const redis = await startPrivateRedis({ dir: dataDir })
  const stopping = new AbortController()

  async function supervise(): Promise<void> {
    while (!stopping.signal.aborted) {
      if (!(await isPrivateRedisRunning(dataDir))) {
        warn('The private Redis has ended. Starting it again.')
        await redis.restart().catch((error: Error) => warn(error.message))
      }
      await pause(checkEveryMs, stopping.signal)
    }
  }

  const supervising = supervise()
  return {
    url: redis.url,
    async stop(): Promise<void> {
      stopping.abort()
      await supervising
      await redis.stop()
    },
  }
}
