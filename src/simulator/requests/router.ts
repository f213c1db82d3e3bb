/**
 * What the handler of an endpoint gets and returns, and how it reads its parameters.
 *
 * dispatch.ts has already checked the login, the endpoint's permissions and the parameters when a handler runs. A
 * handler returns the `data` of the answer, or throws a `PveFault`. Long work goes into `ctx.task`, which returns the
 * task's id (UPID) at once.
 *
 * The helpers at the end imitate writes to /etc/pve, the file system (pmxcfs) that the nodes share. It is read-only
 * without quorum.
 */
import { PveFault } from '../base/fault.ts'
import { splitList } from '../base/properties.ts'
import { type Json, Reply } from '../base/reply.ts'
import { type ClusterConfig, getVisibleConfig, isQuorate, type NodeContext, type SimNode } from '../model/model.ts'
import { startTask, type TaskRun, type Worker } from '../system/tasks.ts'
import { type Auth, authorise, hasPrivileges } from './permissions.ts'
import type { Upload } from './upload.ts'

/** Verified parameters, those of the path included. Booleans are 0 and 1, arrays only where the schema says array. */
export type Params = Record<string, string | number | string[]>

interface ParamReader {
  /** A required parameter as text. */
  str(name: string): string
  optStr(name: string): string | undefined
  optNum(name: string): number | undefined
  /** Absent is false. */
  flag(name: string): boolean
  /** A list in one text. Absent is empty. */
  list(name: string): string[]
  /** The VMID in the path. */
  vmid: number
}

export interface Context extends NodeContext, ParamReader {
  /** The node whose port received the call. `node` executes it. */
  entry: SimNode
  /** /etc/pve as `node` reads it. */
  config: ClusterConfig
  params: Params
  auth: Auth
  /** Simulated seconds. */
  now: number
  /** Throws 403 unless the caller has all the privileges on the path. */
  check(path: string, ...privs: string[]): void
  /** Throws 403 unless the caller has one of the privileges on the path. */
  checkAny(path: string, ...privs: string[]): void
  can(path: string, ...privs: string[]): boolean
  /** Whether the caller is root@pam with a ticket. Its tokens are not. */
  isRoot: boolean
  /** The file of a multipart call. */
  upload?: Upload
  /** Starts a task as the caller and returns its UPID. */
  task(type: string, id: string | number, run: TaskRun): string
  /** For calls that do without a task what others do in one. */
  worker: Worker
}

export type Handler = (ctx: Context) => Answer | Promise<Answer>
// biome-ignore lint/suspicious/noConfusingVoidType: handlers that only change something return nothing, which is `data: null`
export type Answer = Json | Reply | undefined | void

/** JSON that is sent compressed, whatever the client accepts. */
export class GzipReply extends Reply {
  constructor(json: string) {
    super(null, {}, json)
  }
}

/** Handlers by method and path, written as in the schema: `GET /nodes/{node}/tasks/{upid}/log`. */
export type Routes = Record<string, Handler>

export function makeContext(o: NodeContext & Pick<Context, 'entry' | 'params' | 'auth'>): Context {
  const { sim, node, params, auth } = o
  const config = getVisibleConfig(node)
  const now = sim.clock.now()
  return {
    ...o,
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

function createParamReader(params: Params): ParamReader {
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

/** The entry of a map; throws `message` if there is none. */
export function requireEntry<K, T>(map: ReadonlyMap<K, T>, key: K, message: string): T {
  const entry = map.get(key)
  if (entry === undefined) throw new PveFault(500, message)
  return entry
}

/** What most changing calls do first: 500 at once if /etc/pve cannot be written. */
export function checkQuorum({ sim, node }: NodeContext) {
  if (!isQuorate(sim, node)) throw new PveFault(500, 'cluster not ready - no quorum?')
}

/** Throws if the caller sent the digest of an older version of the file. */
export function checkDigest(ctx: Context, current: string) {
  if (ctx.params.digest === undefined || ctx.params.digest === current) return
  throw new PveFault(500, 'detected modified configuration - file changed by other user? Try again.')
}

/**
 * Runs `change` with one of pmxcfs's locks. Without quorum it fails after about ten seconds with
 * `PREFIXcfs-lock 'NAME' error: no quorum!`. Errors of `change` get the prefix too.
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

/** How Proxmox writes an error inside another one: `400 Rule 'x' is invalid.` and a line for each field. */
function nestedText(fault: PveFault): string {
  if (fault.status === 500) return fault.message
  const fields = Object.entries(fault.errors ?? {}).map(([name, text]) => `${name}: ${text}`)
  return [`${fault.status} ${fault.message}`, ...fields].join('\n')
}

/** Proxmox's booleans. */
export const bit = (value: boolean) => (value ? 1 : 0)
