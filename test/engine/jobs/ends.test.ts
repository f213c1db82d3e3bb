import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { Unavailable, UserError } from '../../../src/core/errors.ts'
import { JobStore } from '../../../src/engine/jobs/job-store.ts'
import { OutcomeUnknown } from '../../../src/proxmox/errors/errors.ts'
import { visibleText } from '../../card-text.ts'
import { gate, TestRedis } from '../../fixtures/test-redis.ts'
import { newToyState, toyCommands } from '../../fixtures/toy-commands.ts'
import { fastClock, toyInstallation } from '../../fixtures/toy-installation.ts'
import { type StepHooks, startGuestWorker } from '../../fixtures/toy-workers.ts'
import { until } from '../../until.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})

afterAll(() => testRedis.close())

function installationWith(hooks: StepHooks = {}, changes: Partial<ReturnType<typeof startGuestWorker>> = {}) {
  const start = { ...startGuestWorker(hooks), ...changes }
  return toyInstallation(testRedis, { workers: { start }, commands: toyCommands(start, newToyState()) })
}

const unavailable = () => new Unavailable('proxmox-unreachable', { service: 'Proxmox main' })

describe.concurrent('a job that meets', () => {
  test('a service that does not answer is tried again, says which try it is, and goes on where it was', async () => {
    let failures = 2
    const looked: string[] = []
    const { worker, order, ended, cluster, waitForCardText, card } = installationWith({
      look: () => void looked.push('look'),
    })
    cluster.before = () => {
      if (failures-- > 0) throw unavailable()
    }
    worker()
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    await waitForCardText(id, 'retry 2 of 5')
    expect(await card(id)).toMatchObject({ state: 'running', actions: [{ id: 'cancel' }] })
    expect(await ended(id)).toMatchObject({ state: 'ok' })
    expect(looked).toEqual(['look'])
    expect(cluster.sent('guestPower')).toBe(1)
  })

  test('a service that never answers ends after five tries', async () => {
    let tries = 0
    const { worker, order, ended, cluster, card } = installationWith()
    cluster.before = () => {
      tries += 1
      throw unavailable()
    }
    worker()
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    expect(await ended(id)).toMatchObject({ state: 'failed', error: { code: 'proxmox-unreachable' } })
    expect(tries).toBe(5)
    expect(await card(id)).toMatchObject({ state: 'failed', actions: [{ id: 'retry' }, { id: 'log' }] })
  })

  test('a refusal ends at once, in the words of its worker, with what is left behind', async () => {
    let tries = 0
    const { worker, order, ended, card } = installationWith({
      look: () => {
        tries += 1
        throw UserError.unchecked('no-such', { vmid: 100 })
      },
    })
    worker()
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    expect(await ended(id)).toMatchObject({ state: 'failed', error: { code: 'no-such' } })
    expect(tries).toBe(1)
    expect(await card(id)).toMatchObject({
      state: 'failed',
      job: id,
      fields: [{ name: 'Left on the cluster', value: 'guest 100' }],
      error: { code: 'no-such', says: 'There is no 100.', hint: 'vm list' },
    })
  })

  test('a refusal with a correction offers it with the arguments of the order, but not with its time', async () => {
    const { worker, order, ended, card } = installationWith({
      look: () => {
        throw new UserError('which-pool', { arg: 'node', pools: 'pve2', first: 'pve2' })
      },
    })
    worker()
    const typed = { line: 'toy change 100 node:pve1 at:22:00', values: { vmid: '100', node: 'pve1' } }
    const id = await order({ worker: 'start', payload: { vmid: 100 }, ...typed })
    await ended(id)

    const line = 'toy change 100 node:pve2'
    expect(await card(id)).toMatchObject({
      error: { hint: line, commands: [line], isHintOnButton: true },
      actions: [{ line, label: 'Use pve2 instead', style: 'primary' }, { id: 'retry' }, { id: 'log' }],
    })
  })

  test('a fault of ours ends with the id under which the log has it, and nothing of its inside', async () => {
    const { worker, order, ended, card, faults } = installationWith({
      look: () => {
        throw new TypeError('Cannot read properties of undefined')
      },
    })
    worker()
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    expect(await ended(id)).toMatchObject({ state: 'failed', error: { code: 'internal' } })
    expect(faults).toHaveLength(1)
    const shown = visibleText((await card(id))!)
    expect(shown).toContain('q-1')
    expect(shown).not.toMatch(/TypeError|undefined|\.ts/)
  })

  test('a failed task ends with Proxmox’s own line', async () => {
    const { worker, order, ended, cluster, card } = installationWith()
    cluster.after = () => cluster.end(cluster.taskList[0]!, 'got timeout')
    worker()
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    expect(await ended(id)).toMatchObject({ state: 'failed', error: { code: 'task-failed', raw: 'got timeout' } })
    expect((await card(id))?.error?.raw).toBe('got timeout')
  })

  test('a worker that no longer knows its cluster says so', async () => {
    const { worker, order, ended } = installationWith()
    worker({
      proxmox: () => {
        throw new UserError('unknown-cluster', { given: 'main', clusters: 'other', first: 'other' })
      },
    })
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    expect(await ended(id)).toMatchObject({ state: 'failed', error: { code: 'unknown-cluster' } })
  })

  test('a right that was taken away while it waited does nothing', async () => {
    const { worker, order, ended, cluster } = installationWith()
    worker({
      whyNotAllowed: async () => new UserError('not-allowed', { command: 'x', needs: 'admin', have: '-', who: 'ana' }),
    })
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    expect(await ended(id)).toMatchObject({ state: 'failed', error: { code: 'not-allowed' } })
    expect(cluster.writes).toEqual([])
  })
})

