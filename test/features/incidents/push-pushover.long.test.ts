import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest'
import { Secret } from '../../../src/core/secret.ts'
import { PageService } from '../../../src/features/incidents/oncall/pages/page-service.ts'
import { PageStore } from '../../../src/features/incidents/oncall/pages/page-store.ts'
import { Pushover } from '../../../src/features/incidents/oncall/push/pushover.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { PushoverStandIn, type QueuedMessage } from '../../stand-ins/pushover/stand-in.ts'
import { until } from '../../until.ts'
import { createDirectory } from './oncall/directory.ts'
import { fastNow, PushRig, skipMinutes } from './push-rig.ts'

let redis: TestRedis
let service: PushoverStandIn
let rig: PushRig

function startRig(token: string): PushRig {
  const started = new PushRig(redis, new Pushover({ url: service.url, token: new Secret(token) }))
  for (const person of ['ana', 'luis']) started.contacts[person] = { pushoverUser: new Secret(service.addUser()) }
  return started
}

beforeAll(async () => {
  redis = await TestRedis.start()
})

beforeEach(async () => {
  service = await PushoverStandIn.start(fastNow)
  rig = startRig(service.token)
})

afterEach(async () => {
  await rig.stopWorkers()
  await service.close()
  expect(service.breaches).toEqual([])
})

afterAll(() => redis.close())

async function ring(person: string): Promise<QueuedMessage> {
  await rig.notify(person, 'pushover')
  await rig.waitForResult(person)
  return service.messages.at(-1)!
}

const listRinging = () => service.messages.filter((message) => service.isRinging(message))

test("a receipt acknowledges as its person, also after a restore, and the other person's phone stops ringing", async () => {
  const ofAna = await ring('ana')
  await ring('luis')
  await until(() => ofAna.polledAtMs.length >= 3, 'some polls')
  expect(listRinging()).toHaveLength(2)

  await rig.stopWorkers()
  await rig.backUpAndRestore()
  ofAna.isAcknowledged = true
  rig.startWorkers()
  await rig.waitUntilIdle()

  expect(rig.acknowledgedBy).toEqual(['ana'])
  expect(service.messages).toHaveLength(2)
  expect(listRinging()).toEqual([])
})

test('the receipt of an alert that no longer waits acknowledges nothing', async () => {
  const message = await ring('ana')
  rig.isWaiting = false
  message.isAcknowledged = true

  await rig.waitUntilIdle()
  expect(rig.acknowledgedBy).toEqual([])
})

test('a page no longer waits after an hour, so a queue from an old backup wakes nobody', async () => {
  const store = new PageStore(redis.newKeyspace())
  const people = { by: 'web:luis', byName: 'luis', person: 'ana', personName: 'ana' }
  await store.admit({ id: 'c-1', ...people, accounts: [], services: ['pushover'], atMs: fastNow() })
  const directory = createDirectory([], [{ name: 'ana', ids: [] }])
  const pages = new PageService({ store, directory, now: fastNow } as ConstructorParameters<typeof PageService>[0])
  expect(await pages.readSubject('c-1', 'ana')).toMatchObject({ isWaiting: true })

  skipMinutes(61)
  expect(await pages.readSubject('c-1', 'ana')).toMatchObject({ isWaiting: false })
})

test('polling ends when the emergency expires', async () => {
  const message = await ring('ana')
  skipMinutes(16)

  await rig.waitUntilIdle()
  expect([message.isCancelled, rig.acknowledgedBy]).toEqual([false, []])
})

test('a warning has high priority and no receipt, and long texts are shortened', async () => {
  rig.message = { title: 'ñ'.repeat(900), text: '🔥'.repeat(9000), severity: 'warning' }
  const message = await ring('ana')

  await rig.waitUntilIdle()
  expect(message).toMatchObject({ title: `${'ñ'.repeat(249)}…`, priority: 1, polledAtMs: [] })
})

test('500 and 429 are retried no sooner than Pushover allows', async () => {
  service.mishaps.push({ status: 500 }, { status: 429, headers: { 'retry-after': '30' } })
  await ring('ana')

  const [first = 0, second = 0, third = 0] = service.postedAtMs
  expect(second - first).toBeGreaterThanOrEqual(5000)
  expect(third - second).toBeGreaterThanOrEqual(30_000)
  expect(rig.notifications).toMatchObject([{ problem: { status: 500, isRetried: true } }, { result: 'delivered' }])
})

test('a server that keeps failing is given up after 15 minutes', async () => {
  service.mishaps.push(...Array.from({ length: 50 }, () => ({ status: 503 })))
  await rig.notify('ana', 'pushover')
  await until(() => rig.notifications.length > 0, 'the first failure')
  skipMinutes(15)

  expect(await rig.waitForResult('ana')).toMatchObject({ result: 'failed', problem: { fault: 'server-error' } })
  await rig.waitUntilIdle()
})

test('a retry does not wait for the hour that the clock went back', async () => {
  service.mishaps.push(...Array.from({ length: 3 }, () => ({ status: 503 })))
  await rig.notify('ana', 'pushover')
  await until(() => rig.notifications.length > 0, 'the first failure')
  skipMinutes(-60)

  expect(await rig.waitForResult('ana')).toMatchObject({ result: 'delivered' })
})

test('a wrong user key is final, and is named', async () => {
  rig.contacts.ana = { pushoverUser: new Secret('u'.repeat(30)) }
  await rig.notify('ana', 'pushover')
  await rig.waitUntilIdle()

  expect(rig.notifications).toMatchObject([{ problem: { fault: 'bad-user', status: 400, isRetried: false } }])
  expect(service.postedAtMs).toHaveLength(1)
})

test('a message that Pushover accepts for a user without a device is not sent', async () => {
  service.usersWithoutDevice.add(rig.contacts.ana!.pushoverUser!.reveal())
  await rig.notify('ana', 'pushover')
  await rig.waitUntilIdle()

  expect(rig.notifications).toMatchObject([{ result: 'failed', problem: { fault: 'bad-user', isRetried: false } }])
})

test("a wrong application's token is named", async () => {
  const misconfigured = startRig('t'.repeat(30))
  await misconfigured.notify('ana', 'pushover')
  expect(await misconfigured.waitForResult('ana')).toMatchObject({ problem: { fault: 'bad-token' } })
})

test('an acknowledgement elsewhere also stops the copy whose answer was lost', async () => {
  service.mishaps.push('lost-answer')
  await ring('ana')
  expect(listRinging()).toHaveLength(2)

  rig.isWaiting = false
  await rig.waitUntilIdle()
  expect(listRinging()).toEqual([])
})
