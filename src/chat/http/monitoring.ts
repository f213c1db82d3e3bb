/**
 * The endpoints with which operators monitor a Quorum process: readiness, and metrics for Prometheus.
 *
 * They have no authentication. Behind a reverse proxy on the same machine every request comes from the loopback
 * address, so `forLocalRequests` judges by the headers instead.
 */
import { Hono } from 'hono'
import { collectDefaultMetrics, Registry } from 'prom-client'
import { hostOf, isLoopback } from '../../config/address.ts'
import { bestEffort } from '../../core/observed.ts'

const pingTimeoutMs = 1000

let processRegistry: Registry | undefined

/** The collectors sample the event loop every 10 ms and cannot be stopped, so a process starts them only once. */
function getProcessRegistry(): Registry {
  if (!processRegistry) {
    processRegistry = new Registry()
    collectDefaultMetrics({ register: processRegistry })
  }
  return processRegistry
}

/**
 * `/readyz` says which parts of the process can work, and `/metrics` is for Prometheus. Both are for operators only, so they
 * have a listener of their own, whatever proxies and `Host` headers lead to the other one.
 */
export function monitoring(options: {
  redis: { ping(): Promise<string> }
  /** Reports the other parts by name. The process is not ready while one of them is `false`. */
  parts: () => Record<string, boolean | string[] | undefined>
  /** Further lines for `/metrics`, in the text format of Prometheus. */
  metrics: () => Promise<string>
}): Hono {
  const { redis, parts, metrics } = options
  const app = new Hono()
  const registry = getProcessRegistry()

  app.get('/metrics', async (c) => {
    const processMetrics = await registry.metrics()
    const otherMetrics = await bestEffort(metrics(), 'a missing metric is no value', '')
    return c.text(processMetrics + otherMetrics, 200, { 'content-type': registry.contentType })
  })

  app.get('/readyz', async (c) => {
    const timeout = new Promise<false>((resolve) => setTimeout(() => resolve(false), pingTimeoutMs).unref())
    const pong = redis.ping().then(
      () => true,
      () => false,
    )

    const partStates = { redis: await Promise.race([pong, timeout]), ...parts() }
    const ok = Object.values(partStates).every((part) => part !== false)
    return c.json({ ok, parts: partStates }, ok ? 200 : 503)
  })

  return app
}

const proxyHeader = /^(?:forwarded|via|x-forwarded-.*|x-real-ip|cf-connecting-ip)$/

/** The same pages for another listener. They do not exist for a request that names a proxy or another host. */
export function forLocalRequests(pages: Hono): Hono {
  return new Hono().on('GET', ['/readyz', '/metrics'], (c) => {
    const isProxied = Object.keys(c.req.header()).some((name) => proxyHeader.test(name))
    if (isProxied || !isLoopback(hostOf(new URL(c.req.url)))) return c.notFound()
    return pages.fetch(c.req.raw)
  })
}