describe.concurrent('a job whose process', () => {
  test('dies of it five times in a row is ended, and what exists is listed', async () => {
    let starts = 0
    const { worker, order, ended, expireLocks, card, cluster } = installationWith(
      {
        look: () => {
          starts += 1
          return new Promise(() => {})
        },
      },
      { leftovers: async () => ['It has made guest 100.'] },
    )
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    for (let crash = 1; crash <= 5; crash++) {
      const process = worker()
      await until(() => starts === crash, `start ${crash}`)
      await process.die()
      await expireLocks(id)
    }
    worker()
    expect(await ended(id)).toMatchObject({ state: 'failed', error: { code: 'keeps-crashing' } })
    expect(starts).toBe(5)
    expect(cluster.writes).toEqual([])
    expect((await card(id))?.error?.says).toMatch(/: It has made guest 100\.$/)
  })

  test('dies often but gets further each time is no such job', async () => {
    const reached: string[] = []
    const { worker, order, ended, expireLocks, cluster } = installationWith({
      look: () => {
        reached.push('look')
        return reached.length > 3 ? undefined : new Promise(() => {})
      },
      check: () => {
        reached.push('check')
        return reached.length > 7 ? undefined : new Promise(() => {})
      },
    })
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    let crashes = 0
    for (const at of [1, 2, 3, 5, 6, 7]) {
      const process = worker()
      await until(() => reached.length === at, `crash ${++crashes}`)
      await process.die()
      await expireLocks(id)
    }
    worker()
    expect(await ended(id)).toMatchObject({ state: 'ok' })
    expect(cluster.sent('guestPower')).toBe(1)
  })

  test('is stopped for an update, again and again, goes on in the next one at once and has failed at nothing', async () => {
    const { worker, order, ended, cluster, jobStore, redis, prefix } = installationWith()
    cluster.endsAtOnce = false
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    const isRun = async () =>
      (await jobStore.upids(id)).length === 1 && (await redis.exists(`${prefix}:jobs:${id}:lock`)) === 1
    for (let update = 1; update <= 7; update++) {
      const process = worker()
      await until(isRun, `it to run before update ${update}`)
      await process.stop()
    }
    cluster.endsAtOnce = true
    worker()
    expect(await ended(id)).toMatchObject({ state: 'ok' })
    expect(cluster.sent('guestPower')).toBe(1)
  })

  test('is frozen writes no end over that of its successor', async () => {
    const frozen = gate()
    let looks = 0
    const { worker, order, ended, stealLock, expireLocks, lostJobs, card, cards } = installationWith({
      look: async () => {
        looks += 1
        if (looks > 1) return
        await frozen.pass()
        throw UserError.unchecked('no-such', { vmid: 100 })
      },
    })
    worker()
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    await frozen.arrived
    await stealLock(id)
    frozen.open()
    await until(() => lostJobs.includes(id), 'the frozen one to let go')
    expect((await card(id))?.state).not.toBe('failed')
    await expireLocks(id)
    worker()
    expect(await ended(id)).toMatchObject({ state: 'ok' })
    expect((await cards.get(`c-${id}`))?.message.state).toBe('ok')
  })

  test('is frozen does not take the task from under its successor when it thaws', async () => {
    const { worker, order, ended, expireLocks, lostJobs, cluster, jobStore, redis, prefix } = installationWith()
    cluster.endsAtOnce = false
    worker()
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    await until(async () => (await jobStore.upids(id)).length === 1, 'the task')
    const lock = `${prefix}:jobs:${id}:lock`
    const token = await redis.get(lock)
    await expireLocks(id)
    worker()
    await until(async () => ![null, token].includes(await redis.get(lock)), 'the successor')
    await until(() => lostJobs.includes(id), 'the first one to notice')
    cluster.endsAtOnce = true
    expect(await ended(id)).toMatchObject({ state: 'ok' })
    expect(cluster.sent('guestPower')).toBe(1)
  })
})

