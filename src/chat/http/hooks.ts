/**
 * The webhook through which Proxmox can tell Quorum that something has happened.
 *
 * Quorum learns about a cluster by polling it, and a notification only triggers the next poll early. So a forged or
 * repeated one cannot raise a false alarm, and a lost one only costs the time until the regular poll.
 */
import { createHash, timingSafeEqual } from 'node:crypto'
import { Hono } from 'hono'
import { bodyLimit } from 'hono/body-limit'
import type { Secret } from '../../core/secret.ts'

const maxBodyBytes = 256 * 1024

interface HookPorts {
  secret: Secret
  clusters: readonly string[]
  /** Makes the watcher of a cluster poll it at once. */
  wake(cluster: string): Promise<void>
}

/**
 * Receives notifications of Proxmox (PVE 8.3 and later). They only make the watcher poll earlier: their content is not read. The
 * secret is in a header, since addresses are logged.
 */
export function proxmoxHook({ secret, clusters, wake }: HookPorts): Hono {
  const app = new Hono()
  app.use('/hooks/*', bodyLimit({ maxSize: maxBodyBytes, onError: (c) => c.body(null, 413) }))

  app.post('/hooks/proxmox/:cluster?', async (c) => {
    const sentSecret =
      /^Bearer (.+)$/i.exec(c.req.header('authorization') ?? '')?.[1] ?? c.req.header('x-quorum-secret')
    if (sentSecret === undefined || !isSameSecret(sentSecret, secret.reveal())) return c.body(null, 401)

    const clusterName = c.req.param('cluster')
    if (clusterName !== undefined && !clusters.includes(clusterName)) return c.body(null, 404)

    try {
      await Promise.all((clusterName === undefined ? clusters : [clusterName]).map(wake))
    } catch {
      return c.body(null, 503)
    }
    return c.body(null, 204)
  })

  return app
}

/** Takes equally long for every wrong secret, so that it cannot be guessed piece by piece. */
function isSameSecret(sentSecret: string, expected: string): boolean {
  const digest = (text: string) => createHash('sha256').update(text).digest()
  return timingSafeEqual(digest(sentSecret), digest(expected))
}
