import type { IncomingMessage, ServerResponse } from 'node:http'
import type { HttpBindings } from '@hono/node-server'
import { RESPONSE_ALREADY_SENT } from '@hono/node-server/utils/response'
import { Hono } from 'hono'
import { proxmoxHook } from '../../chat/http/hooks.ts'
import { forLocalRequests, monitoring } from '../../chat/http/monitoring.ts'
import { secretPages } from '../../chat/http/secrets.ts'
import { serveHttp } from '../../chat/http/serve.ts'
import { hostOf, isLoopback } from '../../config/address.ts'
import { maxSecretLength } from '../../engine/jobs/secret-box.ts'
import { applyPagerAction } from '../../features/incidents/oncall/pager-sync.ts'
import { pagerHook } from '../../features/incidents/oncall/pagerduty.ts'
import { openSecrets, type Runtime } from '../runtime.ts'
import { type DeliveryHealth, monitorDelivery } from './delivery-health.ts'
import type { LoopHealth } from './loop-health.ts'

interface Parts {
  runtime: Runtime
  loops: LoopHealth
  incidents: Parameters<typeof applyPagerAction>[1]
  slack:
    | {
        connected(): boolean
        troubles(): string[]
        requests?: (request: IncomingMessage, response: ServerResponse) => void
      }
    | undefined
  discord: { connected(): boolean; troubles(): string[] } | undefined
  /** By cluster. */
  logs: ReadonlyMap<string, { wake(): Promise<void> }>
  metrics: () => Promise<string>
}

interface Opened {
  /** Absent if the port is taken. */
  urls: { http?: string; monitoring?: string }
  close(): Promise<void>
}

/** Opens the listener for other programs and one-time links, and the one for operators. */
export async function openHttpServer(parts: Parts): Promise<Opened> {
  const { log, config } = parts.runtime
  const { listen, tls, monitoring } = config.http

  const servers: { close(): Promise<void> }[] = []
  const open = async (app: Hono, at: typeof listen, name: string, tls?: typeof config.http.tls) => {
    const server = await serveHttp(app, at, tls)
    servers.push(server)
    const url = `http${tls ? 's' : ''}://${at.host}:${server.port}`
    log.info({ url }, name)
    return url
  }

  // A second bot on the same machine works without these listeners.
  const warnAndGoOn = (error: Error) => void log.warn({ error: error.message }, 'an HTTP listener could not be opened')

  const platforms = (['slack', 'discord'] as const).filter((platform) => parts[platform] !== undefined)
  const delivery = monitorDelivery(parts.runtime, platforms)
  servers.push(delivery)

  const operatorPages = monitoringApp(parts, delivery)
  const publicPages = publicApp(parts)
  if (isOnlyLocal(parts)) publicPages.route('/', forLocalRequests(operatorPages))
  const http = open(publicPages, listen, 'health and links', tls)
  const urls = {
    // Slack sends its events to this port, so the bot cannot work without it.
    http: await (parts.slack?.requests ? http : http.catch(warnAndGoOn)),
    monitoring: await open(operatorPages, monitoring.listen, 'monitoring').catch(warnAndGoOn),
  }

  return {
    urls: Object.fromEntries(Object.entries(urls).filter(([, url]) => url !== undefined)),
    close: async () => void (await Promise.all(servers.map((server) => server.close()))),
  }
}

/** A public address or a webhook means that a proxy leads here, and a proxy need not show itself in any header. */
function isOnlyLocal({ runtime, slack }: Parts): boolean {
  const { http, oncall } = runtime.config
  const hasPublicUrl = http.publicUrl !== undefined && !isLoopback(hostOf(new URL(http.publicUrl)))
  const hasWebhook = Boolean(slack?.requests || http.hooks?.proxmox || oncall.pager?.hookSecret)
  return isLoopback(http.listen.host) && !hasPublicUrl && !hasWebhook
}

function publicApp({ runtime, incidents, slack, logs }: Parts): Hono {
  const { http, oncall } = runtime.config
  const app = new Hono()
  app.get('/healthz', (c) => c.json({ ok: true }))

  const { requests } = slack ?? {}
  if (requests) {
    // Slack's SDK reads the body itself, to check its signature.
    app.post('/slack/events', (c) => {
      const { incoming, outgoing } = c.env as HttpBindings
      requests(incoming, outgoing as ServerResponse)
      return RESPONSE_ALREADY_SENT
    })
  }

  const hookSecret = oncall.pager?.hookSecret
  if (hookSecret)
    pagerHook(app, hookSecret, applyPagerAction({ ...runtime, redis: runtime.queueRedis }, incidents), runtime.log)

  if (http.publicUrl !== undefined) {
    const box = openSecrets(runtime, runtime.requestRedis)
    app.route('/', secretPages({ box, publicUrl: http.publicUrl, longest: maxSecretLength, log: runtime.log }))
  }

  const secret = http.hooks?.proxmox?.secret
  if (secret) {
    app.route('/', proxmoxHook({ secret, clusters: [...logs.keys()], wake: async (name) => logs.get(name)?.wake() }))
  }
  return app
}

const unlessEmpty = (lines: string[] = []): string[] | undefined => (lines.length > 0 ? lines : undefined)

function monitoringApp({ runtime, slack, discord, loops, metrics }: Parts, delivery: DeliveryHealth): Hono {
  const parts = () => ({
    slack: slack?.connected(),
    slackTroubles: unlessEmpty(slack?.troubles()),
    discord: discord?.connected(),
    discordTroubles: unlessEmpty(discord?.troubles()),
    ...loops.failingParts(),
    ...delivery.failingParts(),
  })
  return monitoring({ redis: runtime.queueRedis, parts, metrics })
}
