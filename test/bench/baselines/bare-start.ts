/**
 * The floor of `quorum start`: a process that only starts a private Redis and imports libraries from node_modules.
 *
 * Redis is started by Quorum's own function, so that both sides wait for the same server. It ends with this process.
 */
import { startPrivateRedis } from '../../../src/engine/store/private-redis.ts'

export interface StartOrders {
  folder: string
  /** As they are written in an import: `hono/cookie`. */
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
