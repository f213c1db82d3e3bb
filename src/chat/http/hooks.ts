/**
 * The webhook that Proxmox can call to notify Quorum that something has happened.
 *
 * Quorum learns about a cluster by polling it, and a notification only makes the next poll happen sooner. So a forged
 * or repeated notification can't raise a false alarm, and a lost one only delays us until the regular poll.
 */
import { createHash, timingSafeEqual } from 'node:crypto'
import { Hono } from 'hono'
import { bodyLimit } from 'hono/body-limit'
import type { Secret } from '../../core/secret.ts'

const maxBodyBytes = 256 * 1024

interface HookPorts {
  secret: Secret
  clusters: readonly string[]
  /** Makes the cluster's watcher poll immediately. */
  wake(cluster: string): Promise<void>
}

/**
 * Creates the route for Proxmox's notifications (Proxmox VE 8.3 and later). We don't read their content. The secret is
 * sent in a header, because URLs end up in logs.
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

/** Compares secrets in constant time, so that an attacker can't guess the secret one character at a time. */
function isSameSecret(sentSecret: string, expected: string): boolean {
  const digest = (text: string) => createHash('sha256').update(text).digest()
  return timingSafeEqual(digest(sentSecret), digest(expected))
}
