/** Lines beside each other, in a real bot. Its worker is started late, so that a job stays unfinished for as long as a test needs. */

import { describe, expect, onTestFinished, test } from 'vitest'
import { fail } from '../../src/simulator/base/fault.ts'
import { bot, cardIn, create, installation, paste, restartBot, type, useWaitingBot, withWorker } from './waiting-bot.ts'

useWaitingBot()

describe('a line waits', () => {
  test.each([
    [create('a1'), 'vm start a1'],
    [create('a1'), 'vm start 102'],
    [create('a1'), create('A1')],
    ['vm migrate db1 pve3', 'vm migrate 101 pve1'],
    ['vm set 100 cores:3', 'vm stop tag:web'],
    ['vm set web1 cores:3', 'node shutdown pve1'],
    ['ha add web1', 'drill run pve2'],
  ])('for the job of `%s`, if anybody types `%s`', async (first, second) => {
    const { job } = await type(first)
    const card = await type(second, 'admin')

    expect(card).toMatchObject({ state: 'queued', title: `Waiting: ${second}`, actions: [{ id: 'cancel' }] })
    expect(card.text).toBe(`Waits for \`${first}\` (job ${job!.slice(0, 8)}).`)
  })

  test("for a colleague's job that has locked the guest before its Confirm, and then asks again", async () => {
    const stop = await type('vm stop web1')
    await type('vm set web1 memory:3G', 'admin')
    const guest = installation.sim.cluster.nodes[0]!.config.guests.get(100)!
    guest.lock = 'snapshot'
    await bot.click('operator', stop.id, 'confirm')
    const { title } = await cardIn(stop.id, 'queued').finally(() => delete guest.lock)
    expect(title).toBe('Waiting: vm stop web1')

    await withWorker(async () => expect((await cardIn(stop.id, 'waiting')).title).toBe('Stop VM 100 (web1)'))
  })
})

describe('a line does not wait', () => {
  test('a forced stop asks its question while the shutdown is unfinished', async () => {
    const { id } = await type('vm shutdown web1')
    await bot.click('operator', id, 'confirm')
    await cardIn(id, 'queued')
    expect((await type('vm stop web1')).state).toBe('waiting')
  })
})

describe('a line is dropped', () => {
  test('if its job fails', async () => {
    await type('vm set db1 cores:3')
    const { id } = await type('vm delete db1', 'admin')
    const { cluster } = installation.sim
    cluster.intercept = (call, carryOut) => (call.method !== 'GET' ? Promise.reject(fail('no space')) : carryOut())
    onTestFinished(() => void delete cluster.intercept)

    await withWorker(async () => expect((await cardIn(id, 'refused')).error!.says).toContain('which failed'))
  })
})

describe('a pasted block', () => {
  test('stops at a line that its person may not run', async () => {
    const [list, start, status] = await paste(['vm list', 'vm start db1', 'status'], 'viewer')
    expect((await cardIn(status!, 'refused')).error!.says).toContain('which was refused')
    expect((await cardIn(start!, 'refused')).error!.code).toBe('not-allowed')
    expect((await cardIn(list!, 'info', 'ok')).table).toBeDefined()
  })
})

test('a line whose person has lost the role during its wait is refused', async () => {
  await type('vm set db1 cores:4', 'admin')
  const { id } = await type('vm start db1')
  await restartBot({ roles: [{ role: 'admin', who: ['web:admin'] }] })
  await withWorker(async () => expect((await cardIn(id, 'refused')).error!.code).toBe('not-allowed'))
})
