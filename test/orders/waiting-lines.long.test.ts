/** Further cases of lines that wait for each other. waiting-lines.test.ts has the basic rules. */
import { setTimeout as delay } from 'node:timers/promises'
import { describe, expect, onTestFinished, test } from 'vitest'
import type { Message } from '../../src/core/message.ts'
import { RedisPendingOrders } from '../../src/engine/jobs/pending-orders.ts'
import { visibleText } from '../card-text.ts'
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
  test("for its own person's question if it is refused without it, but not for a colleague's", async () => {
    const stop = await type('vm stop web1')
    const start = await type('vm start web1')
    expect(visibleText(start)).toContain('Without that, it would be refused')
    expect((await type('vm start web1', 'admin')).error!.code).toBe('already-running')

    const refusal = await bot.waitForAnswer(() => bot.click('operator', start.id, 'run.wait.now'), 'a reply', 'general')
    expect((await cardIn(refusal, 'refused')).error!.code).toBe('already-running')

    const listsStart = ({ fields }: Message) => fields?.some(({ value }) => value === '`vm start web1`') === true
    await bot.card((message, { id }) => id === stop.id && listsStart(message), 'the list')
    await bot.click('operator', start.id, 'cancel')
    await bot.card((message, { id }) => id === stop.id && !listsStart(message), 'no list')
  })

  test('for the form of the line that creates its guest', async () => {
    expect((await type('vm clone name:copy')).form).toBeDefined()
    expect((await type('vm start copy')).title).toBe('Waiting: vm start copy')
    expect((await type('vm start nowhere')).state).toBe('refused')
  })

  test('only until the line before it asks a question', async () => {
    await type('vm set db1 cores:2')
    const deletion = await type('vm delete db1', 'admin')
    const snapshot = await type('backup run db1', 'admin')
    expect(visibleText(snapshot)).toContain('vm delete db1')

    await withWorker(() => cardIn(snapshot.id, 'ok'))
    await cardIn(deletion.id, 'waiting')
  })

  test("after its Confirm, for a colleague's precaution that is itself waiting", async () => {
    const stop = await type('vm stop web1')
    await type('vm set web1 cores:2', 'admin')
    await type('backup run web1', 'admin')
    await bot.click('operator', stop.id, 'confirm')
    expect(visibleText(await cardIn(stop.id, 'queued'))).toContain('Waits for: backup run web1')
  })

  test('after its Confirm, for a precaution that is still being planned', async () => {
    const stop = await type('vm stop web1')
    const { cluster } = installation.sim
    cluster.intercept = ({ path }, carryOut) => (path.endsWith('/storage') ? delay(500).then(carryOut) : carryOut())
    onTestFinished(() => void delete cluster.intercept)

    await bot.say('operator', '/pve backup run web1')
    await bot.click('operator', stop.id, 'confirm')
    expect(visibleText(await cardIn(stop.id, 'queued'))).toContain('Waits for: backup run web1')
  })

  test('behind the question of its block, until Run now is pressed', async () => {
    const [stop, change] = await paste(['vm stop web1', 'vm set db1 cores:4'])
    await cardIn(change!, 'queued')
    await bot.click('operator', change!, 'run.wait.now')
    await withWorker(() => cardIn(change!, 'ok'))
    await cardIn(stop!, 'waiting')
  })

  test('for a backup that it offers to cancel, and then goes on', async () => {
    const backup = await type('backup run web1', 'admin')
    const stop = await type('vm stop web1')
    const button = stop.actions!.find(({ label }) => label === 'Cancel backup run and go on')!

    const refusal = await bot.waitForAnswer(() => bot.click('viewer', stop.id, button.id), 'a reply', 'general')
    expect((await cardIn(refusal, 'refused')).error!.code).toBe('not-allowed')

    await bot.click('operator', stop.id, button.id)
    await cardIn(backup.id, 'warning')
    expect((await cardIn(stop.id, 'waiting')).title).toBe('Stop VM 100 (web1)')
  })

  test('for a backup that is itself waiting, and offers to cancel that too', async () => {
    await type('vm set web1 cores:4')
    await type('backup run web1')
    const labels = (await type('vm stop web1')).actions!.map(({ label }) => label)
    expect(labels).toEqual(['Cancel vm set and go on', 'Cancel backup run and go on', 'Cancel'])
  })

  test('and asks before it runs if that has taken over 30 minutes', async () => {
    const change = await type('vm set db1 cores:3')
    const { id } = await type('vm start db1')
    const store = new RedisPendingOrders(installation.openKeyspace(prefix).redis, prefix, installation.recordCrypto)
    const pending = (await store.find(id))!
    const order = { ...pending.order, askedAt: Date.now() - 31 * 60_000 }
    await store.save({ ...pending, order, version: pending.version + 1 })

    await bot.click('operator', change.id, 'cancel')
    expect((await cardIn(id, 'waiting')).text).toContain('has waited for more than 30 minutes')
    await bot.click('operator', id, 'confirm')
    expect((await cardIn(id, 'queued')).title).toBe('Starting VM 101 (db1)')
  })

  test('for a line that is still being planned, if both select guests', async () => {
    const { cluster } = installation.sim
    cluster.intercept = (_call, carryOut) => delay(100).then(carryOut)
    onTestFinished(() => void delete cluster.intercept)

    await bot.say('operator', '/pve vm start node:pve1')
    const [card] = await paste(['vm shutdown tag:web'])
    expect(visibleText(await cardIn(card!, 'queued', 'waiting'))).toContain('Waits for: vm start node:pve1')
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
    expect((await type('vm detener db1', 'admin', 'es')).actions![0]!.label).toBe('Cancelar vm iniciar y seguir')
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

  test('behind a drill that awaits its answer', async () => {
    await type('vm set web1 cores:3', 'admin')
    expect((await type('drill run pve2')).title).toContain('Waiting')
    expect((await type('vm start db1')).title).toBe('Starting VM 101 (db1)')
  })

  test('behind the rest of a block that awaits an answer', async () => {
    const [, change] = await paste(['vm stop web1', 'vm set db1 cores:3'])
    await cardIn(change!, 'queued')
    expect((await type('vm start db1')).title).toBe('Starting VM 101 (db1)')
  })

  test('a read of a guest that is being created names that job', async () => {
    const { title } = await type(create('db2'))
    expect((await type('vm show db2')).error!.says).toContain(title)
  })
})

