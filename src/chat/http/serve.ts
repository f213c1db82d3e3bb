/** Opens an HTTP or HTTPS listener for a Hono app. All listeners of the bot use it. */
import { readFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { createServer } from 'node:https'
import { type ServerType, serve } from '@hono/node-server'
import type { Hono } from 'hono'
import { createPathRemover, getPublicPath } from './public-path.ts'

export interface HttpServer {
  port: number
  /** Also ends open connections, such as event streams. */
  close(): Promise<void>
}

export interface ServeOptions {
  /** Paths of PEM files. Without them the listener speaks plain HTTP, for a proxy in front. */
  tls?: { cert: string; key: string } | undefined
  /** If this address has a path, the routes are also served below that path. */
  publicUrl?: string | undefined
}

/** @throws Error `EADDRINUSE` if the port is taken */
export function serveHttp(
  app: Pick<Hono, 'fetch' | 'routes'>,
  { host, port }: { host: string; port: number },
  { tls, publicUrl }: ServeOptions = {},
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

    const publicPath = getPublicPath(publicUrl)
    if (publicPath !== '') serveBelow(publicPath, server, app)
  })
}

/** Rewrites Node's own request before Hono sees it, because Slack's SDK reads the path from there too. */
function serveBelow(publicPath: string, server: ServerType, { routes }: Pick<Hono, 'routes'>): void {
  const routePaths = routes.map(({ path }) => path)
  const removePublicPath = createPathRemover(publicPath, routePaths)
  server.prependListener('request', (request: IncomingMessage) => {
    request.url = removePublicPath(request.url ?? '/')
  })
}

function closeServer(server: ServerType): Promise<void> {
  return new Promise((resolve) => {
    server.close(() => resolve())
    if ('closeAllConnections' in server) server.closeAllConnections()
  })
}
