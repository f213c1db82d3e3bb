import type { SimCluster } from '../../src/simulator/model/model.ts'
import type { SimOptions } from '../../src/simulator/sim.ts'
import { PowerCut } from '../features/power/power-cut.ts'
import { TestInstallation, until } from '../fixtures/test-installation.ts'
import { type Figure, round } from './figures.ts'
import type { BenchInstallation } from './installation.ts'

const prefix = 'cut'
const sampleIntervalMs = 20
const endTimeoutMs = 10 * 60_000
const targetSeconds = 15

/**
 * How much of a shutdown on battery is Quorum's own waiting. The simulator runs in real time, all clusters side by
 * side. Setting HA's resources to `ignored` one by one counts as waiting, so many HA guests miss the target at a load
 * average of 5 to 10.
 */
export const measure = (bench: BenchInstallation): Promise<Figure[]> =>
  Promise.all([
    measureShutdown('8.4', 'plain', bench),
    measureShutdown('9.2', 'plain', bench),
    measureShutdown('8.4', 'crowded', bench),
    measureShutdown('9.2', 'crowded', bench),
  ])

const sites = {
  plain: { suffix: '', guests: 'twelve guests' },
  crowded: { suffix: ', 70 HA guests', guests: 'twelve guests, one of them paused, and 70 more HA guests on one node' },
}

async function measureShutdown(
  pve: NonNullable<SimOptions['pve']>,
  site: keyof typeof sites,
  bench: BenchInstallation,
): Promise<Figure> {
  const installation = await TestInstallation.start({ pve, speed: 0 })
  bench.defer(() => installation.close())
  const cut = await PowerCut.prepare(installation, prefix)
  bench.defer(() => cut.close())
  if (site === 'crowded') {
    await cut.site.crowd('pve1', { count: 70, shutdownSeconds: 45 })
    cut.site.halt('build', 'paused')
  }
  await installation.worker(prefix, cut.buildSettings())

  const { cluster } = installation.sim
  cluster.clock.setSpeed(1)
  const samples: Sample[] = []
  const sampler = setInterval(() => samples.push({ atMs: Date.now(), work: findWork(cluster) }), sampleIntervalMs)
  bench.defer(async () => clearInterval(sampler))

  cut.cutMains()
  const orderedAtMs = await until(async () => (await cut.readUpsState()).outage?.order?.atMs, 'the order')
  await until(cut.isClusterOff, 'all nodes to be off', endTimeoutMs)
  clearInterval(sampler)

  const seconds = sumSeconds(samples, orderedAtMs)
  const totalSeconds = Object.values(seconds).reduce((sum, part) => sum + part)
  const { resetNodes } = cut.site
  const killed = cut.site.listKilled()
  return {
    name: `cluster-shutdown ${pve}${sites[site].suffix}`,
    what: `from the order of the UPS rule until three nodes with Ceph and ${sites[site].guests} are off, on ${pve}: the time in which no guest, node or HA had anything to do`,
    unit: 'seconds',
    samples: 1,
    measured: { waiting: round(seconds.none), total: round(totalSeconds) },
    floor: { ha: round(seconds.ha), guests: round(seconds.guests), nodes: round(seconds.nodes) },
    target: `waiting < ${targetSeconds}; no guest killed; no node reset`,
    holds: seconds.none < targetSeconds && killed.length === 0 && resetNodes.length === 0,
    details: { killed, resetNodes },
  }
}

type Work = 'none' | 'ha' | 'guests' | 'nodes'

interface Sample {
  atMs: number
  work: Work
}

/** What Proxmox is doing that the shutdown cannot do without. In doubt the time counts as Quorum's. */
function findWork(cluster: SimCluster): Work {
  const { nodes } = cluster
  if (nodes.some(({ power }) => power === 'stopping')) return 'nodes'

  const isGuestStopping = nodes.some(({ tasks }) =>
    tasks.some(({ type, endtime }) => /^(qm|vz)shutdown$/.test(type) && endtime === undefined),
  )
  if (isGuestStopping) return 'guests'

  // HA acts in rounds of 10 s, on a command and on the guests that it is to ignore.
  const { ha } = nodes[0]!.config
  const isDisarming = ha.commands.length > 0 || ha.manager.disarm?.state === 'disarming'
  const areAllIgnored = [...ha.resources.values()].every(({ keys }) => keys.state === 'ignored')
  const isDropping = areAllIgnored && Object.keys(ha.manager.service_status ?? {}).length > 0
  return isDisarming || isDropping ? 'ha' : 'none'
}

function sumSeconds(samples: readonly Sample[], fromMs: number): Record<Work, number> {
  const seconds = { none: 0, ha: 0, guests: 0, nodes: 0 }
  let lastMs = fromMs
  for (const { atMs, work } of samples.filter((sample) => sample.atMs > fromMs)) {
    seconds[work] += (atMs - lastMs) / 1000
    lastMs = atMs
  }
  return seconds
}