describe.concurrent('the retry button', () => {
  const noSpace = 'no space left on device'

  test('runs a failed job again on the same card, under a new id, with an effect of its own', async () => {
    const { worker, order, ended, cluster, jobService, card, jobStore } = installationWith()
    cluster.after = () => cluster.end(cluster.taskList.at(-1)!, noSpace)
    worker()
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    expect(await ended(id)).toMatchObject({ state: 'failed', error: { code: 'no-space' } })
    cluster.after = () => {}
    const again = await jobService.retry(id, 'web:luis')
    expect(again?.id).toBe(`${id}-r1`)
    expect(await ended(again!.id)).toMatchObject({ state: 'ok' })
    expect(cluster.sent('guestPower')).toBe(2)
    expect(await card(id)).toMatchObject({ state: 'ok', job: again!.id })
    expect(await jobStore.status(id)).toMatchObject({ state: 'failed' })
    expect(await jobService.retry(id, 'web:luis')).toBeUndefined()
  })

  test('pressed twice at once makes one run, and can be pressed again when that fails too', async () => {
    const { worker, order, ended, cluster, jobService } = installationWith()
    cluster.after = () => cluster.end(cluster.taskList.at(-1)!, noSpace)
    worker()
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    await ended(id)
    const both = await Promise.all([jobService.retry(id, 'web:ana'), jobService.retry(id, 'web:ana')])
    expect(new Set(both.flatMap((made) => made?.id ?? []))).toEqual(new Set([`${id}-r1`]))
    expect(await ended(`${id}-r1`)).toMatchObject({ state: 'failed' })
    expect(cluster.sent('guestPower')).toBe(2)
    // The order is delivered once more, late: the card still shows its newest run.
    await order({ worker: 'start', payload: { vmid: 100 }, id })
    expect((await jobService.ofCard(`c-${id}`))?.id).toBe(`${id}-r1`)
    expect((await jobService.retry(id, 'web:ana'))?.id).toBe(`${id}-r2`)
    expect(await ended(`${id}-r2`)).toMatchObject({ state: 'failed' })
    expect(cluster.sent('guestPower')).toBe(3)
  })

  test('after a lost answer finds the task that has shown up since, and sends nothing', async () => {
    const { worker, order, ended, cluster, jobService } = installationWith()
    let late = true
    cluster.before = () => {
      if (late) throw new OutcomeUnknown({ method: 'POST', path: '/x' }, 'https://pve1', new Error('reset'))
    }
    worker({ now: fastClock() })
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    expect(await ended(id)).toMatchObject({ state: 'failed', error: { code: 'outcome-unknown' } })
    late = false
    const found = cluster.begin('qmstart', '100', 'pve1')
    const again = await jobService.retry(id, 'web:ana')
    expect(await ended(again!.id)).toMatchObject({ state: 'ok' })
    expect(cluster.writes).toEqual([])
    expect((await jobService.get(again!.id))?.upids).toEqual([found.upid])
  })

  test('has nothing to do while the job runs', async () => {
    const middle = gate()
    const { worker, order, ended, jobService } = installationWith({ look: () => middle.pass() })
    worker()
    const id = await order({ worker: 'start', payload: { vmid: 100 } })
    await middle.arrived
    expect(await jobService.retry(id, 'web:ana')).toBeUndefined()
    middle.open()
    await ended(id)
  })
})

test('as soon as a card says that its job failed, the job no longer counts as running and can be retried', async () => {
  const { worker, order, jobService, ended, waitForCardText } = installationWith({
    look: () => {
      throw UserError.unchecked('unknown-node')
    },
  })
  // The worker stands still between storing the card and storing the end of the job.
  const held = gate()
  const { setStatus } = JobStore.prototype
  const spy = vi.spyOn(JobStore.prototype, 'setStatus').mockImplementation(async function (
    this: JobStore,
    id,
    status,
    token,
  ) {
    if (id === 'j-held' && status.endedAt !== undefined) await held.pass()
    return setStatus.call(this, id, status, token)
  })
  onTestFinished(() => spy.mockRestore())
  worker()
  const id = await order({ id: 'j-held', worker: 'start', payload: { vmid: 100 } })

  await waitForCardText(id, '[Retry]')
  const [job, retried] = [await jobService.get(id), await jobService.retry(id, 'web:ana')]
  held.open()

  expect(job).toMatchObject({ state: 'failed' })
  expect(retried).toEqual({ id: 'j-held-r1' })
  expect(await ended(id)).toMatchObject({ state: 'failed' })
})
