/** Which incidents are listed when there are many. */
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { Access, noGroups } from '../../../src/core/roles.ts'
import { autocomplete } from '../../../src/dialog/autocomplete.ts'
import { findIncidentClusters } from '../../../src/engine/store/format-4/incident-clusters.ts'
import { applyConversions } from '../../../src/engine/store/migration.ts'
import { applyEvents } from '../../../src/features/incidents/apply-events.ts'
import type { Incident } from '../../../src/features/incidents/incidents.ts'
import { CommandHarness } from '../../commands/fixtures/harness.ts'
import { Installation } from '../../features/incidents/installation.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'

let testRedis: TestRedis
beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())

function openInstallation() {
  const access = new Access([], [], { groupsOf: async () => noGroups })
  const installation = new Installation(testRedis, access, [], Date.parse('2026-01-01T00:00:00Z'))
  const process = installation.openProcess()

  /** Stores incidents, each a second newer than the one before. */
  async function add(cluster: string, ids: string[], more: Partial<Incident> = {}): Promise<void> {
    const changes = ids.map((id) => {
      installation.now += 1000
      const { now } = installation
      const at = new Date(now).toISOString()
      const event = { kind: 'node.lost', cluster, key: id, severity: 'critical', node: 'pve1', at } as const
      const [incident] = applyEvents([], [event], { now, severities: {}, makeId: () => id })
      return { before: undefined, after: { ...incident!, id, ...more } }
    })
    expect(await process.store.commit(cluster, changes)).toBe(true)
  }

  const listIds = async (filter: Parameters<typeof process.incidents.list>[0]) =>
    (await process.incidents.list(filter)).map(({ id }) => id)
  return { ...process, add, listIds }
}

const resolved = { state: 'resolved' } as const
const makeIds = (count: number): string[] => Array.from({ length: count }, (_, index) => `i-${index}`)

test('an open incident is listed however many newer ones there are', async () => {
  const { add, listIds } = openInstallation()
  await add('main', ['i-main'])
  await add('other', ['i-other'], { state: 'acknowledged' })
  await add('main', ['i-notice'], { isNotice: true })
  await add('main', makeIds(600), resolved)

  expect(await listIds({ live: true, limit: 1 })).toEqual(['i-other', 'i-main'])
  expect(await listIds({ cluster: 'main', live: true, limit: 1 })).toEqual(['i-main'])
  expect(await listIds({ cluster: 'main', limit: 2 })).toEqual(['i-599', 'i-598', 'i-main'])
})

test('the commands and completion find an open incident behind 600 resolved ones', async () => {
  const { add, incidents } = openInstallation()
  await add('main', ['i-old'])
  await add('main', makeIds(600), resolved)
  const harness = await CommandHarness.open()
  onTestFinished(() => harness.close())
  harness.services.incidents = incidents

  for (const line of ['incident list', 'incident list all:true', 'status', 'down', 'recap']) {
    expect(JSON.stringify(await harness.say(line)), line).toContain('i-old')
  }
  const typed = { identity: 'web:admin', channel: 'web:general', text: 'incident ack ', locales: ['en'] }
  expect(JSON.stringify(await autocomplete(typed, harness.services))).toContain('i-old')

  await harness.say('incident ack')
  expect((await incidents.get('i-old'))?.state).toBe('acknowledged')
})

test("a cluster's past incidents are listed however many newer ones another cluster has", async () => {
  const { add, listIds } = openInstallation()
  await add('main', ['i-main'], resolved)
  await add('other', makeIds(600), resolved)

  expect(await listIds({ cluster: 'main', limit: 5 })).toEqual(['i-main'])
})

test('the open incidents of an earlier release are listed without naming their cluster', async () => {
  const { add, listIds, redis, prefix, recordCrypto } = openInstallation()
  await add('main', ['i-main'])
  await redis.del(`${prefix}:incidents:clusters`)

  const context = { redis, prefix, recordCrypto, tz: 'UTC', onUnreadable: () => expect.unreachable() }
  await applyConversions(findIncidentClusters(context), context)
  expect(await listIds({ live: true, limit: 1 })).toEqual(['i-main'])
})

test('incidents whose records have expired leave the indexes', async () => {
  const { add, redis, prefix } = openInstallation()
  await add('main', ['i-expired', 'i-kept'], resolved)
  await redis.del(`${prefix}:incidents:one:i-expired`)
  await add('main', ['i-new'])

  for (const index of ['all', 'order']) {
    expect(await redis.zrange(`${prefix}:incidents:${index}`, 0, -1)).toEqual(['i-kept', 'i-new'])
  }
})
