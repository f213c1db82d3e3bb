import { afterAll, beforeAll, expect, test } from 'vitest'
import { replan } from '../../src/orders/replan.ts'
import { sample } from '../sample.ts'
import { prepareExamples } from './fixtures/example-cluster.ts'
import { CommandHarness, catalogue } from './fixtures/harness.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await CommandHarness.open()
  harness.services.approvals = () => 0
  await prepareExamples(harness.sim.cluster, harness.proxmox)
})
afterAll(() => harness.close())

test('no example that is scheduled asks again on a cluster that nobody has changed', async () => {
  const commands = catalogue.entries.filter(({ path, file }) => path === file).map(({ command }) => command)
  const changes = commands.flatMap(({ examples }) => examples).filter(({ plans }) => plans)
  const inputs = sample(
    changes.map(({ input }) => input),
    { oneIn: 3, salt: 'scheduled' },
  )
  for (const input of inputs) {
    const card = await harness.say(`${input} at:in 2h`, 'admin')
    if (card.state === 'waiting') await harness.click(card.key, 'confirm', 'admin')
  }
  const jobs = harness.enqueued.filter(({ dueAtMs }) => dueAtMs !== undefined)
  expect(jobs.length).toBeGreaterThan(inputs.length / 3)

  const asking: string[] = []
  for (const job of jobs) {
    harness.services.now = () => job.dueAtMs!
    const { kind } = await replan(job, harness.services, async () => {})
    if (kind !== 'go') asking.push(job.line)
  }
  harness.services.now = Date.now
  expect(asking).toEqual([])
})

test('a new guest goes to the node on its card although another has more free memory by then', async () => {
  await harness.say('vm create placed at:in 2h', 'admin')
  const job = harness.enqueued.at(-1)!
  await harness.machine(791, 'hungry', { node: job.node, running: true, config: { memory: 4096 } })
  await harness.sim.cluster.clock.advance(30)
  await harness.say('vm create other', 'admin')
  expect(harness.enqueued.at(-1)!.node).not.toBe(job.node)

  expect(await replan(job, harness.services, async () => {})).toMatchObject({ kind: 'go', job: { node: job.node } })
})

test('a command that is refused for the present state says that its time makes no difference', async () => {
  await harness.machine(790, 'busy', { running: true })
  const card = await harness.say('vm delete busy at:in 2h', 'admin')

  expect(card.error?.code).toBe('is-running')
  expect(card.text).toContain('must also be possible now')
})

test('the list of 1,000 scheduled jobs is short, and counts them all', async () => {
  harness.jobs.views = Array.from({ length: 1000 }, (_, i) => ({
    id: `j-${i}`,
    worker: 'guest-power',
    title: `Reboot VM ${i}`,
    cluster: 'main',
    requester: 'web:admin',
    state: 'queued',
    locks: [],
    upids: [],
    createdAt: Date.now(),
    dueAtMs: Date.now() + (i + 1) * 60_000,
    isScheduled: true,
  }))

  const list = await harness.say('job list')
  expect(list.title).toBe('1000 jobs: 1000 scheduled')
  expect(list.table?.rows).toHaveLength(5)
  expect((await harness.say('job list scheduled:true')).table?.rows).toHaveLength(20)
  expect((await harness.say('job show j-999')).title).toBe('Reboot VM 999: scheduled')
})
