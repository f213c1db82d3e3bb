import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { ReadBackFailed } from '../../src/core/observed.ts'
import { requireHealthy } from '../../src/features/updates/cluster-checks.ts'
import { waitUntilRunning } from '../../src/features/updates/node-guests.ts'
import { PveFault } from '../../src/simulator/base/fault.ts'
import { Reply } from '../../src/simulator/base/reply.ts'
import { haltVm } from '../../src/simulator/faults/guest-faults.ts'
import { done, openHaHarness, runJob } from './fixtures/ha-harness.ts'
import type { CommandHarness } from './fixtures/harness.ts'

let harness: CommandHarness

beforeAll(async () => {
  harness = await openHaHarness()
})
afterEach(() => {
  delete harness.sim.cluster.intercept
})
afterAll(() => harness.close())

const web = { vmid: 100, kind: 'qemu', name: 'web' }
const run = (worker: string, payload: object) => runJob(harness, { id: 'j-1', worker, payload, node: 'pve1', since: 0 })

function rewriteReplies<Data>(pathPattern: RegExp, rewrite: (data: Data) => object): void {
  harness.sim.cluster.intercept = async ({ path }, carryOut) => {
    const reply = await carryOut()
    return pathPattern.test(path) ? new Reply(rewrite(reply.data as Data) as Reply['data'], reply.extra) : reply
  }
}

const reportQemuState = (qmpstatus: string): void =>
  rewriteReplies<object>(/\d\/status\/current$/, (state) => ({ ...state, qmpstatus }))

/** Makes all tasks fail, and takes away the traffic that would show that the guests have booted anyway. */
function failTasks(more: object = {}): void {
  const silence = (row: object) => ({ ...row, diskread: 0, netin: 0, netout: 0 })
  const fail = (task: object) => ({ ...task, status: 'start failed: QEMU exited with code 1', ...more })
  rewriteReplies<object>(/^\/nodes\/\w+\/tasks$|\d\/status\/current$/, (data) =>
    Array.isArray(data) ? data.map(fail) : silence(data),
  )
}

describe('vm start', () => {
  test('offers a stop and a start for a halted VM', async () => {
    haltVm(harness.sim.cluster, 102)

    const { error } = await harness.say('vm start mail')

    expect(error).toMatchObject({ code: 'is-halted', commands: ['vm stop 102', 'vm start 102'] })
  })

  test('does not call a VM running whose start has failed', async () => {
    failTasks()
    expect((await harness.say('vm start web')).error?.code).toBe('start-left-process')
  })

  test('calls a VM running that has traffic although its start has failed', async () => {
    rewriteReplies<object[]>(/^\/nodes\/\w+\/tasks$/, (tasks) => tasks.map((task) => ({ ...task, status: 'no FDB' })))
    await harness.sim.cluster.clock.advance(2)
    expect((await harness.say('vm start web')).error?.code).toBe('already-running')
  })

  test('ignores a failed start that is older than the process', async () => {
    failTasks({ endtime: 1 })
    expect((await harness.say('vm start web')).error?.code).toBe('already-running')
  })
})

