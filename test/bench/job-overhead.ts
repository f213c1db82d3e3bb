/**
 * The time from adding a job to the queue until its change reaches Proxmox. A real worker process does one job at a
 * time. This process orders it and holds the simulator, so both ends are on one clock.
 *
 * Three workers take turns: Quorum's without earlier jobs, Quorum's with as many as it keeps, and the floor of
 * baselines/bare-bullmq.ts. The floor lacks what Quorum does for safety, such as locks, signatures and the audit trail.
 * The jobs are queued without a plan. One that a person has ordered is also planned again, which takes further reads.
 */
import { Queue } from 'bullmq'
import { JobStore } from '../../src/engine/jobs/job-store.ts'
import { TestInstallation, until } from '../fixtures/test-installation.ts'
import { type BareOrders, bareQueue, lastPath, type ReadStages } from './baselines/bare-bullmq.ts'
import { type Figure, median, percentiles, round } from './figures.ts'
import { addJobs } from './history.ts'
import { type BenchInstallation, told } from './installation.ts'
import { vmids } from './large-cluster.ts'
import { openOrdering, orderOf } from './ordering.ts'
import { onRequests, type Seen } from './requests.ts'

const rounds = 20
const warmUps = 3
const earlierJobCount = 5000
const maxRatioToFloor = 2
const maxRatioWithHistory = 1.5
/** Simulated seconds a second, so that a job is over soon after its POST. */
const speed = 50

const kinds = ['vm-create', 'guest-power'] as const
type Kind = (typeof kinds)[number]

/** Runs a job on the VM with this name. Resolves, once the job has ended, to the time at which it was added. */
type RunJob = (kind: Kind, name: string) => Promise<number>

interface Sample {
  ms: number
  /** The requests until the change, each with the milliseconds since the job was added. */
  timeline: string[]
}

export async function measure(bench: BenchInstallation): Promise<Figure[]> {
  const installation = await TestInstallation.start({ speed })
  bench.defer(() => installation.close())
  const workers = {
    fresh: await openWorker(installation, 'fresh', 0, bench),
    used: await openWorker(installation, 'used', earlierJobCount, bench),
    floor: await openFloor(installation, bench),
  }

  const samples: (Sample & { kind: Kind; worker: string })[] = []
  for (let i = 0; i < warmUps + rounds; i++) {
    for (const kind of kinds) {
      for (const [worker, run] of Object.entries(workers)) {
        // The floor creates no VM, so it reads that of the first worker.
        const name = `${worker === 'floor' ? 'fresh' : worker}-${i}`
        const sample = await timeJob(installation, () => run(kind, name))
        if (i >= warmUps) samples.push({ ...sample, kind, worker })
      }
    }
  }

  return kinds.map((kind) =>
    describe(kind, (name) => samples.filter((one) => one.kind === kind && one.worker === name)),
  )
}

function describe(kind: Kind, samplesOf: (worker: 'fresh' | 'used' | 'floor') => Sample[]): Figure {
  const timesOf = (worker: Parameters<typeof samplesOf>[0]) => samplesOf(worker).map(({ ms }) => ms)
  const measured = percentiles(timesOf('fresh'))
  const ratioToFloor = round(measured.p50 / median(timesOf('floor')))
  const ratioWithHistory = round(median(timesOf('used')) / measured.p50)

  return {
    name: `job-overhead ${kind}`,
    what: 'from BullMQ’s add until the POST is at the simulator',
    unit: 'ms',
    samples: rounds,
    measured: { ...measured, ratioToFloor, ratioWithHistory },
    floor: percentiles(timesOf('floor')),
    target: `p50 ≤ ${maxRatioToFloor} × the floor, and ≤ ${maxRatioWithHistory} × as long after ${earlierJobCount} jobs`,
    holds: ratioToFloor <= maxRatioToFloor && ratioWithHistory <= maxRatioWithHistory,
    details: { typical: samplesOf('fresh').find(({ ms }) => round(ms) === measured.p50)?.timeline },
  }
}

async function timeJob({ sim }: TestInstallation, run: () => Promise<number>): Promise<Sample> {
  const requests: Seen[] = []
  const stop = onRequests(sim.endpoints, (request) => requests.push(request))
  const addedAt = await run().finally(stop)

  const change = requests.find(({ method, path }) => method === 'POST' || path === lastPath)!
  const timeline = requests
    .filter(({ at }) => at >= addedAt && at <= change.at)
    .map(({ at, method, path }) => `${round(at - addedAt)} ${method} ${path}`)
  return { ms: change.at - addedAt, timeline }
}

function findVmid({ sim }: TestInstallation, name: string): number | undefined {
  return sim.cluster.nodes[0]!.config.guests.values().find(({ keys }) => keys.name === name)?.vmid
}

async function openWorker(
  installation: TestInstallation,
  prefix: string,
  jobCount: number,
  bench: BenchInstallation,
): Promise<RunJob> {
  await installation.worker(prefix)
  const { redis, recordCrypto } = installation.openKeyspace(prefix)
  await addJobs(new JobStore(redis, prefix, recordCrypto), { vmids, jobCount, incidentCount: 0 })
  const ordering = await openOrdering(installation, prefix, bench)

  // As in the payload of `vm create`, nothing is left for the job to look up.
  const place = { node: 'pve2', storage: 'Storage', storageType: 'lvm', bridge: 'vmbr0' }
  return async (kind, name) => {
    const jobs = {
      'vm-create': { path: 'vm create', payload: { name, ...place, diskGiB: 1, cores: 1, memoryMiB: 512 } },
      'guest-power': {
        path: 'vm start',
        payload: { vmid: findVmid(installation, name), kind: 'qemu', name, action: 'start' },
      },
    }
    const id = `j-${kind}-${name}`
    const since = Math.floor(installation.sim.cluster.clock.now())
    const addedAt = await ordering.order(orderOf({ id, worker: kind, since, ...jobs[kind] }))

    await until(() => ordering.ended(id), `the end of ${id}`)
    return addedAt
  }
}

/** Lists the reads that a job needs, each as early as those that it depends on allow. */
function listNeededReads(kind: Kind, vmid: number | undefined): ReadStages {
  // The start guard has to find the guest's node before it can read its configuration.
  if (kind === 'guest-power') return [['/cluster/resources'], [`/nodes/pve2/qemu/${vmid}/config`]]

  // A new VMID must have no backups on any storage. See choose-vmid.ts.
  const storages = ['pve1/storage/local', 'pve2/storage/local', 'pve3/storage/local', 'pve1/storage/NASAccess']
  return [
    ['/cluster/resources', '/cluster/options', '/storage', '/access/permissions'],
    storages.map((storage) => `/nodes/${storage}/content?content=backup`),
    ['/cluster/nextid'],
  ]
}

async function openFloor(installation: TestInstallation, bench: BenchInstallation): Promise<RunJob> {
  const { endpoints, ca, token } = installation.sim
  const { redis, prefix } = installation.openKeyspace('bare')
  const orders: BareOrders = { redisUrl: installation.redis.url, prefix, endpoint: endpoints[0]!, ca, token }
  const child = bench.fork('bare-bullmq', orders)
  await told(child)
  const queue = new Queue<ReadStages>(bareQueue, { connection: redis as never, prefix })
  bench.defer(() => queue.close())

  return async (kind, name) => {
    const stages = listNeededReads(kind, findVmid(installation, name))
    const addedAt = performance.now()
    await Promise.all([told(child), queue.add(kind, stages, { removeOnComplete: true })])
    return addedAt
  }
}
