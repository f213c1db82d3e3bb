import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import type { OrderedJob } from '../../src/core/order.ts'
import { replan } from '../../src/orders/replan.ts'
import { withSharedResources } from '../../src/proxmox/cache.ts'
import { CommandHarness } from '../commands/fixtures/harness.ts'
import { setReader } from '../commands/fixtures/readers.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await CommandHarness.open()
})

afterAll(() => harness.close())

/**
 * Orders that many VMs at once, then plans their jobs again at once, as a worker does. Counts the requests for HA's
 * status.
 */
async function countHaReads(jobCount: number) {
  const managerStatus = vi.fn(harness.proxmox.managerStatus)
  const reader = withSharedResources({ ...harness.reader, managerStatus })
  setReader(harness.services, () => reader)

  await Promise.all(Array.from({ length: jobCount }, (_, i) => harness.say(`vm create many${i} disk:1G memory:64M`)))
  const whenOrdered = managerStatus.mock.calls.length

  const jobs = harness.enqueued.splice(0)
  const plans = await Promise.all(jobs.map((job) => replan(job, harness.services, async () => {})))
  expect(plans.map(({ kind }) => kind)).toEqual(Array(jobCount).fill('go'))
  return { whenOrdered, beforeStart: managerStatus.mock.calls.length - whenOrdered }
}

test.each([1, 40])(
  '%i jobs at once read the status of HA once for their plans, and once before they start',
  async (jobCount) => {
    expect(await countHaReads(jobCount)).toEqual({ whenOrdered: 1, beforeStart: 1 })
  },
)

async function order(line: string): Promise<OrderedJob> {
  await harness.say(line)
  return harness.enqueued.pop()!
}

function showAsQueued(jobs: OrderedJob[], changes: string[] = []): void {
  const queued = { state: 'queued', createdAt: 0, subjects: { changes, uses: [] } } as const
  const listCurrent = vi.spyOn(harness.services.work, 'listCurrent')
  listCurrent.mockResolvedValue(jobs.map((job) => ({ ...job, ...queued })))
  onTestFinished(() => listCurrent.mockRestore())
}

test('three VMs that were planned without knowing of each other start on three nodes', async () => {
  const jobs: OrderedJob[] = []
  for (const n of [1, 2, 3]) jobs.push(await order(`vm create big${n} memory:24G`))
  showAsQueued(jobs)

  const plans = await Promise.all(jobs.map((job) => replan(job, harness.services, async () => {})))
  const nodes = plans.map((plan) => plan.kind === 'go' && plan.job.placement?.nodes.join())
  expect(nodes.sort()).toEqual(['pve1', 'pve2', 'pve3'])
})

test('a new VM avoids the nodes that jobs are about to empty', async () => {
  showAsQueued([await order('vm create big node:pve3 memory:24G')], ['guests-on:pve1', 'guests-on:pve2'])
  expect((await order('vm create next')).node).toBe('pve3')
})

test.each(['vm create Twin', 'vm create twin template:9000', 'vm clone 9000 twin', 'ct create twin alpine'])(
  '%s never runs beside another job that gives that name',
  async (line) => {
    const { worker, payload } = await order(line)
    expect(harness.services.catalogue.worker(worker)!.locks(payload)).toContain('guest:twin')
  },
)
