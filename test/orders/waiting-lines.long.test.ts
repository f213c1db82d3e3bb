/** Further cases of lines that wait for each other. waiting-lines.test.ts has the basic rules. */
import { setTimeout as delay } from 'node:timers/promises'
import { describe, expect, onTestFinished, test } from 'vitest'
import { RedisPendingOrders } from '../../src/engine/jobs/pending-orders.ts'
import { Runs } from '../../src/engine/jobs/runs.ts'
import { visibleText } from '../card-text.ts'
import { until } from '../fixtures/test-installation.ts'
import { gate } from '../fixtures/test-redis.ts'
import {
  bot,
  cardIn,
  create,
  installation,
  listAnswers,
  paste,
  prefix,
  type,
  useWaitingBot,
  withWorker,
} from './waiting-bot.ts'

useWaitingBot()

describe('a line waits', () => {
  test("for its own person's open question, but not for a colleague's", async () => {
    await type('vm stop web1')
    expect((await type('vm set web1 cores:3')).text).toContain('still asks a question')
    expect((await type('vm set web1 cores:4', 'admin')).title).not.toContain('Waiting')
  })

  test("for a colleague's job that ends while its Confirm is planned, and then asks again", async () => {
    const stop = await type('vm stop web1')
    const other = await type('vm set web1 memory:4G', 'admin')
    const { cluster } = installation.sim
    const read = gate()
    onTestFinished(() => void delete cluster.intercept)
    cluster.intercept = async ({ path }, carryOut) => {
      if (!path.endsWith('/100/config')) return carryOut()

      delete cluster.intercept
      const reply = await carryOut()
      await read.pass()
      return { ...reply, data: { ...(reply.data as object), lock: 'snapshot' } }
    }
    const findRevision = async () => (await listAnswers()).find(({ id }) => id === stop.id)!.revision
    const asked = await findRevision()

    await bot.click('operator', stop.id, 'confirm')
    await read.arrived
    await withWorker(() => cardIn(other.id, 'ok', 'warning'))
    read.open()

    await until(async () => (await findRevision()) > asked, 'the wait')
    expect((await cardIn(stop.id, 'waiting')).title).toBe('Stop VM 100 (web1)')
  })

  test('for a line that is still being planned, if both select guests', async () => {
    const { cluster } = installation.sim
    cluster.intercept = (_call, carryOut) => delay(100).then(carryOut)
    onTestFinished(() => void delete cluster.intercept)

    await bot.say('operator', '/pve vm reboot tag:web')
    const [card] = await paste(['vm shutdown node:pve1'])
    expect((await cardIn(card!, 'queued', 'waiting')).text).toContain('Waits for `vm reboot tag:web`')
  })

  test('without keeping a typed yes from the question before it', async () => {
    const stop = await type('vm stop web1')
    await type('vm start web1')
    await type('yes')
    expect((await cardIn(stop.id, 'queued')).job).toBeDefined()
  })

  test('in Spanish', async () => {
    await type('vm iniciar db1', 'admin', 'es')
    expect(await type('vm reiniciar db1', 'admin', 'es')).toMatchObject({ title: 'En espera: vm reiniciar db1' })
  })

  test('as a job that can be listed and cancelled by its id', async () => {
    await type('vm start db1')
    const { id, job } = await type('vm reboot db1')
    expect((await type('job list')).table!.rows[0]).toContain('vm reboot db1')
    expect((await type('status')).fields!.find(({ name }) => /jobs/i.test(name))!.value).toContain('vm reboot db1')

    expect((await type(`job cancel ${job}`, 'viewer')).error?.code).toBe('not-allowed')
    await type(`job cancel ${job}`)
    expect((await cardIn(id, 'warning')).title).toBe('Cancelled: vm reboot db1')
  })
})

describe('a line does not wait', () => {
  test.each([
    ['vm set web1 cores:3', 'queued', undefined],
    ['vm show db1', 'info', undefined],
    ['drill schedule', 'info', undefined],
    ['vm start db1 --explain', 'info', undefined],
    ['vm start db2', 'refused', 'unknown-guest-near'],
    ['vm migrate db1 pve9', 'refused', 'unknown-node'],
    ['vm disk move db1 scsi0 nowhere', 'refused', 'unknown-storage'],
    ['vm start 777', 'refused', 'unknown-guest'],
  ])('`%s` is %s at once', async (line, state, code) => {
    await type('vm start db1')
    await type(create('a1'))
    const card = await type(line)
    expect([card.state, card.error?.code, card.title.startsWith('Waiting')]).toEqual([state, code, false])
  })

  test('a read of a guest that is being created names that job', async () => {
    const { title } = await type(create('db2'))
    expect((await type('vm show db2')).error!.says).toContain(title)
  })
})

