import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { setTimeout as wait } from 'node:timers/promises'
import { strings } from '../../src/app/runtime.ts'
import type { OncallPlan } from '../../src/cluster/access/oncall-plan.ts'
import { Access, noGroups } from '../../src/core/roles.ts'
import { Secret } from '../../src/core/secret.ts'
import { CardStore } from '../../src/engine/messaging/card-store.ts'
import { applyEvents } from '../../src/features/incidents/apply-events.ts'
import { createRenderContext } from '../../src/features/incidents/cards/incident-lines.ts'
import { IncidentService } from '../../src/features/incidents/incident-service.ts'
import { IncidentStore } from '../../src/features/incidents/incident-store.ts'
import { OncallNotifier } from '../../src/features/incidents/oncall/oncall-notifier.ts'
import { OncallStore } from '../../src/features/incidents/oncall/oncall-store.ts'
import { PagerSync } from '../../src/features/incidents/oncall/pager-sync.ts'
import { pagerClient } from '../../src/features/incidents/oncall/pagerduty.ts'
import { createDirectory } from '../features/incidents/oncall/directory.ts'
import { createLoops } from '../fixtures/loops.ts'
import { TestRedis } from '../fixtures/test-redis.ts'
import { type Figure, percentiles } from './figures.ts'

const incidentsMeasured = 40
const target = 15_000

const plan: OncallPlan = {
  tz: 'UTC',
  policy: { critical: [{ afterMs: 0, notify: ['channel', 'pager'] }], warning: [], info: [] },
}

/**
 * From a critical incident stored to the pager's 202, in real time, on a real Redis; the watcher's look comes before.
 */
export async function measure(): Promise<Figure[]> {
  const testRedis = await TestRedis.start()
  const accepted = new Map<string, number>()
  const server = createServer(async (request, response) => {
    let body = ''
    for await (const chunk of request) body += chunk
    const { dedup_key } = JSON.parse(body) as { dedup_key: string }
    response.writeHead(202).end()
    if (!accepted.has(dedup_key)) accepted.set(dedup_key, performance.now())
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  testRedis.onClose(async () => server.close())
  try {
    const began = await story(testRedis, `http://127.0.0.1:${(server.address() as AddressInfo).port}/`, accepted)
    const measured = percentiles(began.map(([id, at]) => accepted.get(`quorum-${id}`)! - at))
    const what = 'a critical incident stored → the pager has answered 202; the watcher adds its poll interval'
    const figure = { name: 'critical to pager', what, unit: 'ms', samples: began.length, measured, floor: {} } as const
    return [{ ...figure, target: `p95 < ${target} ms`, holds: measured.p95 < target }]
  } finally {
    await testRedis.close()
  }
}

async function story(testRedis: TestRedis, url: string, accepted: ReadonlyMap<string, number>) {
  const { redis, prefix, recordCrypto } = testRedis.newKeyspace()
  const now = Date.now
  const audit = async () => {}
  const cards = new CardStore(redis, prefix, recordCrypto)
  const outbox = { put: async (card: Parameters<CardStore['put']>[0]) => (await cards.put(card)) !== 'outdated' }
  const store = new IncidentStore(redis, prefix, recordCrypto)
  const posts = () => []
  const samePerson = (a: string, b: string) => a === b
  const incidents = new IncidentService({ store, outbox, posts, audit, samePerson, now })
  const oncall = new OncallStore({ redis, prefix, recordCrypto, plan, audit, now })
  const line = new PagerSync({
    redis,
    prefix,
    recordCrypto,
    incidents,
    context: async () => ({ now: now(), plan, swaps: [], windows: [] }),
    send: pagerClient({ url, key: new Secret('key') }),
    renderContext: createRenderContext(strings, new Access([], [], { groupsOf: async () => noGroups }), {
      language: 'en',
      tz: 'UTC',
    }),
  })
  const nobody = () => {
    throw new Error('nobody is called')
  }
  const updatePager = (...given: Parameters<typeof line.update>) => line.update(...given)
  const log = { error: (about: object) => console.error(about) }
  const common = {
    redis,
    prefix,
    recordCrypto,
    incidents,
    oncall,
    outbox,
    cards,
    posts,
    directory: createDirectory([], []),
    renderContextOf: nobody,
    updatePager,
  }
  const notifier = new OncallNotifier(common)
  const running = createLoops((err) => log.error({ err })).start({ name: 'oncall', intervalMs: 1000 }, () =>
    notifier.notify(),
  )
  const began: [string, number][] = []
  for (let i = 0; i < incidentsMeasured; i++) {
    const at = new Date().toISOString()
    const event = { kind: 'node.lost', cluster: 'main', key: `k${i}`, severity: 'critical', at, node: `n${i}` } as const
    const [incident] = applyEvents([], [event], {
      now: now(),
      severities: {},
      makeId: (value) => recordCrypto.name(value),
    })
    began.push([incident!.id, performance.now()])
    await store.commit('main', [{ before: undefined, after: incident! }])
    // Spread over the keeper's round, so that no phase of it is preferred.
    await wait(130)
  }
  while (began.some(([id]) => !accepted.has(`quorum-${id}`))) await wait(20)
  await running.stop()
  await line.close()
  return began
}
