import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { Unavailable } from '../../../src/core/errors.ts'
import { OutcomeUnknown } from '../../../src/proxmox/errors/errors.ts'
import { gate, TestRedis } from '../../fixtures/test-redis.ts'
import { toyInstallation } from '../../fixtures/toy-installation.ts'
import { type StepHooks, startGuestWorker } from '../../fixtures/toy-workers.ts'
import { openSituation } from '../../proof/situations.ts'
import { until } from '../../until.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})

afterAll(() => testRedis.close())

const installationWith = (hooks: StepHooks = {}) =>
  toyInstallation(testRedis, { workers: { start: startGuestWorker(hooks) } })
const left = { name: 'Left on the cluster', value: 'guest 100\nFailed, perhaps done in part: Act (100)' }
const tooLate = { value: 'web:ana asked to cancel, but it could no longer be stopped.' }

function unstoppableInstallation() {
  const start = { ...startGuestWorker(), onCancel: 'finish-task' as const }
  const installation = toyInstallation(testRedis, { workers: { start } })
  installation.cluster.endsAtOnce = false
  return installation
}

describe.concurrent('cancelling', () => {
  test('a job that waits takes it out of the queue: it never runs', async () => {
    const { worker, order, ended, jobService, card, cluster } = installationWith()
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    expect(await jobService.cancel(id, 'web:ana')).toBe('left-queue')
    expect(await jobService.get(id)).toMatchObject({ state: 'cancelled' })
    expect(await card(id)).toMatchObject({ state: 'warning', title: `Cancelled: title ${id}` })
    expect((await card(id))?.text).toContain('web:ana')
    worker()
    await ended(await order({ worker: 'start', payload: { vmid: 100 } }))
    expect(cluster.sent('guestPower')).toBe(1)
    expect(await jobService.cancel(id, 'web:ana')).toBe('ended')
  })

  test('a job that waits for a lock leaves the others where they were', async () => {
    const middle = gate()
    const { worker, order, ended, jobService, waitForCardText, locks } = installationWith({
      look: (vmid) => (vmid === 1 ? middle.pass() : undefined),
    })
    worker()
    const locked = { locks: ['guest:7'] }
    const first = await order({ worker: 'start', payload: { vmid: 1, ...locked } })
    await middle.arrived
    const second = await order({ worker: 'start', payload: { vmid: 2, ...locked } })
    const third = await order({ worker: 'start', payload: { vmid: 3, ...locked } })
    await waitForCardText(second, 'waiting for job')
    await until(async () => (await jobService.cancel(second, 'web:ana')) !== 'stopping', 'it to leave the queue')
    expect(await locks.holderOf('main:guest:7')).toBe(first)
    middle.open()
    expect(await ended(third)).toMatchObject({ state: 'ok' })
    expect(await jobService.get(second)).toMatchObject({ state: 'cancelled' })
  })

  test('a job that could not be removed from the queue ends without waiting for its lock', async () => {
    const middle = gate()
    const { worker, order, ended, jobStore } = installationWith({ look: () => middle.pass() })
    worker()
    await order({ worker: 'start', payload: { vmid: 100 } })
    await middle.arrived
    const second = await order({ worker: 'start', payload: { vmid: 100 } })
    await jobStore.askToCancel(second, 'web:ana')
    expect(await ended(second)).toMatchObject({ state: 'cancelled' })
    middle.open()
  })

  test('a running job stops its Proxmox task, in whatever process, and lists what was left behind', async () => {
    const { worker, order, ended, jobService, card, cluster, jobStore, locks } = installationWith()
    cluster.endsAtOnce = false
    worker()
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    await until(async () => (await jobStore.status(id)).progress?.label === 'Act' && cluster.taskList[0], 'the task')
    expect(await jobService.cancel(id, 'web:ana')).toBe('stopping')
    expect(await ended(id)).toMatchObject({ state: 'cancelled' })
    expect(cluster.writes.map(({ call }) => call)).toEqual(['guestPower', 'stopTask'])
    expect(cluster.taskList[0]!.exit).toBeDefined()
    expect(await card(id)).toMatchObject({ state: 'warning', fields: [left], actions: [{ id: 'log' }] })
    await until(async () => (await locks.holderOf('main:guest:100')) === undefined, 'the lock')
  })

  test('before the effect sends nothing', async () => {
    const middle = gate()
    const { worker, order, ended, jobService, cluster } = installationWith({ look: () => middle.pass() })
    worker()
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    await middle.arrived
    expect(await jobService.cancel(id, 'web:ana')).toBe('stopping')
    middle.open()
    expect(await ended(id)).toMatchObject({ state: 'cancelled' })
    expect(cluster.writes).toEqual([])
  })

  test('while the request is under way stops the task that comes of it', async () => {
    const sending = gate()
    const { worker, order, ended, jobService, cluster } = installationWith()
    cluster.endsAtOnce = false
    cluster.before = ({ call }) => (call === 'guestPower' ? sending.pass() : undefined)
    worker()
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    await sending.arrived
    expect(await jobService.cancel(id, 'web:ana')).toBe('stopping')
    sending.open()
    expect(await ended(id)).toMatchObject({ state: 'cancelled' })
    expect(cluster.writes.map(({ call }) => call)).toEqual(['guestPower', 'stopTask'])
  })

  test('while nobody runs it: the next process stops what the dead one began', async () => {
    const { worker, order, ended, jobService, cluster, jobStore, expireLocks } = installationWith()
    cluster.endsAtOnce = false
    const first = worker()
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    await until(async () => (await jobStore.upids(id)).length === 1, 'the task')
    await first.die()
    expect(await jobService.cancel(id, 'web:ana')).toBe('stopping')
    await expireLocks(id)
    worker()
    expect(await ended(id)).toMatchObject({ state: 'cancelled' })
    expect(cluster.writes.map(({ call }) => call)).toEqual(['guestPower', 'stopTask'])
  })

  test('while a lost answer is looked for still finds the task, at the same pace, and stops it', async () => {
    const { worker, order, ended, jobService, cluster } = installationWith()
    cluster.endsAtOnce = false
    cluster.before = ({ call }) => {
      if (call === 'guestPower')
        throw new OutcomeUnknown({ method: 'POST', path: '/x' }, 'https://pve1', new Error('reset'))
    }
    let looks = 0
    worker()
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    cluster.reading = () => void looks++
    await until(() => looks > 2, 'it to be looked for')
    expect(await jobService.cancel(id, 'web:ana')).toBe('stopping')
    const before = looks
    await until(() => looks > before + 2, 'more looks')
    const late = cluster.begin('qmstart', '100', 'pve1')
    expect(looks).toBeLessThan(20)
    expect(await ended(id)).toMatchObject({ state: 'cancelled' })
    expect(cluster.writes).toEqual([{ call: 'stopTask', upid: late.upid }])
  })

  test('follows a task whose stop is refused, and shows the refusal with the result', async () => {
    const { waitForCardText, worker, order, ended, jobService, card, cluster, jobStore } = installationWith()
    cluster.endsAtOnce = false
    cluster.before = ({ call }) => {
      if (call === 'stopTask') throw new Error('Permission check failed')
    }
    worker()
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    await until(async () => (await jobStore.upids(id)).length === 1, 'the task')
    await jobService.cancel(id, 'web:ana')
    await waitForCardText(id, 'Permission check failed')
    cluster.end(cluster.taskList[0]!, 'OK')

    expect(await ended(id)).toMatchObject({ state: 'warning' })
    expect(await card(id)).toMatchObject({
      title: '100 runs',
      fields: [tooLate, { value: 'The request to stop the task failed: Permission check failed' }],
    })
  })

  test.for([
    ['OK', { state: 'warning', title: '100 runs', fields: [tooLate] }],
    ['got timeout', { state: 'failed', error: { raw: 'got timeout' } }],
  ] as const)('an unstoppable task keeps its lock over a restart, and its end %s is shown', async ([exit, result]) => {
    const { worker, order, ended, jobService, card, cluster, jobStore, locks, expireLocks, waitForCardText } =
      unstoppableInstallation()
    const first = worker()
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    await until(async () => (await jobStore.upids(id)).length === 1, 'the task')
    await first.die()
    expect(await jobService.cancel(id, 'web:ana')).toBe('finishing')
    await expireLocks(id)
    worker()
    await waitForCardText(id, 'cannot be stopped')
    expect(await locks.holderOf('main:guest:100')).toBe(id)

    cluster.end(cluster.taskList[0]!, exit)
    await ended(id)
    expect(await card(id)).toMatchObject(result)
    expect(cluster.writes.map(({ call }) => call)).toEqual(['guestPower'])
  })

  test('gives up a task whose node stays silent, and says that its result is unknown', async () => {
    const { worker, order, ended, jobService, card, cluster, jobStore } = unstoppableInstallation()
    let aheadMs = 0
    worker({ now: () => Date.now() + aheadMs })
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    await until(async () => (await jobStore.upids(id)).length === 1, 'the task')
    cluster.reading = () => {
      aheadMs += 60_000
      throw new Unavailable('node-unreachable', { service: 'Proxmox main' })
    }
    await jobService.cancel(id, 'web:ana')

    expect(await ended(id)).toMatchObject({ state: 'cancelled' })
    expect(await card(id)).toMatchObject({
      text: expect.stringContaining('was not stopped'),
      fields: [{ value: expect.stringMatching(/^unknown: .*Perhaps done, result unknown: Act/s) }],
    })
  })

  test('that nobody of ours has wished is not believed', async () => {
    const middle = gate()
    const { worker, order, ended, redis, prefix, recordCrypto, jobStore } = installationWith({
      look: () => middle.pass(),
    })
    worker()
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    await middle.arrived
    const forged = recordCrypto.wrap('run cancel', 'another job', { value: 'web:eve' })
    for (const wish of [forged, 'x', '.{}', JSON.stringify({ value: 'web:eve' })]) {
      await redis.hset(`${prefix}:run:${id}`, 'cancel', wish)
      expect(await redis.publish(`${prefix}:cancel`, id)).toBeGreaterThan(0)
    }
    expect(await jobStore.read(id, 'cancel')).toBeUndefined()
    middle.open()
    expect(await ended(id)).toMatchObject({ state: 'ok' })
  })
})

test('`job cancel` says that a rollback cannot be stopped, and the last card that it is done', async () => {
  const proof = await openSituation('in order')
  onTestFinished(() => proof.close())
  const {
    id,
    message: { job },
  } = await proof.order('vm rollback app1 clean')

  await proof.whilePaused(async () => {
    await proof.startWorker()
    await until(() => proof.effects.length > 0, 'the task')
    const { message: answer } = await proof.order(`job cancel ${job}`)
    expect(answer).toMatchObject({ state: 'warning', text: expect.stringContaining('cannot be stopped') })
    await until(async () => (await proof.card(id)).message.text?.includes('cannot be stopped'), 'the running card')
  })

  const { message } = await proof.endOf(id)
  expect(message).toMatchObject({ state: 'warning', title: expect.stringMatching(/^VM 120 .*rolled back to .*clean/) })
  expect(proof.effects.map(({ call }) => call)).toEqual(['POST /nodes/pve2/qemu/120/snapshot/clean/rollback'])
})
