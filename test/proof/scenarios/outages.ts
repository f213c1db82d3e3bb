/**
 * A scenario of `npm run proof` that checks Quorum's incident messages (cards) during random node failures.
 *
 * Each seed builds a simulated cluster of 2, 3 or 5 nodes, cuts and restores their power and network at random, and
 * finally repairs everything. No card may contradict what the simulator is doing, and every guest that the failures
 * left stopped must get a Start button.
 *
 * Every seed is played a second time, in which Quorum is also stopped for 10 s to 5 min and incidents are handed over.
 * No stated duration may exclude the true one, and nobody may be alerted about a failure that was over.
 */
import { createRandom, type Random } from '../../../src/simulator/base/random.ts'
import type { SimNode } from '../../../src/simulator/model/model.ts'
import { CardChecker } from '../../features/incidents/card-checker.ts'
import { NightShift } from '../../features/incidents/oncall/night-shift.ts'
import { type Fault, type LabGuest, OutageLab } from '../../features/incidents/outage-lab.ts'
import type { Scenario } from '../scenario.ts'

/** The `outages` scenario. Each case is a range of seeds, and each play of a seed counts as one point. */
export const outages: Scenario = {
  name: 'outages',
  what: 'Nodes lose power or network at random, and Quorum is stopped',
  // The short run includes seven seeds for special situations. In 14 and 668, a node resets itself and rejoins the
  // quorum before any poll has seen it missing. In 35, a node fails a minute after quorum was lost. In 862, a guest
  // runs on a disconnected node between two downtimes. In 299, a downtime that began while Quorum was stopped is
  // copied to a later incident. In 512, a guest runs without quorum while Quorum is stopped. In 586, HA ends the
  // fencing of a node that is already back.
  cases: async ({ short }) =>
    short
      ? ['seeds 1 to 2', ...[14, 35, 299, 512, 586, 668, 862].map((seed) => `seeds ${seed} to ${seed}`)]
      : Array.from({ length: 20 }, (_, i) => `seeds ${i * 50 + 1} to ${i * 50 + 50}`),
  async run(name) {
    const [first = 0, last = 0] = name.match(/\d+/g)!.map(Number)
    const failures: string[] = []
    for (let seed = first; seed <= last; seed++) {
      failures.push(...(await runSequence(seed, 'watching')), ...(await runSequence(seed, 'with-stops')))
    }
    return { points: 2 * (last - first + 1), failures }
  },
}

/**
 * The possible waits after each round of faults. They lie around the times at which something happens to a failed node:
 * its watchdog fires, its HA locks expire, and Proxmox forgets the names of its guests.
 */
const waitsSeconds = [10, 20, 45, 60, 70, 130, 200, 320]

const stopsSeconds = [10, 20, 40, 90, 150, 210, 300]

const pick = <T>(random: Random, items: readonly T[]) => items[random.int(items.length)]!

/**
 * Plays the faults that `seed` determines. Returns the first failure with the steps that led to it, or an empty array
 * if all checks passed.
 */
async function runSequence(seed: number, mode: 'watching' | 'with-stops'): Promise<string[]> {
  const random = createRandom(seed)
  const nodeCount = [2, 3, 5][seed % 3]!
  const guests = Array.from({ length: 5 }, (_, i): LabGuest => {
    const start = pick(random, ['ha', 'ha', 'by hand', 'by hand', 'never'] as const)
    return { vmid: 100 + i, name: `guest${i}`, node: `pve${1 + random.int(nodeCount)}`, start }
  })
  const pollSeconds = pick(random, [2, 4, 4, 4])
  const lab = await OutageLab.start({ nodeCount, guests, pollSeconds, reachesCutNodes: random.int(2) === 0 })
  const checker = new CardChecker(lab, guests)
  const shift = new NightShift(lab, checker)
  const steps: string[] = []
  let startedAt = 0
  lab.afterPoll = () => {
    checker.check({ isCatchingUp: lab.now() - startedAt < 12_000 })
    return shift.notify()
  }

  // Draw the stops separately, so that both plays of a seed have the same clusters and waits.
  const stopRandom = createRandom(-seed)
  /** May hand the open incidents over, and may stop Quorum. The next faults have been applied and not yet noticed. */
  async function mayStop() {
    if (mode === 'watching') return
    if (stopRandom.int(3) === 0) {
      shift.handOver()
      steps.push('handover')
    }
    if (stopRandom.int(2) === 0) return

    const seconds = pick(stopRandom, stopsSeconds)
    steps.push(`stopped ${seconds} s`)
    for (let left = seconds; left > 0; left -= 2) {
      await lab.passStopped(2)
      checker.observe()
    }
    startedAt = lab.now()
    await shift.notify()
  }

  // Play two to five rounds. Each changes the state of one to three nodes, may restart the worker, and then waits.
  for (let roundsLeft = 2 + random.int(4); roundsLeft > 0; roundsLeft--) {
    for (const node of random.shuffle(lab.sim.nodes).slice(0, pick(random, [1, 1, 2, 3]))) {
      const fault = nextFault(node, random)
      lab.apply(fault, node.name)
      steps.push(`${fault} ${node.name}`)
    }
    if (random.int(5) === 0) lab.restartWorker()
    await mayStop()
    const seconds = pick(random, waitsSeconds)
    steps.push(`${seconds} s`)
    await lab.pass(seconds)
  }

  const nodes = lab.sim.nodes.map(({ name }) => name)
  lab.apply('healNetwork', ...nodes)
  lab.apply('powerOn', ...nodes)
  steps.push('repair')
  await mayStop()
  const unresolved = await startStoppedGuests(lab, guests)
  return [...checker.failures, ...shift.failures, ...unresolved]
    .slice(0, 1)
    .map((failure) => `seed ${seed} (${steps.join(', ')}): ${failure}`)
}

/** Picks the next thing to happen to a node, which may also be a repair. */
function nextFault({ power, network }: SimNode, random: Random): Fault {
  if (power === 'off') return 'powerOn'
  return pick<Fault>(
    random,
    network === 'cut' ? ['healNetwork', 'healNetwork', 'cutPower'] : ['cutPower', 'cutNetwork'],
  )
}

/**
 * Starts each stopped guest for which a card has a Start button. Returns the guests that are still stopped and the
 * incidents that are still open after 15 simulated minutes.
 */
async function startStoppedGuests(lab: OutageLab, guests: readonly LabGuest[]): Promise<string[]> {
  const deadline = lab.now() + 15 * 60_000
  await lab.pass(60)
  for (;;) {
    await lab.pass(20)
    const incidents = lab.incidents.filter(({ state }) => state !== 'resolved')
    const stopped = guests.filter(({ vmid, start }) => start !== 'never' && !lab.runningOn(vmid))
    const unresolved = [
      ...stopped.map(({ name }) => `${name} stays stopped`),
      ...incidents.map((incident) => `"${lab.card(incident).title}" stays open`),
    ]
    if (unresolved.length === 0 || lab.now() > deadline) return unresolved
    const offered = incidents.flatMap((incident) => lab.listButtonCommands(incident)).flatMap(listStartedVmids)
    for (const { vmid } of stopped) if (offered.includes(vmid)) await lab.startGuest(vmid)
  }
}

/** Returns the VMIDs in `vm start 100` or `vm start vmids:100,101`, and none for any other command. */
function listStartedVmids(line: string): number[] {
  const vmids = /^vm start (?:vmids:)?([\d,]+)$/.exec(line)?.[1]
  return vmids?.split(',').map(Number) ?? []
}
