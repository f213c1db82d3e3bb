import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { cutPower } from '../../src/simulator/endpoints/nodes/node-power.ts'
import { addOddStates } from '../../src/simulator/odd/odd-states.ts'
import { sample } from '../sample.ts'
import { exampleLines, examplesAbout, SuggestionWalk } from './dead-ends.ts'
import { prepareExamples } from './fixtures/example-cluster.ts'
import { runJob } from './fixtures/ha-harness.ts'
import { CommandHarness } from './fixtures/harness.ts'
import { freezeCluster, readEachOnce } from './fixtures/read-each-once.ts'

let harness: CommandHarness
let oddGuests: { vmid: number; node: string }[]

beforeAll(async () => {
  harness = await CommandHarness.open({ grant: 'setup-with-screens' })
  const { cluster } = harness.sim
  await prepareExamples(cluster, harness.proxmox)
  // The odd states come last: while the clock runs fast, a node with HA guests would reset itself on a busy machine.
  cluster.clock.setSpeed(0)
  addOddStates(cluster)
  await cluster.clock.advance(60)
  oddGuests = [...cluster.nodes[0]!.config.guests.values()]
    .filter(({ vmid }) => vmid >= 300)
    .map(({ vmid, node }) => ({ vmid, node }))
})
afterAll(() => harness.close())

async function expectNoDeadEnd(allLines: string[]) {
  readEachOnce(harness)
  for (const language of ['en', 'es']) {
    // Forget the drafts that the previous walk created, so that each walk gets the same suggestions.
    for (const { name } of await harness.drafts.list()) await harness.drafts.forget('main', name)

    const lines = sample(allLines, { oneIn: 12, salt: `${language} ${expect.getState().currentTestName}` })
    const walk = new SuggestionWalk(harness, language)
    for (const line of lines) await walk.follow(line)
    expect([...walk.faults], language).toEqual([])
    expect(harness.reported).toEqual([])
    expect(walk.cards.size).toBeGreaterThan(new Set(lines).size)
  }
}

test('no example leads to a dead end on an odd cluster', () => expectNoDeadEnd(exampleLines))

test('nor does any command about an odd guest', () => expectNoDeadEnd(oddGuests.flatMap(examplesAbout)))

const onThirdNode = () => oddGuests.filter(({ node }) => node === 'pve3').flatMap(examplesAbout)

test('nor while a node sends no statistics', async () => {
  harness.sim.cluster.nodes[2]!.reporting = false
  await expectNoDeadEnd([...exampleLines.filter((line) => /pve3|list|status/.test(line)), ...onThirdNode()])
})

test('nor while a node is off', async () => {
  const { cluster } = harness.sim
  cutPower(cluster, cluster.nodes[2]!)
  await cluster.clock.advance(600)
  await expectNoDeadEnd([...exampleLines, ...onThirdNode()])
})

// The walk runs no job, so it can't check a suggestion that needs the result of another.
test('the migration that is suggested after a clone is accepted once the clone exists', async () => {
  const own = await CommandHarness.open()
  onTestFinished(() => own.close())
  await prepareExamples(own.sim.cluster, own.proxmox)
  const { error } = await own.say('vm clone debian-12-template name:web8 node:pve2', 'admin')
  const migration = /`(vm migrate .+)`/.exec(error!.says)![1]!

  await own.say(error!.hint!, 'admin')
  await runJob(own, own.enqueued.at(-1)!)
  await freezeCluster(own)

  const card = await own.say(migration, 'admin')
  expect(card.error).toBeUndefined()
  expect(['queued', 'waiting']).toContain(card.state)
})
