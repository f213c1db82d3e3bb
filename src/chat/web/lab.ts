/**
 * Connects the web chat to the lab, a mode in which Quorum runs against a simulated Proxmox cluster. The page reads the
 * cluster's state and triggers failures through `/api/lab`, which is a proxy for the simulator's control API.
 */
import type { Context, Hono } from 'hono'
import { ApiFault, webLocales } from './api-fault.ts'
import type { SessionEnv } from './session.ts'

const forwardTimeoutMs = 5000
/** A reset needs longer, because it only responds once the lab's new worker has started. */
const resetTimeoutMs = 60_000

export interface LabPorts {
  /** The URL of the simulator's control API, or `undefined` outside the lab. */
  labControl: string | undefined
  /** Called before each change with the browser's locales, so that a resulting incident is in the user's language. */
  labIsChanging?(locales: string[]): void
}

/** Registers the routes that forward `/api/lab` requests to the simulator. Does nothing outside the lab. */
export function labRoutes(app: Hono<SessionEnv>, { labControl, labIsChanging }: LabPorts): void {
  if (labControl === undefined) return
  app.post('/api/lab/*', (c, next) => {
    labIsChanging?.(webLocales(c))
    return next()
  })
  app.post('/api/lab/reset', (c) => forward(c, labControl, resetTimeoutMs))
  for (const path of ['/api/lab', '/api/lab/*']) app.all(path, (c) => forward(c, labControl))
}

async function forward(c: Context, labControl: string, timeoutMs = forwardTimeoutMs): Promise<Response> {
  const { method, path } = c.req
  const request: RequestInit = { method }
  if (method !== 'GET') {
    request.body = await c.req.text()
    request.headers = { 'content-type': c.req.header('content-type') ?? '' }
  }

  const reply = await fetch(new URL(path, labControl), {
    ...request,
    signal: AbortSignal.timeout(timeoutMs),
  }).catch(() => {
    throw new ApiFault('lab-gone')
  })
  const type = reply.headers.get('content-type') ?? 'application/json'
  return c.body(await reply.arrayBuffer(), reply.status as 200, { 'content-type': type })
}
