/**
 * Connects the web chat to the lab, in which Quorum runs against a simulated Proxmox cluster. The page reads that
 * cluster and causes failures in it through `/api/lab`, which is a proxy for the simulator's control API.
 */
import type { Context, Hono } from 'hono'
import { ApiFault, webLocales } from './api-fault.ts'
import type { SessionEnv } from './session.ts'

const forwardTimeoutMs = 5000
/** A reset answers once the lab's new worker has started. */
const resetTimeoutMs = 60_000

export interface LabPorts {
  /** The address of the simulated cluster's control API. Absent outside of the lab. */
  labControl: string | undefined
  /** Tells the lab in which languages the person reads the incident that may follow. */
  labIsChanging?(locales: string[]): void
}

/** In the lab, requests below /api/lab are passed on to the simulated cluster. */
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