describe('a line is dropped', () => {
  test('with those behind it if its job is cancelled, and a button sends it again', async () => {
    const [change, start, reboot] = [await type(create('a3')), await type('vm start a3'), await type('vm reboot a3')]
    await bot.click('operator', change.id, 'cancel')

    const dropped = await cardIn(start.id, 'refused')
    expect(dropped.error!.says).toBe(`It was to follow \`${create('a3')}\`, which was cancelled or not run.`)
    await cardIn(reboot.id, 'refused')

    const run = await bot.waitForAnswer(
      () => bot.click('operator', start.id, dropped.actions![0]!.id),
      'the button',
      'general',
    )
    expect((await cardIn(run, 'refused')).error!.code).toMatch(/^unknown-guest/)
  })

  test('but not if it only had to keep out of the way of the cancelled job', async () => {
    const change = await type('vm set db1 cores:3')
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

test('an order that was asked again after a first job shows the refusal that ends its wait', async () => {
  await withWorker(async () => cardIn((await type(`${create('a7')} start:true`)).id, 'ok'))
  const reboot = await type('vm reboot a7')
  const store = new RedisPendingOrders(installation.openKeyspace(prefix).redis, prefix, installation.recordCrypto)
  const pending = (await store.find(reboot.id))!
  await store.save({ ...pending, order: { ...pending.order, run: 1 }, version: pending.version + 1 })

  const stop = await type('vm stop a7', 'admin')
  await bot.click('admin', stop.id, 'confirm')
  await cardIn(stop.id, 'queued')
  await bot.click('operator', reboot.id, 'confirm')
  await cardIn(reboot.id, 'queued')
  await withWorker(async () => expect((await cardIn(reboot.id, 'refused')).error!.code).toBe('not-running'))
})
