/** Migrates the data that format 3 stored during a power cut. */
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { CardStore } from '../../../src/engine/messaging/card-store.ts'
import { findOutages } from '../../../src/engine/store/format-4/outages.ts'
import { applyConversions, type Conversion, type StoreContext } from '../../../src/engine/store/migration.ts'
import { writeSnapshot } from '../../../src/engine/store/snapshot.ts'
import type { Incidents } from '../../../src/features/incidents/incidents.ts'
import { PagerSync } from '../../../src/features/incidents/oncall/pager-sync.ts'
import { type PagerEvent, PagerUnavailable } from '../../../src/features/incidents/oncall/pagerduty.ts'
import { UpsStore } from '../../../src/features/power/ups/ups-store.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { until } from '../../until.ts'
import { prefix } from './releases/history.ts'
import { openFixture } from './releases/installation.ts'

const beganAtMs = 1798403885824
const place = '8Jfq3XydV0l93Qx0PhMb'

let testRedis: TestRedis
let context: StoreContext
let ups: UpsStore

async function listConversions(): Promise<Conversion[]> {
  const conversions: Conversion[] = []
  for await (const conversion of findOutages(context)) conversions.push(conversion)
  return conversions
}

beforeAll(async () => {
  testRedis = await TestRedis.start()
  const redis = testRedis.connection()
  const { recordCrypto, keys } = await openFixture('format-3-outage')
  await writeSnapshot(redis, prefix, keys)
  context = { redis, prefix, recordCrypto, tz: 'UTC', onUnreadable: ({ id }) => expect.unreachable(id) }

  // The recording had no pager, so add the alert as format 3 stored it.
  ups = new UpsStore(redis, prefix, recordCrypto)
  await ups.update('main', (state) => ({ ...state, pagerAlert: { outageBeganAtMs: beganAtMs, isAccepted: true } }))

  // Apply each conversion twice, as two processes that start at the same time would.
  const conversions = await listConversions()
  await applyConversions(findOutages(context), context)
  for (const { apply } of conversions) await apply()
})
afterAll(async () => {
  vi.restoreAllMocks()
  await testRedis.close()
})

test('the outage goes on, and nothing is left to convert', async () => {
  const record = await ups.read('main')

  expect(record.outage).toMatchObject({ beganAtMs, stage: 'down', owesStart: true, polledAtMs: 1798403900529 })
  expect(record).not.toHaveProperty('pagerAlert')
  expect(await listConversions()).toEqual([])
})

test('the card of the outage is edited to point to the incident, and its notice stays', async () => {
  const cards = new CardStore(context.redis, prefix, context.recordCrypto)
  const key = `ups-${beganAtMs}-${place}`

  expect(await cards.get(key)).toMatchObject({ version: 6, sent: 5, posted: key })
  expect((await cards.get(key))?.message).toEqual({
    title: 'The power failure of main continues on the card of its incident',
    state: 'info',
  })
  expect(await cards.listWaitingThreads('web')).toContain(`web:alerts|${key}`)
  expect(await cards.listWaiting(`web:alerts|${key}`)).toEqual([key])
  expect((await cards.get(`ups-${beganAtMs}-countdown-${place}`))?.message.title).toMatch(/^The battery of main/)
})

test('the pager alert of the outage is resolved once the pager can be reached', async () => {
  const tries: PagerEvent[] = []
  const pager = new PagerSync({
    ...context,
    incidents: {} as Incidents,
    context: () => expect.unreachable('no incident is involved'),
    renderContext: undefined as never,
    speed: 1000,
    async send(event) {
      if (tries.push(event) === 1) throw new PagerUnavailable('not reached')
    },
  })
  testRedis.onClose(() => pager.close())

  await until(() => tries.length >= 2, 'the second try')
  const resolve = { action: 'resolve', dedupKey: `quorum-ups-main-${beganAtMs}` }
  expect(tries).toMatchObject([resolve, resolve])
})
