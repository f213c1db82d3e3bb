import { createRandom, type Random } from '../../../src/simulator/base/random.ts'
import type { SimNode } from '../../../src/simulator/model/model.ts'
import { CardChecker } from '../../features/incidents/card-checker.ts'
import { type Fault, type LabGuest, OutageLab } from '../../features/incidents/outage-lab.ts'
import type { Scenario } from '../scenario.ts'

/**
 * No incident card may contradict the simulator, and every stopped guest must get a Start button. A point is a seeded
 * sequence of faults on 2, 3 or 5 nodes.
 */
export const outages: Scenario = {
  name: 'outages',
  what: 'Nodes lose power or network at random',
  // In 14 and 668, a node resets itself and votes again before a reading has missed it.
  // In 862, a guest runs on a node that is cut off, between two downtimes.
  cases: async ({ short }) =>
    short
      ? ['seeds 1 to 9', 'seeds 14 to 14', 'seeds 668 to 668', 'seeds 862 to 862']
      : Array.from({ length: 20 }, (_, i) => `seeds ${i * 50 + 1} to ${i * 50 + 50}`),
  async run(name) {
    const [first = 0, last = 0] = name.match(/\d+/g)!.map(Number)
    const failures: string[] = []
    for (let seed = first; seed <= last; seed++) failures.push(...(await runSequence(seed)))
    return { points: last - first + 1, failures }
  },
}

/** Around the times at which something happens: the watchdog, the expiry of HA's locks, and the loss of names. */
const waitsSeconds = [10, 20, 45, 60, 70, 130, 200, 320]

const pick = <T>(random: Random, items: readonly T[]) => items[random.int(items.length)]!

/** Returns the first failure, with the steps that led to it. */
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
  for (let left = 2 + random.int(4); left > 0; left--) {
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
  const remains = await repair(lab, guests)
  return [...checker.failures, ...remains]
    .slice(0, 1)
    .map((failure) => `seed ${seed} (${steps.join(', ')}): ${failure}`)
}

function nextFault({ power, network }: SimNode, random: Random): Fault {
  if (power === 'off') return 'powerOn'
  return pick<Fault>(
    random,
    network === 'cut' ? ['healNetwork', 'healNetwork', 'cutPower'] : ['cutPower', 'cutNetwork'],
  )
}

/** Repairs all nodes and starts what the cards offer to start. Returns what is still wrong a quarter of an hour later. */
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
    const remains = [
      ...stopped.map(({ name }) => `${name} stays stopped`),
      ...cards.map(({ title }) => `"${title}" stays open`),
    ]
    if (remains.length === 0 || lab.now() > deadline) return remains
    const buttons = cards.flatMap(({ actions = [] }) => actions.map(({ id }) => id))
    for (const { vmid } of stopped) if (buttons.includes(`run.vm.start.${vmid}`)) await lab.startGuest(vmid)
  }
}
