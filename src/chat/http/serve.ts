/** Starts an HTTP or HTTPS server for a Hono app. All of the bot's listeners use this. */
import { readFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { createServer } from 'node:https'
import { type ServerType, serve } from '@hono/node-server'
import type { Hono } from 'hono'
import { createPathRemover, getPublicPath } from './public-path.ts'

export interface HttpServer {
  port: number
  /** Stops the server and closes open connections, such as event streams. */
  close(): Promise<void>
}

export interface ServeOptions {
  /** The paths of the PEM files. If omitted, we serve plain HTTP, for use behind a proxy. */
  tls?: { cert: string; key: string } | undefined
  /** If this URL has a path, the routes are also served under that path. */
  publicUrl?: string | undefined
}

/** Resolves once the server is listening. Rejects with `EADDRINUSE` if the port is in use. */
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

/** Strips the public path from Node's request before Hono sees it, because Slack's SDK reads the path there too. */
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
