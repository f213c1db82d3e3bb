import { readFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { serve } from '@hono/node-server'
import type { Hono } from 'hono'

export interface HttpServer {
  port: number
  /** Also ends open connections, such as event streams. */
  close(): Promise<void>
}

/**
 * @param tls paths of PEM files; without them it is plain HTTP, for a proxy in front
 * @throws Error `EADDRINUSE` if the port is taken
 */
export function serveHttp(
  app: Pick<Hono, 'fetch'>,
  { host, port }: { host: string; port: number },
  tls?: { cert: string; key: string } | undefined,
): Promise<HttpServer> {
  const overTls = tls && {
    createServer,
    serverOptions: { cert: readFileSync(tls.cert), key: readFileSync(tls.key) },
  }
  return new Promise((resolve, reject) => {
    const server = serve({ fetch: app.fetch, hostname: host, port, ...overTls }, ({ port }) =>
      resolve({
        port,
        close: () =>
          new Promise((done) => {
            server.close(() => done())
            if ('closeAllConnections' in server) server.closeAllConnections()
          }),
      }),
    )
    server.once('error', reject)
  })
}
