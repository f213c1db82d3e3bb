/**
 * A scenario of `npm run proof` that keeps killing the worker process during a simulated power cut.
 *
 * Mains power fails, Quorum's UPS rule shuts the cluster down, power returns, and Quorum starts the cluster again.
 * Along the way the worker is killed at "points": right before and right after each decision that the UPS rule stores,
 * each step that the two jobs store, and each change that they send to Proxmox. The cluster must still come back
 * correctly, and no change may be repeated unless that is harmless.
 */
import { openReaders } from '../../../src/app/clusters.ts'
import { openIncidents } from '../../../src/app/features/incidents/incidents.ts'
import { startIncidentUpdaters } from '../../../src/app/features/incidents/updaters.ts'
import { startOncall } from '../../../src/app/features/oncall/oncall.ts'
import { startWatchers } from '../../../src/app/features/watch/watch.ts'
import { openRuntime } from '../../../src/app/runtime.ts'
import { isProgress } from '../../../src/engine/jobs/job-store.ts'
import type { SimCluster } from '../../../src/simulator/model/model.ts'
import type { SimOptions } from '../../../src/simulator/sim.ts'
import { PowerCut } from '../../features/power/power-cut.ts'
import type { TestInstallation } from '../../fixtures/test-installation.ts'
import { listRepeatedEffects } from '../outcome.ts'
import { ProofInstallation, prefix } from '../proof-installation.ts'
import type { Scenario } from '../scenario.ts'
import { killOnceAt } from './kill.ts'

/** One variant of the scenario. */
interface Variant {
  /** The Proxmox version to simulate. */
  pve: NonNullable<SimOptions['pve']>
  /**
   * Where the worker is killed:
   * - `everywhere`: at every point.
   * - `sample`: at a few points.
   * - `crash-loop`: at every point from when the nodes get their shutdown commands until mains power returns, without
   *   the pause between kills that is needed while HA is armed (see `pauseSeconds`).
   */
  deaths: 'everywhere' | 'sample' | 'crash-loop'
}

const variants: Record<string, Variant> = {
  '8.4': { pve: '8.4', deaths: 'everywhere' },
  '9.2': { pve: '9.2', deaths: 'everywhere' },
  '8.4, crash loop': { pve: '8.4', deaths: 'crash-loop' },
}
const sample: Variant = { pve: '9.2', deaths: 'sample' }

/**
 * The maximum number of times that a variant is played. A job that resumes after a kill skips some points, so it takes
 * further rounds to reach them.
 */
const maxRounds = 16
/** In the `sample` variant, the worker is killed at one in this many points. */
const sampledEvery = 25
/**
 * How often in a row we kill a job that makes no progress. Quorum gives up on a job after five crashes without a stored
 * step, and a job that handles several nodes or guests in parallel has more points than that between two steps.
 */
const maxDeathsInRow = 4
/**
 * The minimum time between two kills while a watchdog could fire. Before Proxmox 9.2, a node that loses quorum resets
 * itself after a minute, which is enough time for one takeover by a new worker, but not for two.
 */
const pauseSeconds = 120
/**
 * How long a simulated second lasts while a watchdog could fire. A job's pauses take real time, so on a fast simulated
 * clock they would outlast the watchdog's minute.
 */
const slowSecondMs = 250

/** The `power-cut` scenario. It replays a variant until a round finds no new point to kill the worker at. */
export const powerCut: Scenario = {
  name: 'power-cut',
  what: 'The worker is killed during a power cut and the restart',
  cases: async ({ short }) => (short ? ['sample'] : Object.keys(variants)),
  async run(name) {
    const variant = variants[name] ?? sample
    const points: Points = { tried: new Set(), postponed: new Set() }
    const failures = new Set<string>()

    for (let round = 0; round < (variant.deaths === 'everywhere' ? maxRounds : 1); round++) {
      const triedBefore = points.tried.size
      for (const fault of await runRound(variant, points)) failures.add(`${name}: ${fault}`)
      if (points.tried.size === triedBefore) break
    }

    for (const point of points.postponed) if (!points.tried.has(point)) failures.add(`${name}: never came to ${point}`)
    return { points: points.tried.size, failures: [...failures] }
  },
}

interface Points {
  /** The points at which the worker has been killed, in all rounds so far. */
  tried: Set<string>
  /** The points that came too soon after another kill, and are left for a later round. */
  postponed: Set<string>
}

