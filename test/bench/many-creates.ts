import { setTimeout as delay } from 'node:timers/promises'
import { TestInstallation, until } from '../fixtures/test-installation.ts'
import { type Figure, round } from './figures.ts'
import type { BenchInstallation } from './installation.ts'
import { onRequests, type Seen } from './requests.ts'

const few = 10
const many = 300
const windowMs = 2000
/** Six polls of the watcher, and two of its lists of tasks. */
const idleMs = 12_000
/** The VMs share a storage, on which four are created at once. */
const timeoutMs = 300_000
const prefix = 'many'

/**
 * Following tasks, finding them and watching: reads that all jobs share. Plans and their lists of guests are counted
 * apart.
 */
const isShared = ({ method, path }: Seen): boolean =>
  method === 'GET' && /^\/(?:cluster\/(?:tasks|status|ha\/.*)|nodes\/[^/]+\/tasks.*)$/.test(path)

/** What 300 orders `vm create` at once cost the cluster, typed in the chat and run by a worker process. */
export async function measure(bench: BenchInstallation): Promise<Figure[]> {
  const installation = await TestInstallation.start({ speed: 10 })
  bench.defer(() => installation.close())
  const bot = await installation.bot(prefix)
  await installation.worker(prefix)
  const requests: Seen[] = []
  const stop = onRequests(installation.sim.endpoints, (request) => requests.push(request))
  bench.defer(async () => stop())

  async function create(count: number) {
    requests.splice(0)
    const start = performance.now()
    const name = (i: number) => `storm-${count}-${i}`
    await Promise.all(
      Array.from({ length: count }, (_, i) =>
        bot.say('operator', `vm create ${name(i)} disk:1G memory:64M`, `c${i % 20}`),
      ),
    )
    // The nodes share one configuration.
    const guests = () => [...installation.sim.cluster.nodes[0]!.config.guests.values()]
    bench.say(`${count} × vm create`)
    await until(
      () =>
        Array.from({ length: count }, (_, i) => name(i)).every((one) => guests().some(({ keys }) => keys.name === one)),
      'all VMs',
      timeoutMs,
    )
    const tookMs = performance.now() - start
    const shared = requests.filter(isShared)
    const kinds = countByKind(requests)

    // A job reads its VM back after that exists. Without this wait, few jobs would seem to read less than many.
    const countReadBacks = () => requests.filter(({ path }) => /\/qemu\/\d+\/config$/.test(path)).length
    await until(() => countReadBacks() >= count, 'all jobs to read their VMs', timeoutMs)
    const own = requests.filter((request) => request.method === 'GET' && !isShared(request))
    return {
      vms: guests().filter(({ keys }) => String(keys.name).startsWith(`storm-${count}-`)).length,
      perJob: round(own.length / count),
      shared: round(shared.length / (tookMs / 1000)),
      worst: round(countBusiestWindow(shared) / (windowMs / 1000)),
      seconds: round(tookMs / 1000),
      kinds,
    }
  }

  await delay(idleMs)
  const idle = round(requests.filter(isShared).length / (idleMs / 1000))

  const small = await create(few)
  const large = await create(many)
  const nodes = installation.sim.endpoints.length
  const limit = nodes + 5
  return [
    {
      name: 'many-creates',
      what: `reads that jobs share, as they reach the ${nodes} nodes while ${many} VMs are ordered at once, beside ${few}`,
      unit: 'requests a second',
      samples: many,
      measured: { average: large.shared, [`worst ${windowMs / 1000} s`]: large.worst },
      floor: { 'idle watcher': idle, [`with ${few} jobs`]: small.shared },
      target: `average ≤ nodes + 5 = ${limit}; reads for one job as many as with ${few}; ${many} VMs`,
      holds: large.shared <= limit && large.perJob <= small.perJob * 1.2 && large.vms === many,
      details: {
        readsPerJob: { [few]: small.perJob, [many]: large.perJob },
        vms: large.vms,
        seconds: large.seconds,
        requests: large.kinds,
      },
    },
  ]
}

/** The most requests in any two seconds, wherever they begin. */
function countBusiestWindow(requests: readonly Seen[]): number {
  let first = 0
  let limit = 0
  requests.forEach(({ at }, last) => {
    while (requests[first]!.at <= at - windowMs) first += 1
    limit = Math.max(limit, last - first + 1)
  })
  return limit
}

function countByKind(requests: readonly Seen[]): Record<string, number> {
  const counts: Record<string, number> = {}
  for (const { method, path } of requests) {
    const kind = `${method} ${path
      .replace(/^\/nodes\/[^/]+/, '/nodes/{node}')
      .replace(/\/\d+(?=\/|$)/, '/{vmid}')
      .replace(/UPID:[^/]*|UPID%3A[^/]*/i, '{upid}')}`
    counts[kind] = (counts[kind] ?? 0) + 1
  }
  return counts
}
