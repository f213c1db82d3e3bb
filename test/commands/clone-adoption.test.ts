import { afterAll, beforeAll, expect, test } from 'vitest'
import { jobMarker } from '../../src/cluster/guests/create/own-guest.ts'
import { UserError } from '../../src/core/errors.ts'
import type { TaskRequest } from '../../src/core/step-runner.ts'
import type { RunContext } from '../../src/core/worker.ts'
import vmClone from '../../workers/guests/vm-clone.ts'
import { fakeSteps } from './fixtures/fake-steps.ts'
import { CommandHarness } from './fixtures/harness.ts'

/** Slow enough for a full clone of 16 GiB to be under way while it is looked at. */
let harness: CommandHarness

beforeAll(async () => {
  harness = await CommandHarness.open({ speed: 2 })
})

afterAll(() => harness.close())

const source = { node: 'pve1', kind: 'qemu' as const, vmid: 9000 }

const clone = (newid: number, job: string) =>
  harness.proxmox.cloneGuest(source, { newid, name: job, full: true, description: jobMarker(job) })

class Stopped extends Error {}

/**
 * Runs the worker of a job that Redis has forgotten everything about, up to its effect, which is not caused: what it
 * chose, and how it recognises its task.
 */
async function upToEffect(job: string, at: number, reservedByOthers: string[] = []) {
  let chosen: number | undefined
  let look: TaskRequest | undefined
  const context = {
    payload: vmClone.payload.parse({ source: 9000, name: job, node: 'pve1', full: true }),
    job: { id: job, cluster: 'main', ordered: { node: 'pve1', at }, mayHaveSentWrite: true },
    proxmox: harness.proxmox,
    step: fakeSteps({
      async run(name: string, work: () => Promise<unknown>) {
        const result = await work()
        if (name === 'choose') chosen = (result as { vmid: number }).vmid
        return result
      },
      async startTask(_: string, found: TaskRequest) {
        look = found
        throw new Stopped()
      },
    }),
    reserve: async (name: string) => !reservedByOthers.includes(name),
    async pollUntil(work: () => Promise<unknown>, { timeoutMs }: { timeoutMs: number }) {
      for (const end = Date.now() + timeoutMs; ;) {
        const value = await work()
        if (value !== undefined || Date.now() > end) return value
        await new Promise((resolve) => setTimeout(resolve, 50))
      }
    },
    addCardFields: async () => {},
    translate: (key: string) => key,
    userError: UserError.unchecked,
  } as unknown as RunContext<unknown, never>
  await expect(vmClone.run(context as never)).rejects.toBeInstanceOf(Stopped)
  return { chosen, look: look! }
}

test('of several clones of one template, a job knows its own by the number, running or ended', async () => {
  const at = await harness.proxmox.nodeTime('pve1')
  const [ours, theirs] = [await clone(201, 'j-ours'), await clone(202, 'j-theirs')]
  const running = (upid: string) => ({ upid, id: '9000', running: true })

  const { chosen, look } = await upToEffect('j-ours', at, ['vmid:202'])
  expect(look).toMatchObject({ node: 'pve1', types: ['qmclone'], id: '9000' })
  expect(chosen).toBe(201)
  expect(await look.isOurs!(running(ours))).toBe(true)
  expect(await look.isOurs!(running(theirs))).toBe(false)

  harness.sim.cluster.clock.setSpeed(200)
  await Promise.all([harness.ended(ours), harness.ended(theirs)])
  const ended = await upToEffect('j-ours', at, ['vmid:201', 'vmid:202'])
  expect(ended.chosen, 'by the mark in its description').toBe(201)
  expect(await ended.look.isOurs!({ upid: ours, id: '9000', running: false })).toBe(true)
  expect(await ended.look.isOurs!({ upid: theirs, id: '9000', running: false })).toBe(false)

  const other = await upToEffect('j-new', at)
  expect([100, 203]).toContain(other.chosen)
})
