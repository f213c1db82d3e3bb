/** Tests which parameters the simulator reports as accepted but ignored. */
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { Caller } from '../calls.ts'
import { startTestSim } from '../test-sim.ts'

let caller: Caller
let ignored: string[]

beforeAll(async () => {
  caller = new Caller(await startTestSim({ port: 0, speed: 0, grant: 'administrator' }))
  caller.sim.cluster.onIgnoredParam = (call, name) => void ignored.push(`${call} ${name}`)
})
beforeEach(() => {
  ignored = []
})
afterAll(() => caller.close())

test('a setting that is not stored is reported, and one that is stored is not', async () => {
  await caller.call('PUT', '/nodes/pve1/config', { description: 'Rack 2', wakeonlan: '02:00:00:00:00:01' })

  expect(ignored).toEqual(['PUT /nodes/{node}/config description'])
})

test('a call that starts a task is reported when the task has ended', async () => {
  const { clock } = caller.sim.cluster
  await caller.begin('POST', '/nodes/pve1/qemu', { vmid: 100, scsi0: 'local-lvm:1' })
  await clock.advance(60)

  const task = await caller.begin('POST', '/nodes/pve1/qemu/100/status/start', { timeout: 30 })
  expect(ignored).toEqual([])
  await clock.advance(60)

  expect(task.exitstatus).toBe('OK')
  expect(ignored).toEqual(['POST /nodes/{node}/qemu/{vmid}/status/start timeout'])
})

test('a call that fails is not reported', async () => {
  const { status } = await caller.call('POST', '/nodes/pve1/qemu/999/status/reboot', { timeout: 30 })

  expect({ status, ignored }).toEqual({ status: 500, ignored: [] })
})
