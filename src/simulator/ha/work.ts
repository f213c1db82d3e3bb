/**
 * The work queue of a node's simulated HA agent (the local resource manager, LRM). It runs at most `max_workers`
 * requests at a time, and at most one per guest.
 *
 * In each round, the state that the HA master wants for each guest ("service") becomes a request. A worker compares
 * that state with the guest, and starts, stops or moves the guest if needed. This is also how a crashed guest is
 * restarted: the next `started` request finds it stopped.
 *
 * The exit code is reported to the master under the request's `uid`. A failed start is first retried on this node, up
 * to `max_restart` times, without the master learning of it.
 */
import type { HaLrmStatus, HaService } from '../model/ha.ts'
import { type GuestAction, type HaEnvironment, RESULT } from './environment.ts'

const DEFAULT_MAX_WORKERS = 4
/**
 * How many requests each worker can begin per round. A real LRM starts workers once a second for eight seconds of a
 * round. We simulate this limit only for the stops during a node shutdown.
 */
const STARTS_PER_WORKER = 8
/** The default timeout for stopping a guest. */
const STOP_TIMEOUT_SECONDS = 60

interface Request {
  sid: string
  /** Undefined for a stop during a node shutdown, because the master doesn't need its result. */
  uid?: string
  state: string
  target?: string | undefined
  timeoutSeconds: number
}

interface Work {
  /** Queues a request for each service that needs one, and starts workers. */
  round(services: [string, HaService][]): void
  /** Queues a stop because the node is shutting down. */
  stop(sid: string): void
  /** Starts workers for the queued requests without adding new ones. */
  proceed(): void
  /** Returns the number of queued and running requests. */
  open(): number
  results(): HaLrmStatus['results']
}

/** Creates the work queue. `onEnd` is called each time a worker finishes a request. */
export function createWork(env: HaEnvironment, onEnd: () => void): Work {
  const waiting = new Map<string, Request>()
  const running = new Set<string>()
  const retries = new Map<string, number>()
  let results: HaLrmStatus['results'] = {}
  let stopsInRound = 0

  /** Stores a request's exit code for the master, replacing the previous result for that service. */
  function storeResult(request: Request, code: number) {
    if (request.uid === undefined) return
    const others = Object.entries(results).filter(([, { sid }]) => sid !== request.sid)
    const result = { sid: request.sid, state: request.state, exit_code: code }
    results = { ...Object.fromEntries(others), [request.uid]: result }
  }

  /** Returns whether a failed start should be retried locally instead of being reported, and counts the retry. */
  function canRetry({ sid, state }: Request, code: number): boolean {
    const retryCount = retries.get(sid) ?? 0
    const maxRetries = Number(env.config().resources.get(sid)?.keys.max_restart ?? 1)
    const shouldRetry = state === 'started' && code === RESULT.error && retryCount < maxRetries
    if (shouldRetry) retries.set(sid, retryCount + 1)
    else retries.delete(sid)
    return shouldRetry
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
      // A shutdown stop is simply dropped if the guest is already off.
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
        // Skip a request that already has a result, except for `stopped`, which is enforced in every round.
        if (request.state !== 'stopped' && results[service.uid]) continue
        // Don't replace a stop that was queued for the node's shutdown.
        if (waiting.get(sid) && waiting.get(sid)?.uid === undefined) continue
        waiting.set(sid, request)
      }
      proceed()
    },
    stop(sid) {
      waiting.set(sid, { sid, state: 'stopped', timeoutSeconds: STOP_TIMEOUT_SECONDS })
    },
    proceed,
    open: () => waiting.size + running.size,
    results: () => results,
  }
}

/** The service states in which the LRM has nothing to do. */
const IDLE_STATES = new Set(['freeze', 'fence', 'recovery', 'request_start'])

function requestFor(sid: string, service: HaService): Request | undefined {
  if (IDLE_STATES.has(service.state)) return undefined
  return {
    sid,
    uid: service.uid,
    state: service.state,
    target: service.target,
    timeoutSeconds: service.timeout === undefined ? STOP_TIMEOUT_SECONDS : Number(service.timeout),
  }
}

/** Brings the guest into the requested state, and returns an exit code. */
async function perform(env: HaEnvironment, request: Request): Promise<number> {
  const { sid, state } = request
  if (env.guest(sid)?.node !== env.node) return RESULT.wrongNode
  if (state === 'error') return RESULT.success
  if (state === 'started') return env.isRunning(sid) ? RESULT.success : runAction(env, sid, { do: 'start' })
  if (state === 'stopped' || state === 'request_stop') return stop(env, request)
  return move(env, request)
}

const runAction = async (env: HaEnvironment, sid: string, action: GuestAction) =>
  (await env.act(sid, action)) ? RESULT.success : RESULT.error

const stop = (env: HaEnvironment, { sid, timeoutSeconds }: Request) =>
  env.isRunning(sid) ? runAction(env, sid, { do: 'stop', timeoutSeconds }) : RESULT.success

async function move(env: HaEnvironment, request: Request): Promise<number> {
  const { sid, state, target } = request
  if (target === undefined) return RESULT.error
  if (target === env.node) return RESULT.success
  // Only a running VM is migrated live. HA shuts down a container even if it was asked to migrate it.
  const online = env.isRunning(sid) && state === 'migrate' && env.guest(sid)?.type === 'qemu'
  if (env.isRunning(sid) && !online) {
    if (!(await env.act(sid, { do: 'stop', timeoutSeconds: STOP_TIMEOUT_SECONDS }))) return RESULT.error
  }
  return runAction(env, sid, { do: 'migrate', target, online })
}
