/**
 * Lets a plan ask Proxmox each thing once, however many of its parts need the answer.
 *
 * For example, `vm migrate` needs the list of guests to find its guest, to judge the target and to check the rules of HA. On a
 * slow cluster the person would wait for each of those requests.
 *
 * Answers are kept only while one line is planned. Each confirmation, approval and job plans from new reads, and so does the
 * change of an `act` plan, although it still holds the plan's client.
 */
import { withCurrentGuests } from '../core/guests/current-guests.ts'
import type { ProxmoxPort } from '../core/ports.ts'
import { steadyNow } from '../core/time.ts'
import type { DispatchServices } from './events.ts'

/**
 * Callers share these answers and must not change them. Tasks, a guest's state and `nodeTime` are left out, because their
 * readers depend on the moment of the request.
 */
const rememberedReads = [
  'resources',
  'permissions',
  'clusterStatus',
  'clusterOptions',
  'votes',
  'qdevice',
  'haStatus',
  'managerStatus',
  'haResources',
  'haAffinities',
  'storageConfig',
  'replicationPlans',
  'replication',
  'resourceMappings',
  'bridges',
  'guestNetworks',
  'hostStatus',
  'nodeClock',
  'nodeUsage',
  'wakeAddress',
  'guestConfig',
  'snapshots',
  'cephOsds',
  'cephPools',
  'cephCrushMap',
  'cephMonitors',
] as const satisfies readonly (keyof ProxmoxPort)[]

/** A plan that reads thousands of configurations must not keep them all. */
const maxRememberedCount = 200

type Read = (...args: unknown[]) => Promise<unknown>
type Limits = Pick<NonNullable<Parameters<ProxmoxPort['resources']>[0]>, 'signal' | 'wait' | 'timeoutMs'>

interface SentRead {
  answer: Promise<unknown>
  limits: Limits
  isAnswered: boolean
}

/** Within `work`, `getPlanReader` gives one client for each cluster. An inner call shares the answers of the outer one. */
export async function readingOnce<T>(
  services: DispatchServices,
  work: (services: DispatchServices) => Promise<T>,
): Promise<T> {
  if (services.planReaders) return work(services)

  const memos = new Map<string, ReadMemo>()
  const get = (cluster: string): ProxmoxPort => {
    const memo = memos.get(cluster) ?? new ReadMemo(getPlanReader(services, cluster))
    memos.set(cluster, memo)
    return memo.client
  }

  let planReaders: DispatchServices['planReaders'] = { beganAtMs: steadyNow(), get }
  const shared = new Proxy(services, {
    get: (all, name) => (name === 'planReaders' ? planReaders : Reflect.get(all, name)),
  })
  try {
    return await work(shared)
  } finally {
    planReaders = undefined
    for (const memo of memos.values()) memo.end()
  }
}

/** The client with which commands plan. Its list of guests has current power states. */
export const getPlanReader = ({ planReaders, clusters }: DispatchServices, cluster: string): ProxmoxPort =>
  planReaders?.get(cluster) ?? withCurrentGuests(clusters.get(cluster))

class ReadMemo {
  readonly client: ProxmoxPort
  readonly #sentReads = new Map<string, SentRead>()
  #hasEnded = false

  constructor(proxmox: ProxmoxPort) {
    const reads = rememberedReads.map((name): [string, Read] => [
      name,
      (...args) => this.#read(name, proxmox[name] as Read, args),
    ])
    const memo: NonNullable<ProxmoxPort['memo']> = {
      readAhead: (...readings) => void Promise.allSettled(readings),
      forget: () => this.#sentReads.clear(),
    }
    const overrides: object = { ...Object.fromEntries(reads), memo }
    this.client = new Proxy(proxmox, {
      get: (client, name) => Reflect.get(!this.#hasEnded && name in overrides ? overrides : client, name),
    })
  }

  end(): void {
    this.#hasEnded = true
    this.#sentReads.clear()
  }

  async #read(name: string, read: Read, args: unknown[]): Promise<unknown> {
    const { key, limits } = describeRead(name, args)
    const earlier = this.#sentReads.get(key)
    if (earlier && mayShare(earlier, limits)) return earlier.answer
    if (earlier || this.#hasEnded || this.#sentReads.size >= maxRememberedCount) return read(...args)

    const sent: SentRead = { answer: read(...args), limits, isAnswered: false }
    this.#sentReads.set(key, sent)
    try {
      const answer = await sent.answer
      // An answer of several requests may lack the part that its signal has cut off.
      sent.isAnswered = !limits.signal?.aborted
      return answer
    } finally {
      if (!sent.isAnswered) this.#sentReads.delete(key)
    }
  }
}

/** Nobody waits for a request that has another time limit, or that somebody else may cancel. */
function mayShare({ isAnswered, limits: sent }: SentRead, wanted: Limits): boolean {
  if (isAnswered) return true

  const hasSameLimit = sent.wait === wanted.wait && sent.timeoutMs === wanted.timeoutMs
  return hasSameLimit && (sent.signal === undefined || sent.signal === wanted.signal)
}

/** The key says what is asked, and through which node. An argument is a name, a guest or the call's options. */
function describeRead(name: string, args: readonly unknown[]): { key: string; limits: Limits } {
  const parts: unknown[] = [name]
  let limits: Limits = {}

  for (const arg of args.filter((given) => given !== undefined)) {
    if (typeof arg !== 'object' || arg === null) {
      parts.push(arg)
    } else if ('vmid' in arg && 'node' in arg) {
      parts.push(arg.node, arg.vmid)
    } else {
      limits = arg
      const { signal: _signal, wait: _wait, timeoutMs: _timeoutMs, ...route } = limits
      parts.push(...Object.entries(route))
    }
  }
  return { key: JSON.stringify(parts), limits }
}
