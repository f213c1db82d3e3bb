import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { createRandom } from '../../src/simulator/base/random.ts'
import { inWholeRun } from '../sample.ts'
import { prepareExamples } from './fixtures/example-cluster.ts'
import { CommandHarness, catalogue } from './fixtures/harness.ts'
import { readEachOnce } from './fixtures/read-each-once.ts'

const seeds = [1, 2, ...inWholeRun(3, 4, 5, 6)]

let harness: CommandHarness

/**
 * Lists with one row have only one order, so the cluster gets storages on several nodes and hosts with several
 * addresses.
 */
async function addUnsortedLists({ proxmox, sim }: CommandHarness): Promise<void> {
  await proxmox.updateStorage('local-lvm', { nodes: 'pve1,pve2,pve3' })
  await proxmox.createStorage({ storage: 'spare', type: 'dir', path: '/mnt/spare', nodes: 'pve1,pve2,pve3' })
  addAddresses(sim.cluster.nodes)
}

function addAddresses(nodes: CommandHarness['sim']['cluster']['nodes']): void {
  for (const [index, { interfaces }] of nodes.entries()) {
    for (const network of [7, 8]) {
      const address = `10.${network}.0.${index + 1}`
      interfaces.push({ iface: `vmbr${network}`, type: 'bridge', active: 1, address, cidr: `${address}/24` })
    }
  }
}

beforeAll(async () => {
  harness = await CommandHarness.open()
  await prepareExamples(harness.sim.cluster, harness.proxmox)
  await addUnsortedLists(harness)
  harness.incidents.begin('i-4f2a9c', { kind: 'node.lost', node: 'pve3' })
  harness.incidents.begin('i-77b1e0', { kind: 'storage.lost', storage: 'nas', node: 'pve1' })
  harness.incidents.begin('i-0ver00', { kind: 'guest.restarted', guest: 'vm:101', node: 'pve1' })
  await stopTime(harness)
})
afterAll(() => harness.close())

/** From here on only the order of Proxmox's answers differs between two plans. */
async function stopTime({ sim, services }: CommandHarness): Promise<void> {
  sim.cluster.clock.setSpeed(0)
  await sim.cluster.clock.advance(11)
  const nowMs = Date.now()
  Object.assign(services, { now: () => nowMs })
}

/** The hash of the plan and what its card shows. */
async function planOf(on: CommandHarness, line: string) {
  const { services, enqueued } = on
  const jobCount = enqueued.length
  const { key, title, text, fields, error } = await on.say(line, 'admin')
  const hash = (await services.pendingOrders.find(key))?.plan ?? enqueued[jobCount]?.plan
  return { hash, title, text, fields, error }
}

type Plan = Awaited<ReturnType<typeof planOf>>

/**
 * Plans all lines once for each seed, with one order of each answer. By line: its first plan, a repetition, and one for
 * each seed.
 */
async function planInEveryOrder(on: CommandHarness, lines: string[]): Promise<Map<string, Plan[]>> {
  const plansByLine = new Map(lines.map((line): [string, Plan[]] => [line, []]))

  async function planAll(): Promise<void> {
    const sendEveryRead = readEachOnce(on)
    for (const [line, plans] of plansByLine) plans.push(await planOf(on, line))
    sendEveryRead()
  }

  await planAll()
  await planAll()
  for (const seed of seeds) {
    on.sim.cluster.hashOrder = createRandom(seed)
    await planAll()
  }
  return plansByLine
}

function expectOnePlan([first, repeated, ...seeded]: Plan[]): void {
  expect(first!.hash, JSON.stringify(first)).toBeDefined()
  expect(repeated, 'repeated').toEqual(first)
  for (const [index, seed] of seeds.entries()) expect(seeded[index], `seed ${seed}`).toEqual(first)
}

const exampleLines = catalogue.entries
  .filter(({ path, file }) => path === file)
  .flatMap(({ command }) => command.examples.filter(({ plans }) => plans).map(({ input }) => input))

describe('in whatever order Proxmox answers', () => {
  const lines = [...exampleLines, 'storage update spare content:iso', 'storage remove spare']
  let plansByLine: Map<string, Plan[]>
  beforeAll(async () => {
    plansByLine = await planInEveryOrder(harness, lines)
  })

  test.each(lines)('%s has the same plan', (line) => expectOnePlan(plansByLine.get(line)!))
})

test('cluster create on a host with several addresses has the same plan in whatever order Proxmox answers', async ({
  onTestFinished,
}) => {
  const lone = await CommandHarness.open({ scenario: 'empty' })
  onTestFinished(() => lone.close())
  lone.hasRootWorker = true
  addAddresses(lone.sim.cluster.nodes)
  await stopTime(lone)
  const [plans] = (await planInEveryOrder(lone, ['cluster create lab'])).values()
  expectOnePlan(plans!)
})

test('a plan gets another hash when a storage gets other nodes', async () => {
  const before = await planOf(harness, 'storage remove spare')
  await harness.proxmox.updateStorage('spare', { nodes: 'pve1,pve2' })
  expect((await planOf(harness, 'storage remove spare')).hash).not.toBe(before.hash)
})
