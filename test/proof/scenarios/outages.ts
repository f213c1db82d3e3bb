/**
 * A scenario of `npm run proof` that checks Quorum's incident messages (cards) during random node failures.
 *
 * Each seed builds a simulated cluster of 2, 3 or 5 nodes, cuts and restores their power and network at random, and
 * finally repairs everything. No card may contradict what the simulator is doing, and every guest that the failures
 * left stopped must get a Start button.
 */
import { createRandom, type Random } from '../../../src/simulator/base/random.ts'
import type { SimNode } from '../../../src/simulator/model/model.ts'
import { CardChecker } from '../../features/incidents/card-checker.ts'
import { type Fault, type LabGuest, OutageLab } from '../../features/incidents/outage-lab.ts'
import type { Scenario } from '../scenario.ts'

/** The `outages` scenario. Each case is a range of seeds, and each seed counts as one point in the results. */
export const outages: Scenario = {
  name: 'outages',
  what: 'Nodes lose power or network at random',
  // The short run includes four seeds for special situations. In 14 and 668, a node resets itself and rejoins the
  // quorum before any poll has seen it missing. In 35, a node fails a minute after quorum was lost. In 862, a guest
  // runs on a disconnected node between two downtimes.
  cases: async ({ short }) =>
    short
      ? ['seeds 1 to 9', 'seeds 14 to 14', 'seeds 35 to 35', 'seeds 668 to 668', 'seeds 862 to 862']
      : Array.from({ length: 20 }, (_, i) => `seeds ${i * 50 + 1} to ${i * 50 + 50}`),
  async run(name) {
    const [first = 0, last = 0] = name.match(/\d+/g)!.map(Number)
    const failures: string[] = []
    for (let seed = first; seed <= last; seed++) failures.push(...(await runSequence(seed)))
    return { points: last - first + 1, failures }
  },
}

/**
 * The possible waits after each round of faults. They lie around the times at which something happens to a failed node:
 * its watchdog fires, its HA locks expire, and Proxmox forgets the names of its guests.
 */
const waitsSeconds = [10, 20, 45, 60, 70, 130, 200, 320]

const pick = <T>(random: Random, items: readonly T[]) => items[random.int(items.length)]!

/**
 * Plays the faults that `seed` determines. Returns the first failure with the steps that led to it, or an empty array
 * if all checks passed.
 */
async function runSequence(seed: number): Promise<string[]> {
  const random = createRandom(seed)
  const nodeCount = [2, 3, 5][seed % 3]!
  const guests = Array.from({ length: 5 }, (_, i): LabGuest => {
    const start = pick(random, ['ha', 'ha', 'by hand', 'by hand', 'never'] as const)
    return { vmid: 100 + i, name: `guest${i}`, node: `pve${1 + random.int(nodeCount)}`, start }
  })
  const pollSeconds = pick(random, [2, 4, 4, 4])
  const lab = await OutageLab.start({ nodeCount, guests, pollSeconds, reachesCutNodes: random.int(2) === 0 })
  const checker = new CardChecker(lab, guests)
  lab.afterPoll = () => checker.check()
  const steps: string[] = []
  // Play two to five rounds. Each changes the state of one to three nodes, may restart the worker, and then waits.
  for (let roundsLeft = 2 + random.int(4); roundsLeft > 0; roundsLeft--) {
    for (const node of random.shuffle(lab.sim.nodes).slice(0, pick(random, [1, 1, 2, 3]))) {
      const fault = nextFault(node, random)
      lab.apply(fault, node.name)
      steps.push(`${fault} ${node.name}`)
    }
    if (random.int(5) === 0) lab.restartWorker()
    const seconds = pick(random, waitsSeconds)
    steps.push(`${seconds} s`)
    await lab.pass(seconds)
  }
  const unresolved = await repair(lab, guests)
  return [...checker.failures, ...unresolved]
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
 * Repairs all nodes and starts each stopped guest for which a card has a Start button. Returns the guests that are
 * still stopped and the incidents that are still open after 15 simulated minutes.
 */
async function repair(lab: OutageLab, guests: readonly LabGuest[]): Promise<string[]> {
  const nodes = lab.sim.nodes.map(({ name }) => name)
  lab.apply('healNetwork', ...nodes)
  lab.apply('powerOn', ...nodes)
  const deadline = lab.now() + 15 * 60_000
  await lab.pass(60)
  for (;;) {
    await lab.pass(20)
    const cards = lab.incidents.filter(({ state }) => state !== 'resolved').map((incident) => lab.card(incident))
    const stopped = guests.filter(({ vmid, start }) => start !== 'never' && !lab.runningOn(vmid))
    const unresolved = [
      ...stopped.map(({ name }) => `${name} stays stopped`),
      ...cards.map(({ title }) => `"${title}" stays open`),
    ]
    if (unresolved.length === 0 || lab.now() > deadline) return unresolved
    const buttons = cards.flatMap(({ actions = [] }) => actions.map(({ id }) => id))
    for (const { vmid } of stopped) if (buttons.includes(`run.vm.start.${vmid}`)) await lab.startGuest(vmid)
  }
}
