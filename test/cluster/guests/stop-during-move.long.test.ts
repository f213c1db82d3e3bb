/** The HA manager accepts a stop while it is moving a guest, but forgets it when the move ends. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { done, openHaHarness, runJob } from '../../commands/fixtures/ha-harness.ts'
import type { CommandHarness } from '../../commands/fixtures/harness.ts'

let harness: CommandHarness

beforeEach(async () => {
  harness = await openHaHarness()
  // A move only takes seconds, so real time must not count towards it.
  harness.sim.cluster.clock.setSpeed(0)
  await harness.proxmox.createHaResource({ sid: 'vm:100' })
  await harness.sim.cluster.clock.advance(60)
})
afterEach(() => harness.close())

async function readWeb() {
  const guest = (await harness.proxmox.resources()).guests.find(({ vmid }) => vmid === 100)!
  const { status } = await harness.proxmox.guestState(guest)
  return { node: guest.node, haState: guest.haState, status }
}

async function advanceUntil(wanted: Partial<Awaited<ReturnType<typeof readWeb>>>) {
  for (let seconds = 0; seconds < 120; seconds++) {
    const web = await readWeb()
    if (Object.entries(wanted).every(([key, value]) => web[key as keyof typeof web] === value)) return
    await harness.sim.cluster.clock.advance(1)
  }
  expect(await readWeb()).toMatchObject(wanted)
}

async function beginMove(how: 'migrate' | 'relocate') {
  await harness.proxmox.moveHaResource('vm:100', how, 'pve2')
  await advanceUntil({ haState: how })
}

async function expectToStayStopped() {
  expect(await readWeb()).toEqual({ node: 'pve2', haState: 'stopped', status: 'stopped' })
  await harness.sim.cluster.clock.advance(120)
  expect(await readWeb()).toEqual({ node: 'pve2', haState: 'stopped', status: 'stopped' })
}

const stopJob = (options: object = {}) => ({
  id: 'j-1',
  worker: 'guest-power',
  payload: { vmid: 100, kind: 'qemu', name: 'web', action: 'stop', ...options },
  node: 'pve1',
  since: 0,
})

test.for([
  ['stop', 'migrate'],
  ['shutdown', 'migrate'],
  ['stop', 'relocate'],
] as const)('`vm %s` waits until HA has ended its `%s`', async ([action, how]) => {
  await beginMove(how)

  const { outcome } = await done(harness, `vm ${action} web`)

  expect(outcome).toMatchObject({ values: { now: expect.stringContaining(`did-${action}`) }, warnings: [] })
  await expectToStayStopped()
})

test('a stop of many guests does not skip one that is only off for its relocation', async () => {
  await beginMove('relocate')
  await advanceUntil({ status: 'stopped' })

  const outcome = await runJob(harness, stopJob({ maySkip: true }))

  expect(outcome).not.toHaveProperty('isSkipped')
  await expectToStayStopped()
})

test('a pasted stop is not "already done" for a guest that is only off for its relocation', async () => {
  await beginMove('relocate')
  await advanceUntil({ status: 'stopped' })

  const inBlock = { target: 'web:general', laterLines: [] }
  expect(await harness.say('vm stop web', 'operator', 'en', inBlock)).toMatchObject({ state: 'waiting' })
})

test('nothing is sent if the move does not end in time', async () => {
  await beginMove('migrate')
  const startTask = vi.fn()

  const job = runJob(harness, stopJob(), undefined, {
    stepMethods: { startTask },
    pollUntil: async () => undefined,
  })

  await expect(job).rejects.toMatchObject({ code: 'ha-moving' })
  expect(startTask).not.toHaveBeenCalled()
})

test('the job fails at once if the move begins just before the stop arrives', async () => {
  const { clock } = harness.sim.cluster
  const beganAt = clock.now()
  async function startTask(_step: string, { send }: { send: () => Promise<string> }) {
    await beginMove('migrate')
    return send()
  }

  const job = runJob(harness, stopJob(), undefined, { stepMethods: { startTask } })

  await expect(job).rejects.toMatchObject({ code: 'ha-moving' })

  expect(clock.now() - beganAt).toBeLessThan(30)
  await clock.advance(120)
  expect(await readWeb()).toEqual({ node: 'pve2', haState: 'started', status: 'running' })
})
