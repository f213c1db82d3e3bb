/** Migrates the incidents and health reports that lack what later releases have added. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { findHealthReports } from '../../../src/engine/store/format-4/health-reports.ts'
import { findIncidents } from '../../../src/engine/store/format-4/incidents.ts'
import { applyConversions, type StoreContext } from '../../../src/engine/store/migration.ts'
import { findStoredRecovery, indexStoredBlockers } from '../../../src/features/incidents/failovers.ts'
import { IncidentStore } from '../../../src/features/incidents/incident-store.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { WatchedCluster } from '../../fixtures/watched-cluster.ts'

let testRedis: TestRedis
beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())

const openContext = (): StoreContext => ({
  ...testRedis.newKeyspace(),
  tz: 'UTC',
  onUnreadable: ({ id }) => expect.unreachable(id),
})

/** Applies a migration, and checks that it leaves nothing to convert. */
async function migrate(find: typeof findIncidents, context: StoreContext): Promise<void> {
  await applyConversions(find(context), context)
  expect(await Array.fromAsync(find(context))).toEqual([])
}

/** Stores the incident of a failed node, after `change` has given it an old shape. */
async function storeIncident({ redis, prefix, recordCrypto }: StoreContext, change: object): Promise<string> {
  const cluster = await WatchedCluster.start(testRedis)
  cluster.cutPower('pve3')
  await cluster.pass(30, 5)

  const incident = { ...(await cluster.only()), ...change }
  const sealed = recordCrypto.wrap('incident', incident.id, incident)
  await redis.hset(`${prefix}:incidents:one:${incident.id}`, { sealed, version: incident.version })
  return incident.id
}

test('a guest that was tied to its node is still predicted to stay down', async () => {
  const context = openContext()
  const guest = { haState: 'started', state: 'down', node: 'pve3' }
  const affected = [
    { ...guest, guest: 'vm:100', isTied: true },
    { ...guest, guest: 'vm:101', isTied: false },
  ]
  const id = await storeIncident(context, { affected })

  await migrate(findIncidents, context)

  const incident = (await new IncidentStore(context.redis, context.prefix, context.recordCrypto).get(id))!
  expect(incident.affected.map(findStoredRecovery)).toEqual([{ outcome: 'down', code: 'local-disk' }, undefined])
  expect(indexStoredBlockers([incident])('vm:100', 'pve3')).toMatchObject([{ code: 'ha-local-disk' }])
  expect(incident.affected[1]).toEqual({ ...guest, guest: 'vm:101' })
})

test('verdicts begin after the last stored event, unless they had begun already', async () => {
  const context = openContext()
  const store = new IncidentStore(context.redis, context.prefix, context.recordCrypto)
  await storeIncident(context, { id: 'i-0001', cluster: 'old', lastAt: '2026-12-01T00:00:00.500Z' })
  await storeIncident(context, { id: 'i-0002', cluster: 'newer' })
  await context.redis.set(`${context.prefix}:incidents:verdicts-since:newer`, 1000)

  await migrate(findIncidents, context)

  expect(await store.readVerdictStart('old')).toBe(Date.parse('2026-12-01T00:00:01Z') / 1000)
  expect(await store.readVerdictStart('newer')).toBe(1000)
  expect(await store.readVerdictStart('added-later')).toBe(0)
})

test('a health report without file systems keeps its readings', async () => {
  const context = openContext()
  const { redis, prefix, recordCrypto } = context
  const key = `${prefix}:health-report:main`
  const reading = { triedAtMs: 1000, readAtMs: 1000, findings: [], unknowns: [] }
  const report = { checkedAtMs: 1000, seenAtSeconds: 1, ofChecks: { quorum: reading }, ofGuests: {} }
  await redis.set(key, recordCrypto.wrap('health-report', 'main', report))

  await migrate(findHealthReports, context)

  expect(recordCrypto.unwrap('health-report', 'main', await redis.get(key))).toEqual({ ...report, ofFileSystems: {} })
})
