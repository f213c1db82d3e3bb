/**
 * The endpoints that operators use to monitor a Quorum process: readiness and Prometheus metrics.
 *
 * They have no authentication. Behind a reverse proxy on the same machine, every request comes from the loopback
 * address, so `forLocalRequests` checks the headers instead.
 */
import { Hono } from 'hono'
import { collectDefaultMetrics, Registry } from 'prom-client'
import { hostOf, isLoopback } from '../../config/address.ts'
import { bestEffort } from '../../core/observed.ts'

const pingTimeoutMs = 1000

let processRegistry: Registry | undefined

/** Returns the process metrics, created only once: their collectors sample every 10 ms and can't be stopped. */
function getProcessRegistry(): Registry {
  if (!processRegistry) {
    processRegistry = new Registry()
    collectDefaultMetrics({ register: processRegistry })
  }
  return processRegistry
}

/**
 * Creates `/readyz`, which reports which parts of the process are working, and `/metrics` for Prometheus. Both are only
 * for operators, so they get their own listener, which proxies and `Host` headers for the public one don't affect.
 */
export function monitoring(options: {
  redis: { ping(): Promise<string> }
  /**
   * Returns the state of the other parts, by name. The process isn't ready while any of them is `false`. A list is only
   * informational.
   */
  parts: () => Record<string, boolean | string[] | undefined>
  /** Returns additional lines for `/metrics`, in Prometheus's text format. */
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

/** Serves the same pages on another listener, but returns 404 if a request has proxy headers or a non-local host. */
export function forLocalRequests(pages: Hono): Hono {
  return new Hono().on('GET', ['/readyz', '/metrics'], (c) => {
    const isProxied = Object.keys(c.req.header()).some((name) => proxyHeader.test(name))
    if (isProxied || !isLoopback(hostOf(new URL(c.req.url)))) return c.notFound()
    return pages.fetch(c.req.raw)
  })
}
