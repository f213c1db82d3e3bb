/**
 * Defines what an endpoint handler of the simulated Proxmox API receives (`Context`) and returns (`Answer`), plus
 * helpers that many handlers share.
 *
 * By the time a handler runs, `dispatch.ts` has authenticated the caller and checked the endpoint's permissions and
 * parameters. The handler returns the response's `data` or throws a `PveFault`. Long-running work goes into `ctx.task`,
 * which immediately returns the task's ID (UPID).
 *
 * The helpers at the end imitate writes to `/etc/pve`, the file system (pmxcfs) that all nodes share and that is
 * read-only without quorum.
 */
import { PveFault } from '../base/fault.ts'
import { splitList } from '../base/properties.ts'
import { type Json, Reply } from '../base/reply.ts'
import { type ClusterConfig, getVisibleConfig, isQuorate, type NodeContext, type SimNode } from '../model/model.ts'
import { startTask, type TaskRun, type Worker } from '../system/tasks.ts'
import { type Auth, authorise, hasPrivileges } from './permissions.ts'
import type { Upload } from './upload.ts'

/**
 * The validated parameters, including path parameters. Booleans are 0 or 1, and arrays only occur where the schema
 * declares them.
 */
export type Params = Record<string, string | number | string[]>

interface ParamReader {
  /** Returns a required parameter as a string. */
  str(name: string): string
  optStr(name: string): string | undefined
  optNum(name: string): number | undefined
  /** Returns a boolean parameter, or `false` if it was omitted. */
  flag(name: string): boolean
  /** Splits a parameter such as `pve1,pve2` into its items. Returns an empty array if it was omitted. */
  list(name: string): string[]
  /** The `vmid` parameter, or `NaN` if the call has none. */
  vmid: number
}

export interface Context extends NodeContext, ParamReader {
  /** The node that received the call. It may have forwarded the call to `node`, which executes it. */
  entry: SimNode
  /** The contents of `/etc/pve` as `node` sees them. */
  config: ClusterConfig
  params: Params
  auth: Auth
  /** The simulated time at which the handler was called, in seconds. */
  now: number
  /** Throws a 403 unless the caller has all of the privileges on the path. */
  check(path: string, ...privs: string[]): void
  /** Throws a 403 unless the caller has at least one of the privileges on the path. */
  checkAny(path: string, ...privs: string[]): void
  /** Like `check`, but returns a boolean instead of throwing. */
  can(path: string, ...privs: string[]): boolean
  /** Whether the caller is logged in as `root@pam`. This is false for root's API tokens. */
  isRoot: boolean
  /** The uploaded file, if this is a multipart request. */
  upload?: Upload
  /** Starts a task as the caller and returns its UPID. */
  task(type: string, id: string | number, run: TaskRun): string
  /** A stand-in for a task, for running code that expects one directly in the request. It discards log lines. */
  worker: Worker
}

export type Handler = (ctx: Context) => Answer | Promise<Answer>
// biome-ignore lint/suspicious/noConfusingVoidType: a handler that returns nothing responds with `data: null`.
export type Answer = Json | Reply | undefined | void

/** A JSON response that is always gzipped, regardless of which encodings the client accepts. */
export class GzipReply extends Reply {
  constructor(json: string) {
    super(null, {}, json)
  }
}

/** The handlers, keyed by method and path template as in the schema, such as `GET /nodes/{node}/tasks/{upid}/log`. */
export type Routes = Record<string, Handler>

export function makeContext(base: NodeContext & Pick<Context, 'entry' | 'params' | 'auth'>): Context {
  const { sim, node, params, auth } = base
  const config = getVisibleConfig(node)
  const now = sim.clock.now()
  return {
    ...base,
    ...createParamReader(params),
    config,
    now,
    check: (path, ...privs) => authorise(config, auth, now, path, privs),
    checkAny: (path, ...privs) => authorise(config, auth, now, path, privs, { any: true }),
    can: (path, ...privs) => hasPrivileges(config, auth, now, path, privs),
    isRoot: auth.userid === 'root@pam' && auth.tokenid === undefined,
    task: (type, id, run) =>
      startTask(sim, node, { type, id: String(id), user: auth.userid, tokenid: auth.tokenid }, run).upid,
    worker: { log: () => {}, sleep: (seconds) => sim.clock.pause(seconds) },
  }
}

export function createParamReader(params: Params): ParamReader {
  const optStr = (name: string) => (params[name] === undefined ? undefined : String(params[name]))
  return {
    str(name) {
      const value = optStr(name)
      if (value === undefined) throw new Error(`parameter ${name} is absent`)
      return value
    },
    optStr,
    optNum: (name) => (params[name] === undefined ? undefined : Number(params[name])),
    flag: (name) => Number(params[name] ?? 0) === 1,
    list: (name) => splitList(optStr(name)),
    vmid: Number(params.vmid),
  }
}

/** Returns the map's entry for `key`. Throws a 500 with `message` if there is none. */
export function requireEntry<K, T>(map: ReadonlyMap<K, T>, key: K, message: string): T {
  const entry = map.get(key)
  if (entry === undefined) throw new PveFault(500, message)
  return entry
}

/** Throws a 500 immediately if `/etc/pve` can't be written. Most calls that change something start with this check. */
export function checkQuorum({ sim, node }: NodeContext) {
  if (!isQuorate(sim, node)) throw new PveFault(500, 'cluster not ready - no quorum?')
}

/** Throws if the caller sent a `digest` (a checksum of the file as they last read it) that differs from `current`. */
export function checkDigest(ctx: Context, current: string) {
  if (ctx.params.digest === undefined || ctx.params.digest === current) return
  throw new PveFault(500, 'detected modified configuration - file changed by other user? Try again.')
}

/**
 * Runs `change` as if under one of pmxcfs's cluster-wide locks. Without quorum, it fails after about ten seconds with
 * `cfs-lock 'NAME' error: no quorum!`.
 *
 * @param prefix Prepended to that error and to any `PveFault` from `change`, such as `create storage failed: `.
 */
export async function withCfsLock<T>(
  { sim, node }: NodeContext,
  lock: string,
  prefix: string,
  change: () => T | Promise<T>,
): Promise<T> {
  if (!isQuorate(sim, node)) {
    await sim.clock.pause(9.9)
    throw new PveFault(500, `${prefix}cfs-lock '${lock}' error: no quorum!`)
  }
  try {
    return await change()
  } catch (error) {
    if (error instanceof PveFault) throw new PveFault(500, prefix + nestedText(error))
    throw error
  }
}

/**
 * Formats an error as Proxmox does when it embeds it in another, such as `400 Rule 'x' is invalid.` followed by one
 * line per field.
 */
function nestedText(fault: PveFault): string {
  if (fault.status === 500) return fault.message
  const fields = Object.entries(fault.errors ?? {}).map(([name, text]) => `${name}: ${text}`)
  return [`${fault.status} ${fault.message}`, ...fields].join('\n')
}

/** Converts a boolean to the 1 or 0 that Proxmox uses. */
export const bit = (value: boolean) => (value ? 1 : 0)
