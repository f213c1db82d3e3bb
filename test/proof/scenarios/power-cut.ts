import { openReaders } from '../../../src/app/clusters.ts'
import { openIncidents } from '../../../src/app/incidents.ts'
import { startOncall } from '../../../src/app/oncall.ts'
import { openRuntime } from '../../../src/app/runtime.ts'
import { startWatchers } from '../../../src/app/watch.ts'
import { startIncidentUpdaters } from '../../../src/app/worker/incidents.ts'
import type { SimNode } from '../../../src/simulator/model.ts'
import type { SimOptions } from '../../../src/simulator/sim.ts'
import { PowerCut } from '../../features/power/power-cut.ts'
import type { TestInstallation } from '../../fixtures/test-installation.ts'
import { listRepeatedEffects } from '../outcome.ts'
import { ProofInstallation, prefix } from '../proof-installation.ts'
import type { Scenario } from '../scenario.ts'
import { killOnceAt } from './kill.ts'

type Version = NonNullable<SimOptions['pve']>

/** A job that goes on after a kill passes some points by, which the next round then comes to. */
const mostRounds = 3
/** The sample is killed at one of so many points. */
const sampledEvery = 25
const slowSecondMs = 250

/**
 * The story of a power cut, in which the worker process dies right before and right after each decision that the UPS rule stores,
 * each step that the shutdown and the start store, and each change that they send.
 */
export const powerCut: Scenario = {
  name: 'power-cut',
  what: 'Mains fail and return for three nodes with Ceph and twelve guests, on 8.4 and 9.2, with the worker killed before and after each stored step and each change of the UPS rule, the shutdown and the start',
  cases: async ({ short }) => (short ? ['9.2, sample'] : ['8.4', '9.2']),
  async run(name) {
    const [pve, sample] = name.split(', ') as [Version, string?]
    const tried = new Set<string>()
    let seenCount = 0
    const isWanted = () => sample === undefined || ++seenCount % sampledEvery === 0

    const failures = new Set<string>()
    for (let round = 0; round < (sample ? 1 : mostRounds); round++) {
      const triedBefore = tried.size
      for (const fault of await runStory(pve, tried, isWanted)) failures.add(`${pve}: ${fault}`)
      if (tried.size === triedBefore) break
    }
    return { points: tried.size, failures: [...failures] }
  },
}

async function runStory(pve: Version, tried: Set<string>, isWanted: () => boolean): Promise<string[]> {
  let cut!: PowerCut
  const prepare = async (installation: TestInstallation) => {
    cut = await PowerCut.prepare(installation, prefix)
  }
  const proof = await ProofInstallation.open({ pve }, prepare, () => cut.buildSettings({ poll: '500ms' }))
  const stopWatching = await startWatching(proof)

  try {
    // Both jobs have steps of the same names.
    let half = 'battery'
    const atNodes = new DeathAtNodes(proof.installation.sim.cluster.nodes)
    killOnceAt(proof, tried, {
      isWanted: (point) => isWanted() && atNodes.admit(point),
      rename: (what) => `${half}: ${what}`,
    })
    if (pve === '8.4') atNodes.follow(proof)

    cut.cutMains()
    await proof.runUntil('the shutdown', async () => {
      const { outage } = await cut.readUpsState()
      return outage?.stage === 'down' && cut.isClusterOff()
    })

    half = 'mains'
    cut.restoreMains()
    await proof.runUntil('the start', async () => {
      const { outage } = await cut.readUpsState()
      return outage?.order?.kind === 'start' && cut.findLastCard(proof.bot)
    })
    await proof.runUntil('the end of the outage', async () => !(await cut.readUpsState()).outage)

    await proof.settle()
    return [
      ...(await cut.listFaults(proof.bot, (await cut.findLastCard(proof.bot))!)),
      ...listRepeatedEffects(proof).map((call) => `sent twice: ${call}`),
      ...proof.faults.map((error) => `unexpected error: ${error}`),
    ]
  } finally {
    await stopWatching()
    await proof.close()
    await cut.close()
  }
}

/**
 * Before 9.2, HA stays armed, so a node that is left without quorum for a minute resets itself. One takeover fits into that minute
 * and several do not. So the worker dies only once while the nodes get their command: at one of the commands, on a slower clock.
 */
class DeathAtNodes {
  readonly #nodes: readonly SimNode[]
  #stage: 'before' | 'commanding' | 'killed' | 'after' = 'before'

  constructor(nodes: readonly SimNode[]) {
    this.#nodes = nodes
  }

  /** The phase `down` is the last thing that is stored before the commands. */
  follow(proof: ProofInstallation): void {
    const { around } = proof
    proof.around = (what, proceed) => {
      if (this.#stage === 'before' && what.startsWith('record ["down"')) this.#stage = 'commanding'
      return around(what, proceed)
    }
    proof.findSecondMs = () => (this.#checkRisk() ? slowSecondMs : 'usual')
  }

  admit(point: string): boolean {
    if (!this.#checkRisk()) return true
    if (this.#stage === 'killed' || !/POST \/nodes\/\w+\/status /.test(point)) return false

    this.#stage = 'killed'
    return true
  }

  #checkRisk(): boolean {
    if (this.#nodes.every(({ power }) => power !== 'on')) this.#stage = 'after'
    return this.#stage === 'commanding' || this.#stage === 'killed'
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