describe('a line is dropped', () => {
  test('with those behind it if its job is cancelled, and a button runs it anyway', async () => {
    const [change, start, reboot] = [
      await type('vm set db1 cores:3'),
      await type('vm start db1'),
      await type('vm reboot db1'),
    ]
    await bot.click('operator', change.id, 'cancel')

    const dropped = await cardIn(start.id, 'refused')
    expect(dropped.error!.says).toBe('It was to follow `vm set db1 cores:3`, which was cancelled or not run.')
    await cardIn(reboot.id, 'refused')

    const run = await bot.waitForAnswer(
      () => bot.click('operator', start.id, dropped.actions![0]!.id),
      'the button',
      'general',
    )
    expect((await cardIn(run, 'queued')).title).toBe('Starting VM 101 (db1)')
  })

  test('but not if it was typed after the cancel', async () => {
    const change = await type('vm set db1 cores:3')
    const { redis, recordCrypto } = installation.openKeyspace(prefix)
    await new Runs(redis, prefix, recordCrypto).askToCancel(change.job!, 'web:operator')
    const { id, title } = await type('vm set db1 cores:2')
    expect(title).toContain('Waiting')

    await bot.click('operator', change.id, 'cancel')
    await withWorker(() => cardIn(id, 'ok'))
  })

  test('after a day', async () => {
    await type('vm set db1 cores:3')
    const { id } = await type('vm start db1')
    const store = new RedisPendingOrders(installation.openKeyspace(prefix).redis, prefix, installation.recordCrypto)
    const pending = (await store.find(id))!
    expect(pending.expiresAt - pending.order.askedAt).toBe(24 * 3600_000)

    await store.save({ ...pending, expiresAt: Date.now(), version: pending.version + 1 })
    expect((await cardIn(id, 'refused')).error!.says).toContain('has waited for a day')
  })
})

describe('a pasted block', () => {
  test('of eleven lines gets one refusal', async () => {
    const [first, second] = await paste(Array(11).fill('vm start db1'))
    expect((await cardIn(first!, 'refused')).error!.code).toBe('long-block')
    await type('status')
    expect((await listAnswers()).map(({ id }) => id)).not.toContain(second)
  })

  test('runs in order, its reads too, and each question is asked on the plan of its moment', async () => {
    const [, , show, stop] = await paste([create('b1'), 'vm start b1', 'vm show b1', 'vm stop b1'])
    await withWorker(async () => expect((await cardIn(stop!, 'waiting')).title).toBe('Stop VM 102 (b1)'))
    expect(visibleText(await cardIn(show!, 'ok', 'info'))).toContain('running')
  })
})

test('lines that are sent without a pause end as they would one by one', async () => {
  await withWorker(async () => {
    for (const line of [create('a6'), 'vm migrate a6 pve3', 'vm migrate a6 pve1']) await bot.say('operator', line)
    const last = await bot.card(
      ({ state, request }) => state === 'ok' && request?.line === 'vm migrate a6 pve1',
      'the move',
    )
    expect(last.message.title).not.toContain('already')
  })
})

test('a job that a colleague has made needless asks again, and the line behind it still runs', async () => {
  await type('ha add web1', 'admin')
  const group = await type('ha group create old pve1 guests:web1', 'admin')
  await withWorker(() => cardIn(group.id, 'ok', 'warning'))

  const deletion = await type('ha group delete old', 'admin')
  await type('ha group create new pve1 guests:web1')
  await bot.click('admin', deletion.id, 'confirm')
  await cardIn(deletion.id, 'queued')
  const next = await type('ha group create old pve2', 'admin')

  await withWorker(() => cardIn(deletion.id, 'waiting'))
  await bot.click('admin', deletion.id, 'confirm')
  expect((await cardIn(next.id, 'ok', 'refused')).state).toBe('ok')
})
