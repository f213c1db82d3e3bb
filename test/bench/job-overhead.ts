import { Queue } from 'bullmq'
import { parseRedisUrl } from '../../src/config.ts'
import { connect } from '../../src/engine/store/redis.ts'
import { TestInstallation, until } from '../fixtures/test-installation.ts'
import { bareQueue, type Started } from './baselines/bare-bullmq.ts'
import type { HttpsTimes } from './baselines/bare-https.ts'
import { type Figure, median, named, percentiles, round } from './figures.ts'
import { type BenchInstallation, told } from './installation.ts'
import { type Order, openOrdering, orderOf } from './ordering.ts'
import { answering, onRequests, type Seen } from './requests.ts'

const prefix = 'overhead'
/** Pairs of a create and a power job. */
const rounds = 20
const warmUps = 3
const httpsTimes = 100
/** Each change is sent on a new TLS connection, so the time of a bare request on one is the floor. */
const maxRatioToFloor = 1.5
const newConnection = 'HTTPS GET, new connection.p50'
/** Simulated seconds a second, so that a job is over soon after its POST. */
const speed = 50

interface Sample {
  /** Milliseconds from BullMQ's add until the POST was at the simulator. */
  toPost: number
  /** What arrived before the POST, in that order. */
  before: Seen[]
  addedAt: number
  postAt: number
}

/**
 * What we put between the queue and Proxmox. A real worker process does one job at a time; this process orders it and
 * holds the simulator, so both ends are on one clock. Between the jobs BullMQ alone is measured, in a process of its
 * own.
 *
 * BullMQ's time is subtracted. The jobs are queued without a plan. One that a person has ordered is also planned again,
 * which takes further reads.
 */
export async function measure(bench: BenchInstallation): Promise<Figure[]> {
  const installation = await TestInstallation.start({ speed })
  bench.defer(() => installation.close())
  await installation.worker(prefix)
  const https = await bareHttps(installation, bench)
  const bullmq = await openBareBullmq(installation, bench)
  const run = await openRun(installation, bench)
  const bare: number[] = []
  const samples = { 'vm-create': [] as Sample[], 'guest-power': [] as Sample[] }
  for (let i = 0; i < warmUps + rounds; i++) {
    for (const kind of ['vm-create', 'guest-power'] as const) {
      const bareMs = await bullmq()
      const sample = await run[kind](i)
      if (i < warmUps) continue
      bare.push(bareMs)
      samples[kind].push(sample)
    }
    if (i % 10 === 9) bench.say(`${i + 1} of ${warmUps + rounds} rounds`)
  }
  const floor = { ...named('BullMQ add → start', percentiles(bare)), ...https }
  return (['vm-create', 'guest-power'] as const).map((kind) => figureOf(kind, samples[kind], median(bare), floor))
}

type Kind = 'vm-create' | 'guest-power'

function figureOf(kind: Kind, samples: Sample[], bare: number, floor: Record<string, number>): Figure {
  const measured = percentiles(samples.map(({ toPost }) => toPost - bare))
  const ratioToFloor = round(measured.p50 / floor[newConnection]!)
  const typical = samples.find(({ toPost }) => round(toPost) === median(samples.map((one) => one.toPost)))
  return {
    name: `job-overhead ${kind}`,
    what: 'from BullMQ’s add until the POST is at the simulator, less the p50 of BullMQ’s own add → start',
    unit: 'ms',
    samples: samples.length,
    measured,
    floor,
    target: `p50 ≤ ${maxRatioToFloor} × a bare request on a new connection`,
    holds: ratioToFloor <= maxRatioToFloor,
    details: {
      'p50 as a multiple of that floor': ratioToFloor,
      'whole way': percentiles(samples.map(({ toPost }) => toPost)),
      'of it the simulator at work on the requests before (p50)': median(
        samples.map(({ before, postAt }) => answering(before, postAt)),
      ),
      'Proxmox requests before the POST (median)': median(samples.map(({ before }) => before.length)),
      'typical run, ms after the add': typical && timeline(typical),
    },
  }
}

const timeline = ({ before, addedAt, toPost }: Sample) => [
  ...before.map(({ at, method, path }) => `${round(at - addedAt)} ${method} ${path}`),
  `${round(toPost)} POST`,
]

/** Runs one job from its order to its end. */
async function openRun(installation: TestInstallation, bench: BenchInstallation) {
  const ordering = await openOrdering(installation, prefix, bench)
  let before: Seen[] = []
  let posted = (_: Seen) => {}
  const stop = onRequests(installation.sim.endpoints, (request) => {
    if (request.method === 'POST') posted(request)
    else before.push(request)
  })
  bench.defer(async () => stop())
  const job = async (order: Order): Promise<Sample> => {
    before = []
    const post = new Promise<Seen>((resolve) => {
      posted = resolve
    })
    const early = before
    const addedAt = await ordering.order(order)
    const { at: postAt } = await post
    const arrived = early.filter(({ at }) => at >= addedAt && at <= postAt)
    await until(() => ordering.ended(order.id), `the end of ${order.id}`)
    return { toPost: postAt - addedAt, before: arrived, addedAt, postAt }
  }
  const since = () => Math.floor(installation.sim.cluster.clock.now())
  return {
    'vm-create': (i: number) => {
      const payload = { name: nameOf(i), node: 'pve2', storage: 'Storage', diskGiB: 1, cores: 1, memoryMiB: 512 }
      return job(orderOf({ id: `j-create-${i}`, worker: 'vm-create', path: 'vm create', payload, since: since() }))
    },
    'guest-power': (i: number) => {
      const guests = [...installation.sim.cluster.nodes[0]!.config.guests.values()]
      const guest = guests.find(({ keys }) => keys.name === nameOf(i))
      const payload = { vmid: guest?.vmid, kind: 'qemu', name: nameOf(i), action: 'start' }
      return job(orderOf({ id: `j-power-${i}`, worker: 'guest-power', path: 'vm start', payload, since: since() }))
    },
  }
}

const nameOf = (i: number) => `bench-${i}`

/** Times one job that does nothing: from the call of `add` until a waiting worker in another process has started it. */
async function openBareBullmq(
  installation: TestInstallation,
  bench: BenchInstallation,
): Promise<() => Promise<number>> {
  const child = bench.fork('bare-bullmq', { redisUrl: installation.redis.url, prefix: 'bare' })
  await told(child)
  const connection = connect(parseRedisUrl(installation.redis.url), 'queue', () => {})
  const queue = new Queue(bareQueue, { connection: connection as never, prefix: 'bare' })
  bench.defer(async () => {
    await queue.close()
    connection.disconnect()
  })
  return async () => {
    const started = told<Started>(child)
    const before = process.hrtime.bigint()
    await queue.add('nothing', {}, { removeOnComplete: true })
    return Number(BigInt((await started).at) - before) / 1e6
  }
}

async function bareHttps({ sim }: TestInstallation, bench: BenchInstallation): Promise<Record<string, number>> {
  const orders = { endpoint: sim.endpoints[0]!, ca: sim.ca, token: sim.token, times: httpsTimes }
  const times = await told<HttpsTimes>(bench.fork('bare-https', orders))
  return {
    'HTTPS GET, kept connection.p50': median(times.kept),
    [newConnection]: median(times.fresh),
  }
}
