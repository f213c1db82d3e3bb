import { readFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { type ServerType, serve } from '@hono/node-server'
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
  const tlsOptions = tls && {
    createServer,
    serverOptions: { cert: readFileSync(tls.cert), key: readFileSync(tls.key) },
  }

  return new Promise((resolve, reject) => {
    const server = serve({ fetch: app.fetch, hostname: host, port, ...tlsOptions }, (address) =>
      resolve({ port: address.port, close: () => closeServer(server) }),
    )
    server.once('error', reject)
  })
}

function closeServer(server: ServerType): Promise<void> {
  return new Promise((resolve) => {
    server.close(() => resolve())
    if ('closeAllConnections' in server) server.closeAllConnections()
  })
}
