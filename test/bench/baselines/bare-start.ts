/**
 * The baseline for the `quorum start` benchmark: a process that only starts a private Redis and imports the npm
 * packages that Quorum loads.
 *
 * We start Redis with Quorum's own function, so that both measurements wait for the same server. Redis exits together
 * with this process.
 */
import { startPrivateRedis } from '../../../src/engine/store/private-redis.ts'

export interface StartOrders {
  folder: string
  /** Import specifiers, such as `hono/cookie`. */
  libraries: string[]
}

export function main(): void {
  process.once('message', async ({ folder, libraries }: StartOrders) => {
    const imports = libraries.map((library) => import(library))
    const [redis] = await Promise.all([startPrivateRedis({ dir: folder }), ...imports])

    process.once('SIGTERM', () => redis.stop().then(() => process.exit(0)))
    process.send?.('ready')
  })
  process.once('disconnect', () => process.exit(0))
}