/** Plays one power cut from the mains failure to the restarted cluster, and returns everything that went wrong. */
async function runRound(variant: Variant, points: Points): Promise<string[]> {
  let cut!: PowerCut
  const prepare = async (installation: TestInstallation) => {
    cut = await PowerCut.prepare(installation, prefix)
  }
  const proof = await ProofInstallation.open({ pve: variant.pve }, prepare, () => cut.buildSettings({ poll: '500ms' }))
  const stopWatching = await startWatching(proof)

  try {
    const kills = new KillSchedule(proof, variant, points)

    cut.cutMains()
    await proof.runUntil('the shutdown', async () => {
      const { outage } = await cut.readUpsState()
      return outage?.stage === 'down' && cut.isClusterOff()
    })

    kills.half = 'mains'
    cut.restoreMains()
    await proof.runUntil('the start', () => cut.findLastCard(proof.bot))
    await proof.runUntil('the end of the outage', async () => !(await cut.readUpsState()).outage)

    await proof.settle()
    const lastCard = (await cut.findLastCard(proof.bot))!
    return [
      ...(await cut.listFaults(proof.bot, lastCard, { allowsFencing: variant.deaths === 'crash-loop' })),
      ...listRepeatedEffects(proof).map((call) => `sent twice: ${call}`),
      ...proof.faults.map((error) => `unexpected error: ${error}`),
    ]
  } finally {
    await stopWatching()
    await proof.close()
    await cut.close()
  }
}

/** Decides at which points of one round the worker is killed, and installs the hooks that kill it. */
class KillSchedule {
  /**
   * Whether mains power is still off or has returned. This goes into a point's name, because the shutdown job and the
   * start job have steps with the same names.
   */
  half: 'battery' | 'mains' = 'battery'
  readonly #cluster: SimCluster
  readonly #variant: Variant
  readonly #postponed: Set<string>
  #seenCount = 0
  #hasReachedNodes = false
  #lastDeathAtSeconds = -Infinity
  #hasJob = false
  #deathsInRow = 0

  constructor(proof: ProofInstallation, variant: Variant, { tried, postponed }: Points) {
    this.#cluster = proof.installation.sim.cluster
    this.#variant = variant
    this.#postponed = postponed

    killOnceAt(proof, tried, {
      isWanted: (point) => this.#shouldKillAt(point),
      rename: (point) => this.#qualifyPoint(point),
    })
    proof.findSecondMs = () => (this.#isWatchdogAtRisk() ? slowSecondMs : 'usual')

    const { around } = proof
    proof.around = (what, proceed) => around(what, () => proceed().finally(() => this.#trackJob(what)))
  }

  /** Tracks whether a job is under way, and resets the count of kills when a job is queued or makes progress. */
  #trackJob(stored: string): void {
    const isQueued = stored.startsWith('queue ') && !this.#hasJob
    if (isQueued || isProgress(stored)) this.#deathsInRow = 0
    if (isQueued) this.#hasJob = true
    if (stored === 'end') this.#hasJob = false
  }

  #qualifyPoint = (point: string): string => `${this.half}: ${point}`

  /** Returns whether to kill the worker at this point, and records the kill or the postponement. */
  #shouldKillAt(point: string): boolean {
    if (!this.#isInVariant(point)) return false

    if (this.#isTooSoon()) {
      if (this.#variant.deaths === 'everywhere') this.#postponed.add(this.#qualifyPoint(point))
      return false
    }

    this.#lastDeathAtSeconds = this.#cluster.clock.now()
    this.#deathsInRow++
    return true
  }

  #isInVariant(point: string): boolean {
    if (this.#variant.deaths === 'everywhere') return true
    if (this.#variant.deaths === 'sample') return ++this.#seenCount % sampledEvery === 0

    // The phase `down` is the last thing that is stored before the nodes get their shutdown commands.
    this.#hasReachedNodes ||= point.includes('record ["down"')
    return this.#hasReachedNodes && this.half === 'battery'
  }

  #isTooSoon(): boolean {
    if (this.#hasJob && this.#deathsInRow >= maxDeathsInRow) return true
    return this.#isWatchdogAtRisk() && this.#cluster.clock.now() < this.#lastDeathAtSeconds + pauseSeconds
  }

  /**
   * Returns whether some nodes have begun to shut down while others are still on with HA armed, so that their watchdogs
   * could reset them. This only applies to the Proxmox 8.4 variant that kills at every point.
   */
  #isWatchdogAtRisk(): boolean {
    const { pve, deaths } = this.#variant
    if (pve !== '8.4' || deaths !== 'everywhere' || this.half !== 'battery') return false

    const runningCount = this.#cluster.nodes.filter(({ power }) => power === 'on').length
    return runningCount > 0 && runningCount < this.#cluster.nodes.length
  }
}

/**
 * Starts the parts that a second worker process would keep running: watching the cluster, opening incidents and paging
 * whoever is on call. Returns a function that stops them.
 */
async function startWatching(proof: ProofInstallation): Promise<() => Promise<void>> {
  const { clock } = proof.installation.sim.cluster
  const parts = await proof.readWorkerParts()
  const labTime = () => clock.now() * 1000
  const runtime = await openRuntime({ ...parts, labTime, name: 'watcher' })

  const readers = openReaders(runtime)
  const watchers = startWatchers(runtime, parts.config, readers)
  const updaters = startIncidentUpdaters(runtime, readers, false)
  const oncall = startOncall(runtime, openIncidents(runtime, false))

  return async () => {
    await Promise.all([watchers.close(), oncall.close(), ...updaters.map((updater) => updater.stop())])
    await runtime.close()
  }
}
