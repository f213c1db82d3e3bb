import { openReaders } from '../../../src/app/clusters.ts'
import { openIncidents } from '../../../src/app/features/incidents/incidents.ts'
import { startIncidentUpdaters } from '../../../src/app/features/incidents/updaters.ts'
import { startOncall } from '../../../src/app/features/oncall/oncall.ts'
import { startWatchers } from '../../../src/app/features/watch/watch.ts'
import { openRuntime } from '../../../src/app/runtime.ts'
import { isProgress } from '../../../src/engine/jobs/runs.ts'
import type { SimCluster } from '../../../src/simulator/model/model.ts'
import type { SimOptions } from '../../../src/simulator/sim.ts'
import { PowerCut } from '../../features/power/power-cut.ts'
import type { TestInstallation } from '../../fixtures/test-installation.ts'
import { listRepeatedEffects } from '../outcome.ts'
import { ProofInstallation, prefix } from '../proof-installation.ts'
import type { Scenario } from '../scenario.ts'
import { killOnceAt } from './kill.ts'

interface Story {
  pve: NonNullable<SimOptions['pve']>
  /**
   * `everywhere`: at each point. `sample`: at a few. `crash-loop`: at each point from the commands to the nodes until the mains
   * return, without the pause that an armed HA needs.
   */
  deaths: 'everywhere' | 'sample' | 'crash-loop'
}

const stories: Record<string, Story> = {
  '8.4': { pve: '8.4', deaths: 'everywhere' },
  '9.2': { pve: '9.2', deaths: 'everywhere' },
  '8.4, crash loop': { pve: '8.4', deaths: 'crash-loop' },
}
const sample: Story = { pve: '9.2', deaths: 'sample' }

/** A job that goes on after a kill passes some points by, which the next round then comes to. */
const maxRounds = 16
/** The sample is killed at one of so many points. */
const sampledEvery = 25
/** A job is ended after five deaths without a stored step, and the points of nodes or guests that it handles at once add up to more. */
const maxDeathsInRow = 4
/** Before 9.2, a node that is left without quorum resets itself after a minute. One takeover fits into that, and two do not. */
const pauseSeconds = 120
/** A job's own pauses are real, so a fast clock would stretch them beyond the minute of the watchdog. */
const slowSecondMs = 250

/**
 * The story of a power cut, in which the worker process dies right before and right after each decision that the UPS rule stores,
 * each step that the shutdown and the start store, and each change that they send.
 */
export const powerCut: Scenario = {
  name: 'power-cut',
  what: 'The worker is killed during a power cut and the restart',
  cases: async ({ short }) => (short ? ['sample'] : Object.keys(stories)),
  async run(name) {
    const story = stories[name] ?? sample
    const points: Points = { tried: new Set(), postponed: new Set() }
    const failures = new Set<string>()

    for (let round = 0; round < (story.deaths === 'everywhere' ? maxRounds : 1); round++) {
      const triedBefore = points.tried.size
      for (const fault of await runStory(story, points)) failures.add(`${name}: ${fault}`)
      if (points.tried.size === triedBefore) break
    }

    for (const point of points.postponed) if (!points.tried.has(point)) failures.add(`${name}: never came to ${point}`)
    return { points: points.tried.size, failures: [...failures] }
  },
}

interface Points {
  tried: Set<string>
  /** They came too soon after another death, and are left to a later round. */
  postponed: Set<string>
}

async function runStory(story: Story, points: Points): Promise<string[]> {
  let cut!: PowerCut
  const prepare = async (installation: TestInstallation) => {
    cut = await PowerCut.prepare(installation, prefix)
  }
  const proof = await ProofInstallation.open({ pve: story.pve }, prepare, () => cut.buildSettings({ poll: '500ms' }))
  const stopWatching = await startWatching(proof)

  try {
    const deaths = new Deaths(proof, story, points)

    cut.cutMains()
    await proof.runUntil('the shutdown', async () => {
      const { outage } = await cut.readUpsState()
      return outage?.stage === 'down' && cut.isClusterOff()
    })

    deaths.half = 'mains'
    cut.restoreMains()
    await proof.runUntil('the start', () => cut.findLastCard(proof.bot))
    await proof.runUntil('the end of the outage', async () => !(await cut.readUpsState()).outage)

    await proof.settle()
    const lastCard = (await cut.findLastCard(proof.bot))!
    return [
      ...(await cut.listFaults(proof.bot, lastCard, { allowsFencing: story.deaths === 'crash-loop' })),
      ...listRepeatedEffects(proof).map((call) => `sent twice: ${call}`),
      ...proof.faults.map((error) => `unexpected error: ${error}`),
    ]
  } finally {
    await stopWatching()
    await proof.close()
    await cut.close()
  }
}

/** Decides at which points of one round the worker dies. */
class Deaths {
  /** Both jobs have steps of the same names. */
  half: 'battery' | 'mains' = 'battery'
  readonly #cluster: SimCluster
  readonly #story: Story
  readonly #postponed: Set<string>
  #seenCount = 0
  #hasReachedNodes = false
  #lastDeathAtSeconds = -Infinity
  #hasJob = false
  #deathsInRow = 0

  constructor(proof: ProofInstallation, story: Story, { tried, postponed }: Points) {
    this.#cluster = proof.installation.sim.cluster
    this.#story = story
    this.#postponed = postponed

    killOnceAt(proof, tried, { isWanted: (point) => this.#decide(point), rename: (point) => this.#name(point) })
    proof.findSecondMs = () => (this.#isWatchdogAtRisk() ? slowSecondMs : 'usual')

    const { around } = proof
    proof.around = (what, proceed) => around(what, () => proceed().finally(() => this.#followJob(what)))
  }

  #followJob(stored: string): void {
    const isQueued = stored.startsWith('queue ') && !this.#hasJob
    if (isQueued || isProgress(stored)) this.#deathsInRow = 0
    if (isQueued) this.#hasJob = true
    if (stored === 'end') this.#hasJob = false
  }

  #name = (point: string): string => `${this.half}: ${point}`

  #decide(point: string): boolean {
    if (!this.#isInStory(point)) return false

    if (this.#isTooSoon()) {
      if (this.#story.deaths === 'everywhere') this.#postponed.add(this.#name(point))
      return false
    }

    this.#lastDeathAtSeconds = this.#cluster.clock.now()
    this.#deathsInRow++
    return true
  }

  #isInStory(point: string): boolean {
    if (this.#story.deaths === 'everywhere') return true
    if (this.#story.deaths === 'sample') return ++this.#seenCount % sampledEvery === 0

    // The phase `down` is the last thing that is stored before the commands.
    this.#hasReachedNodes ||= point.includes('record ["down"')
    return this.#hasReachedNodes && this.half === 'battery'
  }

  #isTooSoon(): boolean {
    if (this.#hasJob && this.#deathsInRow >= maxDeathsInRow) return true
    return this.#isWatchdogAtRisk() && this.#cluster.clock.now() < this.#lastDeathAtSeconds + pauseSeconds
  }

  /** Some nodes have their command, and others wait for it with HA armed. */
  #isWatchdogAtRisk(): boolean {
    const { pve, deaths } = this.#story
    if (pve !== '8.4' || deaths !== 'everywhere' || this.half !== 'battery') return false

    const runningCount = this.#cluster.nodes.filter(({ power }) => power === 'on').length
    return runningCount > 0 && runningCount < this.#cluster.nodes.length
  }
}

/** What a second worker process does meanwhile: it watches the cluster, opens incidents and delivers pages. */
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
