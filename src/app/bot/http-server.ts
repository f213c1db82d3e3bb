/**
 * Opens the bot's two HTTP listeners, apart from that of the web chat.
 *
 * The public one serves `/healthz`, Slack's events, the webhooks of features, and the one-time pages on which people
 * enter a secret. The monitoring one serves `/readyz` and `/metrics`, which name clusters and channels and so are not
 * for everybody. The public listener serves those too only if nothing suggests that another machine can reach it.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { HttpBindings } from '@hono/node-server'
import { RESPONSE_ALREADY_SENT } from '@hono/node-server/utils/response'
import { Hono } from 'hono'
import { forLocalRequests, monitoring } from '../../chat/http/monitoring.ts'
import { secretPages } from '../../chat/http/secrets.ts'
import { type ServeOptions, serveHttp } from '../../chat/http/serve.ts'
import { hostOf, isLoopback } from '../../config/address.ts'
import type { JobService } from '../../engine/jobs/job-service.ts'
import { maxSecretLength } from '../../engine/jobs/secret-box.ts'
import { openSecrets, type Runtime } from '../runtime.ts'
import type { StoreAlarm } from '../store-alarm/store-alarm.ts'
import type { BotFeatures } from '../wiring/feature-hooks.ts'
import { type DeliveryHealth, monitorDelivery } from './delivery-health.ts'

interface Parts {
  runtime: Runtime
  jobs: JobService
  alarm: StoreAlarm
  features: BotFeatures['running']
  slack:
    | {
        connected(): boolean
        troubles(): string[]
        requests?: (request: IncomingMessage, response: ServerResponse) => void
      }
    | undefined
  discord: { connected(): boolean; troubles(): string[] } | undefined
}

interface Listeners {
  /** Absent if the port is taken. */
  urls: { http?: string; monitoring?: string }
  close(): Promise<void>
}

export async function openHttpServer(parts: Parts): Promise<Listeners> {
  const { log, config } = parts.runtime
  const { listen, tls, publicUrl, monitoring } = config.http

  const servers: { close(): Promise<void> }[] = []
  const open = async (app: Hono, at: typeof listen, name: string, options?: ServeOptions) => {
    const server = await serveHttp(app, at, options)
    servers.push(server)
    const url = `http${options?.tls ? 's' : ''}://${at.host}:${server.port}`
    log.info({ url }, name)
    return url
  }

  // A second bot on the same machine works without these listeners.
  const warnAndContinue = (error: Error) =>
    void log.warn({ error: error.message }, 'an HTTP listener could not be opened')

  const platforms = (['slack', 'discord'] as const).filter((platform) => parts[platform] !== undefined)
  const delivery = monitorDelivery(parts.runtime, platforms)

  const operatorPages = createMonitoringApp(parts, delivery)
  const publicPages = createPublicApp(parts)
  if (isOnlyLocal(parts)) publicPages.route('/', forLocalRequests(operatorPages))
  const http = open(publicPages, listen, 'health and links', { tls, publicUrl })
  const urls = {
    // Slack sends its events to this port, so the bot cannot work without it.
    http: await (parts.slack?.requests ? http : http.catch(warnAndContinue)),
    monitoring: await open(operatorPages, monitoring.listen, 'monitoring').catch(warnAndContinue),
  }

  return {
    urls: Object.fromEntries(Object.entries(urls).filter(([, url]) => url !== undefined)),
    close: async () => void (await Promise.all(servers.map((server) => server.close()))),
  }
}

/** A public address or a webhook means that a proxy leads here, and a proxy need not show itself in any header. */
function isOnlyLocal({ runtime, slack, features }: Parts): boolean {
  const { http } = runtime.config
  const hasPublicUrl = http.publicUrl !== undefined && !isLoopback(hostOf(new URL(http.publicUrl)))
  const hasWebhook = Boolean(slack?.requests || http.hooks?.proxmox) || features.some(({ addWebhooks }) => addWebhooks)
  return isLoopback(http.listen.host) && !hasPublicUrl && !hasWebhook
}

function createPublicApp({ runtime, slack, features }: Parts): Hono {
  const { http } = runtime.config
  const app = new Hono()
  app.get('/healthz', (c) => c.json({ ok: true }))

  const { requests } = slack ?? {}
  if (requests) {
    // Slack's SDK reads the body itself, to check its signature.
    app.post('/slack/events', (c) => {
      const { incoming, outgoing } = c.env as HttpBindings
      requests(incoming, outgoing as ServerResponse)
      // Hono's server replaces the global `Response` with a class of its own, and overlooks this mark on one of those.
      // The constant is one if a server had started before this file was loaded. Its copy never is.
      return RESPONSE_ALREADY_SENT.clone()
    })
  }

  if (http.publicUrl !== undefined) {
    const box = openSecrets(runtime, runtime.requestRedis)
    app.route('/', secretPages({ box, publicUrl: http.publicUrl, longest: maxSecretLength, log: runtime.log }))
  }

  for (const feature of features) feature.addWebhooks?.(app)
  return app
}

const unlessEmpty = (lines: string[] = []): string[] | undefined => (lines.length > 0 ? lines : undefined)

function createMonitoringApp(
  { runtime, jobs, alarm, slack, discord, features }: Parts,
  delivery: DeliveryHealth,
): Hono {
  const parts = () => ({
    slack: slack?.connected(),
    slackTroubles: unlessEmpty(slack?.troubles()),
    discord: discord?.connected(),
    discordTroubles: unlessEmpty(discord?.troubles()),
    ...(alarm.outageState === 'announced' && { store: false }),
    ...Object.assign({}, ...features.map((feature) => feature.failingParts?.())),
    ...delivery.failingParts(),
  })

  async function metrics(): Promise<string> {
    const ofJobs = jobs.queue.exportPrometheusMetrics()
    const ofFeatures = features.flatMap((feature) => feature.metrics?.() ?? [])
    return (await Promise.all([ofJobs, ...ofFeatures])).join('\n')
  }

  return monitoring({ redis: runtime.queueRedis, parts, metrics })
}