describe('a guest with a process that does not work', () => {
  const move = { sid: 'vm:100', name: 'web', ha: false, running: true, localDisks: false }

  test.each([
    ['guest-power', { ...web, action: 'reboot' }],
    ['guest-power', { ...web, action: 'reset' }],
    ['guest-power', { ...web, action: 'start', maySkip: true }],
    ['guest-migrate', { ...web, ...move, target: 'pve2' }],
    ['node-drain', { node: 'pve2', failbacks: [], moves: [{ ...move, target: 'pve3' }] }],
    ['node-undrain', { node: 'pve2', failbacks: [], moves: [{ ...move, source: 'pve3', target: 'pve2' }] }],
    ['ha-failback', { moves: [{ ...move, source: 'pve2', target: 'pve1' }] }],
  ])('is named by the job %s (%#)', async (worker, payload) => {
    reportQemuState('made-up')

    const { warnings } = await run(worker, payload)

    expect(warnings).toEqual(['web (100) is not running normally. Its state: made-up. See `why 100`'])
  })

  test('is named when HA calls it started although its start has failed', async () => {
    failTasks()

    const { outcome } = await done(harness, 'ha add db')

    expect(outcome?.warnings).toEqual(['db (101) has a process, but its start task failed. See `why 101`'])
  })

  test('is named after a migration by HA', async () => {
    reportQemuState('internal-error')

    const { outcome } = await done(harness, 'ha migrate db pve2')

    expect(outcome?.warnings).toEqual([expect.stringContaining('db (101) is not running normally')])
  })

  test('stops an update', async () => {
    reportQemuState('internal-error')
    const context = { proxmox: harness.proxmox, job: { language: 'en' }, pollUntil: async () => undefined }

    await expect(waitUntilRunning(context as never, [move])).rejects.toMatchObject({ code: 'update-guests-down' })
  })
})

test.each([
  ['ha policy migrate', 'policy-not-saved'],
  ['ha add web', 'ha-not-saved'],
  ['storage update NASAccess nodes:pve1,pve2', 'storage-not-saved'],
  ['storage remove NASAccess', 'storage-still-there'],
  ['node set pve3 repository:no-subscription', 'node-not-saved'],
])('`%s` fails if Proxmox answers 200 and changes nothing', async (line, code) => {
  harness.sim.cluster.intercept = async ({ method }, carryOut) => (method === 'GET' ? carryOut() : new Reply(null))

  await expect(done(harness, line, 'admin')).rejects.toMatchObject({ code })
})

test('a change that cannot be read back is unknown', async () => {
  let hasWritten = false
  harness.sim.cluster.intercept = async ({ method }, carryOut) => {
    if (hasWritten) throw new PveFault(500, 'ipcc_send_rec failed')
    hasWritten = method === 'PUT'
    return carryOut()
  }

  const job = run('ha-policy', { was: 'conditional', to: 'freeze' })

  await expect(job).rejects.toBeInstanceOf(ReadBackFailed)
  await expect(job).rejects.toMatchObject({ reason: { detail: 'ipcc_send_rec failed' } })
})

test('a restart of chrony fails if its task ends well and the service is dead', async () => {
  rewriteReplies(/chrony\/state$/, () => ({ state: 'dead' }))

  await expect(run('node-sync-time', { node: 'pve1' })).rejects.toMatchObject({ code: 'chrony-not-running' })
})

test('an unfamiliar HA state stops an update', async () => {
  rewriteReplies(/manager_status$/, (status) => JSON.parse(JSON.stringify(status).replaceAll('"started"', '"made-up"')))

  await expect(requireHealthy(harness.proxmox, ['pve1'], 'en')).rejects.toMatchObject({ code: 'update-ha-guest' })
})

test('votes that cannot be read stop an update', async () => {
  harness.sim.cluster.intercept = async ({ path }, carryOut) => {
    if (path === '/cluster/config/nodes') throw new PveFault(500, 'ipcc_send_rec failed')
    return carryOut()
  }

  await expect(requireHealthy(harness.proxmox, ['pve1'], 'en')).rejects.toMatchObject({ code: 'update-votes-unread' })
})

test('the line that lowers the votes comes with a warning if a BMC cannot be read', async () => {
  const powerDevices = { powerControl: () => ({ restore: 'redfish' }), readPower: async () => 'unknown' }
  const thread: object[] = []
  const postInThread = async (_: string, message: object) => void thread.push(message)
  const payload = { node: 'pve1', voteCount: 1, offline: ['pve4'] }

  await runJob(harness, { id: 'j-1', worker: 'cluster-expect', payload, node: 'pve1', since: 0 }, undefined, {
    powerDevices: powerDevices as never,
    postInThread,
  })

  expect(thread[0]).toMatchObject({ text: expect.stringContaining('The BMC of pve4 could not be read') })
})
