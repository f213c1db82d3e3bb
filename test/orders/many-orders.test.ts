import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { replan } from '../../src/orders/replan.ts'
import { withSharedResources } from '../../src/proxmox/cache.ts'
import { CommandHarness } from '../commands/fixtures/harness.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await CommandHarness.open()
})

afterAll(() => harness.close())

/** Orders that many VMs at once, then plans their jobs again at once, as a worker does. Counts the requests for HA's status. */
async function countHaReads(jobCount: number) {
  const managerStatus = vi.fn(harness.proxmox.managerStatus)
  const reader = withSharedResources({ ...harness.reader, managerStatus })
  harness.services.clusters.get = () => reader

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
