/**
 * The workers of one LRM: at most `max_workers` at a time and one for each service.
 *
 * The LRM is the agent of high availability on a node. Each round it turns the state that the cluster's manager (CRM)
 * wants for each guest ("service") into a request. A worker compares that with the guest, and starts, stops or moves it
 * if needed. This is also how a crashed guest comes back: the next request for `started` finds it stopped.
 *
 * The exit code goes back to the CRM under the request's `uid`. A failed start is first tried again on this node,
 * `max_restart` times, without the CRM learning of it.
 */
import type { HaLrmStatus, HaService } from '../model/ha.ts'
import { type GuestAction, type HaEnvironment, RESULT } from './environment.ts'

const DEFAULT_MAX_WORKERS = 4
/** An LRM starts workers once a second, for eight seconds of a round. That is simulated only for the stops of a shutdown. */
const STARTS_PER_WORKER = 8
/** Default time limit for a stop, in seconds. */
const STOP_TIMEOUT = 60

interface Request {
  sid: string
  /** Absent for a stop at the node's shutdown, whose result the CRM does not need. */
  uid?: string
  state: string
  target?: string | undefined
  timeoutSeconds: number
}

interface Work {
  /** Adds a request for each service that needs one, and starts workers. */
  round(services: [string, HaService][]): void
  /** Requests a stop because the node shuts down. */
  stop(sid: string): void
  /** Starts workers for waiting requests without new ones. */
  proceed(): void
  /** The number of waiting and running requests. */
  open(): number
  results(): HaLrmStatus['results']
}

/** Calls `onEnd` after each request. */
export function createWork(env: HaEnvironment, onEnd: () => void): Work {
  const waiting = new Map<string, Request>()
  const running = new Set<string>()
  const retries = new Map<string, number>()
  let results: HaLrmStatus['results'] = {}
  let stopsInRound = 0

  /** Only the last result of each service is kept. */
  function storeResult(request: Request, code: number) {
    if (request.uid === undefined) return
    const others = Object.entries(results).filter(([, { sid }]) => sid !== request.sid)
    const result = { sid: request.sid, state: request.state, exit_code: code }
    results = { ...Object.fromEntries(others), [request.uid]: result }
  }

  /** Whether the LRM itself tries a failed start again, without a result for the CRM. */
  function canRetry({ sid, state }: Request, code: number): boolean {
    const done = retries.get(sid) ?? 0
    const allowed = Number(env.config().resources.get(sid)?.keys.max_restart ?? 1)
    const again = state === 'started' && code === RESULT.error && done < allowed
    if (again) retries.set(sid, done + 1)
    else retries.delete(sid)
    return again
  }

  async function execute(request: Request) {
    running.add(request.sid)
    try {
      const code = await perform(env, request)
      if (!canRetry(request, code)) storeResult(request, code)
    } finally {
      running.delete(request.sid)
      startWorkers()
      onEnd()
    }
  }

  function startWorkers() {
    const { maxWorkers = DEFAULT_MAX_WORKERS } = env.settings()
    for (const [sid, request] of waiting) {
      if (running.size >= maxWorkers) return
      if (running.has(sid)) continue

      const isForShutdown = request.uid === undefined
      if (isForShutdown && ++stopsInRound > maxWorkers * STARTS_PER_WORKER) return

      waiting.delete(sid)
      if (!isForShutdown || env.isRunning(sid)) void execute(request)
    }
  }

  function proceed() {
    stopsInRound = 0
    startWorkers()
  }

  return {
    round(services) {
      for (const [sid, service] of services) {
        const request = requestFor(sid, service)
        if (!request || running.has(sid) || waiting.get(sid)?.uid === request.uid) continue
        if (request.state !== 'stopped' && results[service.uid]) continue
        if (waiting.get(sid) && waiting.get(sid)?.uid === undefined) continue
        waiting.set(sid, request)
      }
      proceed()
    },
    stop(sid) {
      waiting.set(sid, { sid, state: 'stopped', timeoutSeconds: STOP_TIMEOUT })
    },
    proceed,
    open: () => waiting.size + running.size,
    results: () => results,
  }
}

const IDLE = new Set(['freeze', 'fence', 'recovery', 'request_start'])

function requestFor(sid: string, service: HaService): Request | undefined {
  if (IDLE.has(service.state)) return undefined
  return {
    sid,
    uid: service.uid,
    state: service.state,
    target: service.target,
    timeoutSeconds: service.timeout === undefined ? STOP_TIMEOUT : Number(service.timeout),
  }
}

/** Does what the state of the service requires, and returns an exit code. */
async function perform(env: HaEnvironment, request: Request): Promise<number> {
  const { sid, state } = request
  if (env.guest(sid)?.node !== env.node) return RESULT.wrongNode
  if (state === 'error') return RESULT.success
  if (state === 'started') return env.isRunning(sid) ? RESULT.success : outcome(env, sid, { do: 'start' })
  if (state === 'stopped' || state === 'request_stop') return stop(env, request)
  return move(env, request)
}

const outcome = async (env: HaEnvironment, sid: string, action: GuestAction) =>
  (await env.act(sid, action)) ? RESULT.success : RESULT.error

const stop = (env: HaEnvironment, { sid, timeoutSeconds }: Request) =>
  env.isRunning(sid) ? outcome(env, sid, { do: 'stop', timeoutSeconds }) : RESULT.success

async function move(env: HaEnvironment, request: Request): Promise<number> {
  const { sid, state, target } = request
  if (target === undefined) return RESULT.error
  if (target === env.node) return RESULT.success
  // HA shuts a container down even if it was asked to migrate it.
  const online = env.isRunning(sid) && state === 'migrate' && env.guest(sid)?.type === 'qemu'
  if (env.isRunning(sid) && !online) {
    if (!(await env.act(sid, { do: 'stop', timeoutSeconds: STOP_TIMEOUT }))) return RESULT.error
  }
  return outcome(env, sid, { do: 'migrate', target, online })
}
