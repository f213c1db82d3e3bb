/** How events in Redis become incidents and cards, also with several workers, crashes and users who act at once. */

import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { strings } from '../../../src/app/runtime.ts'
import type { Card } from '../../../src/core/cards/outbox.ts'
import type { ClusterEvent, EventKind } from '../../../src/core/cluster-events.ts'
import type { Expectation, ExpectedChange } from '../../../src/core/expected.ts'
import { Access, noGroups } from '../../../src/core/roles.ts'
import type { Redis } from '../../../src/engine/store/redis.ts'
import type { ObservedGuest } from '../../../src/features/incidents/affected.ts'
import { createRenderContext } from '../../../src/features/incidents/cards/incident-lines.ts'
import { cardKey } from '../../../src/features/incidents/cards/post-incident.ts'
import { IncidentService } from '../../../src/features/incidents/incident-service.ts'
import { IncidentUpdater } from '../../../src/features/incidents/incident-updater.ts'
import { CopyOnWriteTable, emptyTable } from '../../../src/features/watch/copy-on-write.ts'
import { EventLog } from '../../../src/features/watch/event-log.ts'
import { severityOf } from '../../../src/features/watch/severity.ts'
import type { KnownGuest } from '../../../src/features/watch/state.ts'
import { createLoops } from '../../fixtures/loops.ts'
import { TestRedis } from '../../fixtures/test-redis.ts'
import { until } from '../../until.ts'
import { Installation, killedRedis } from './installation.ts'

let testRedis: TestRedis

beforeAll(async () => {
  testRedis = await TestRedis.start()
})
afterAll(() => testRedis.close())

const access = new Access([], [{ name: 'ana', ids: ['web:ana', 'slack:UANA'] }], { groupsOf: async () => noGroups })
const places = [
  ['web:general', 'en'],
  ['slack:C1', 'es'],
] as const
const posts = places.map(([target, language]) => ({
  target,
  renderContext: createRenderContext(strings, access, { language, tz: 'America/Guayaquil' }),
}))
const keysOf = (id: string) => places.map(([target]) => cardKey(id, target))

class WatchedInstallation extends Installation {
  readonly log = new EventLog({ ...this.keyspace, subscriber: testRedis.connection(), cluster: 'main' })
  guests: ObservedGuest[] = []
  #count = 0

  constructor() {
    super(testRedis, access, posts, Date.parse('2026-01-01T00:00:00Z'))
  }

  /** Adds events to the watcher's log. */
  async report(...events: [EventKind, Partial<ClusterEvent>][]): Promise<void> {
    const lease = await this.log.acquireLease('watcher', 60_000)
    const at = new Date(this.now).toISOString()
    const all = events.map(([kind, more]): ClusterEvent => {
      const severity = severityOf({ kind, ...more })
      return { kind, cluster: 'main', key: `k${++this.#count}`, severity, at, seenAt: this.now, ...more }
    })
    expect(await this.log.append(lease!, await this.log.loadState(), {}, all)).not.toBe('conflict')
  }

  /** Records a poll that has just been made. `since` is when the cluster was last seen with quorum. */
  async recordPoll(state: 'fresh' | 'stale' | 'unseen' = 'fresh', since = this.now): Promise<void> {
    const lease = await this.log.acquireLease('watcher', 60_000)
    const view = { state, since: new Date(since).toISOString(), clock: new Date(this.now).toISOString() }
    await this.log.recordPoll(lease!, { at: this.now, watchedMs: 0, view })
  }

  process(redis?: Redis, more: Partial<ConstructorParameters<typeof IncidentUpdater>[0]> = {}) {
    const services = this.openProcess(redis)
    const updater = new IncidentUpdater({
      ...services,
      cluster: 'main',
      events: this.log,
      severities: {},
      makeId: (value) => services.recordCrypto.name(value),
      posts,
      expectations: async () => [],
      showExpected: async () => {},
      maintenanceWindows: async () => [],
      readCluster: async () => ({ isQuorate: true, isSplit: false, nodes: [], guests: this.guests }),
      pollMs: 2000,
      incidentNow: services.now,
      ...more,
    })
    return { ...services, updater }
  }

  /** Everything that people would see, by the key of its card. */
  async shownCards(): Promise<Record<string, string>> {
    const keys = await this.cardKeys()
    const cards = await Promise.all(keys.map((key) => this.cards.get(key)))
    return Object.fromEntries(cards.map((card) => [card!.key, `${card!.message.state} ${card!.message.title}`]))
  }
}

const failover: [EventKind, Partial<ClusterEvent>][] = [
  ['node.lost', { node: 'pve1' }],
  ['node.fencing', { node: 'pve1' }],
  ['guest.recovered', { guest: 'vm:100', from: 'pve1', to: 'pve2' }],
]

/** An installation whose node pve1 has just failed. */
async function startWithFailedNode() {
  const installation = new WatchedInstallation()
  const { updater, incidents, store } = installation.process()
  await installation.report(failover[0]!)
  await updater.processEvents()
  const [incident] = await incidents.list({ limit: 1 })
  return { installation, updater, incidents, store, id: incident!.id }
}

const win11: ObservedGuest = { guest: 'vm:100', name: 'Win11', node: 'pve1', running: true, haState: 'started' }

test('a worker that rests while nothing is open keeps a new incident up to date', async () => {
  const installation = new WatchedInstallation()
  const { updater } = installation.process(undefined, { restMs: 3600_000 })
  const refreshes = vi.spyOn(updater, 'refresh').mock.settledResults
  updater.start(createLoops())
  await until(() => refreshes[0]?.type === 'fulfilled', 'the first refresh')

  await installation.report(failover[0]!)

  await until(() => refreshes.length >= 3, 'further refreshes')
  await updater.stop()
  expect(Object.values(await installation.shownCards())).toContain('failed Node pve1 offline')
})

test('an incident has a card in every channel of its cluster, in its language, with a line for each event', async () => {
  const installation = new WatchedInstallation()
  installation.guests = [win11]
  const { updater, incidents } = installation.process()
  await installation.report(...failover)
  await updater.processEvents()
  const [incident] = await incidents.list({ limit: 5 })
  const [english, spanish] = keysOf(incident!.id)
  expect(await installation.shownCards()).toEqual({
    [english!]: 'failed Node pve1 offline: 1 VM affected',
    [`${english}.1`]: 'failed Node pve1 offline',
    [`${english}.2`]: 'failed HA is fencing node pve1',
    [`${english}.3`]: 'warning HA restarts VM 100 (Win11) on pve2',
    [spanish!]: 'failed Nodo pve1 fuera de línea: afecta a 1 VM',
    [`${spanish}.1`]: 'failed Nodo pve1 fuera de línea',
    [`${spanish}.2`]: 'failed HA está aislando el nodo pve1 (fencing)',
    [`${spanish}.3`]: 'warning HA reinicia VM 100 (Win11) en pve2',
  })
  const card = (await installation.cards.get(english!))!.message
  expect(card).toMatchObject({
    incident: incident!.id,
    event: { kind: 'node.lost', cluster: 'main', severity: 'critical', node: 'pve1', at: '2026-01-01T00:00:00.000Z' },
    actions: [{ id: 'ack' }, { id: 'run.node.wake.pve1' }, { id: 'run.node.recover.pve1' }, { id: 'note' }],
  })
  const reply = (await installation.cards.get(`${english}.3`))!
  expect(reply.thread).toBe(english)
  expect(reply.message).toMatchObject({
    incident: incident!.id,
    event: { kind: 'guest.recovered', guest: 'vm:100', from: 'pve1', to: 'pve2', at: '2026-01-01T00:00:00.000Z' },
  })
})

test('the line for a recovered guest has its downtime and its event', async () => {
  const installation = new WatchedInstallation()
  const win12: ObservedGuest = { ...win11, guest: 'vm:101', name: 'Win12' }
  installation.guests = [win11, win12]
  const { updater, incidents } = installation.process()
  const lines = async () => {
    const [incident] = await incidents.list({ limit: 1 })
    const [english] = keysOf(incident!.id)
    const found = incident!.timeline.filter(({ event }) => event?.kind === 'guest.running')
    return Promise.all(found.map(async ({ line }) => (await installation.cards.get(`${english}.${line}`))!.message))
  }
  const running = (one: ObservedGuest): [EventKind, Partial<ClusterEvent>] => [
    'guest.running',
    { guest: one.guest, node: 'pve2', downSeconds: 124, uncertaintySeconds: 2 },
  ]
  await installation.report(...failover, running(win11))
  await updater.processEvents()
  const [alone] = await lines()
  expect(alone).toMatchObject({ title: 'VM 100 (Win11) started on pve2; downtime 2 min 4 s (± 2 s)', state: 'ok' })
  expect(alone!.event).toMatchObject({ kind: 'guest.running', guest: 'vm:100', node: 'pve2' })
  await installation.report(running(win12))
  await updater.processEvents()
  const both = await lines()
  expect(both).toHaveLength(2)
  for (const line of both) expect(line.event?.kind).toBe('guest.running')
})

test('several workers read the same events: each event has one entry', async () => {
  const installation = new WatchedInstallation()
  const processes = Array.from({ length: 4 }, () => installation.process())
  await installation.report(...failover)
  await Promise.all(processes.map(({ updater }) => updater.processEvents()))
  await installation.report(['node.back', { node: 'pve1' }])
  await Promise.all(processes.map(({ updater }) => updater.processEvents()))
  const incidents = await processes[0]!.incidents.list({ limit: 5 })
  expect(incidents).toHaveLength(1)
  const kinds = incidents[0]!.timeline.flatMap(({ event }) => event?.kind ?? [])
  expect(kinds).toEqual(['node.lost', 'node.fencing', 'guest.recovered', 'node.back'])
})

test('a worker that is killed at any Redis command leaves nothing out and posts nothing twice', async () => {
  const whole = await runFailover()
  const count = Object.keys(whole).length
  expect(count).toBeGreaterThan(8)
  const tries = Array.from({ length: 40 }, (_, i) => i + 1)
  const ends = await Promise.all(
    tries.flatMap((at) => (['before', 'after'] as const).map((when) => runFailover({ at, when }))),
  )
  for (const end of ends) expect(Object.values(end)).toEqual(Object.values(whole))
})

/** A failover that is processed by two processes, the first of which is killed. Returns all cards. */
async function runFailover(killed?: { at: number; when: 'before' | 'after' }) {
  const installation = new WatchedInstallation()
  installation.guests = [win11]
  const first = installation.process(
    killed ? killedRedis(installation.keyspace.redis, killed.at, killed.when) : undefined,
  )
  await installation.report(...failover)
  await first.updater.processEvents().catch(() => {})
  await installation.report([
    'guest.running',
    { guest: 'vm:100', node: 'pve2', downSeconds: 124, uncertaintySeconds: 2 },
  ])
  await first.updater.processEvents().catch(() => {})
  await first.updater.refresh().catch(() => {})
  const second = installation.process()
  await second.updater.processEvents()
  installation.now += 10_000
  await second.updater.refresh()
  await second.updater.refresh()
  return installation.shownCards()
}

describe('people', () => {
  test('of several people who acknowledge at once one is first, and every card shows who', async () => {
    const { installation, incidents, id } = await startWithFailedNode()
    const people = ['web:ana', 'slack:UANA', 'web:luis', 'web:eva', 'discord:7']
    const where = { target: 'web:general' }
    const done = await Promise.all(
      people.map((by) => installation.process().incidents.act(id, { kind: 'ack', by }, where)),
    )
    const holder = (await incidents.get(id))!.ack!.by
    for (const [i, acted] of done.entries()) {
      expect(acted.done, people[i]).toBe(access.samePerson(people[i]!, holder))
      if (acted.done) continue
      expect(acted.why).toBe('acknowledged')
      expect('incident' in acted && access.samePerson(acted.incident.ack!.by, holder)).toBe(true)
    }
    for (const key of keysOf(id)) {
      const { message } = (await installation.cards.get(key))!
      expect(message.state).toBe('failed')
      expect(message.title).toContain(access.person(holder)?.name ?? holder)
      expect(message.actions?.map((action) => action.id)).toEqual([
        'run.node.wake.pve1',
        'run.node.recover.pve1',
        'run.page.handover',
        'run.incident.take',
      ])
    }
    expect(installation.audited.map(({ kind }) => kind)).toEqual(people.map(() => 'acknowledged'))
  })

  test('who resolves an incident is audited, and it leaves the list of open ones', async () => {
    const { installation, incidents, id } = await startWithFailedNode()
    const count = async (filter: object) => (await incidents.list({ limit: 5, ...filter })).length
    expect([await count({ cluster: 'main', live: true }), await count({ cluster: 'other' })]).toEqual([1, 0])

    await incidents.act(id, { kind: 'resolve', by: 'web:ana', text: 'scrapped' }, { target: 'web:ops' })
    expect([await count({ live: true }), await count({})]).toEqual([0, 1])
    expect(installation.audited).toMatchObject([
      { kind: 'resolved', who: 'web:ana', cluster: 'main', target: 'web:ops', line: `incident resolve ${id} scrapped` },
    ])
    expect(Object.values(await installation.shownCards())).toContain('info Resolved by ana: scrapped')
  })

  test('a click that is handled again after a crash counts once, another click of the same person counts too', async () => {
    const { installation, incidents, id } = await startWithFailedNode()
    const acts = async (once: string) => {
      for (const kind of ['ack', 'note'] as const) {
        const what = { kind, by: 'web:ana', text: 'on my way', once: `${once}-${kind}` }
        expect((await incidents.act(id, what, {})).done).toBe(true)
        installation.now += 60_000
      }
      const { timeline, version } = (await incidents.get(id))!
      return { acts: timeline.flatMap(({ act: done }) => done?.kind ?? []), version }
    }
    const once = await acts('first')
    expect(once.acts).toEqual(['ack', 'note'])
    expect(await acts('first')).toEqual(once)
    expect((await acts('second')).acts).toEqual(['ack', 'note', 'ack', 'note'])
  })

  test('nothing changes if the audit trail cannot be written', async () => {
    const { installation, store, id } = await startWithFailedNode()
    const outbox = { put: async () => true }
    const incidents = new IncidentService({
      store,
      outbox,
      posts: () => [],
      audit: async () => Promise.reject(new Error('audit-gone')),
      samePerson: () => false,
      now: () => installation.now,
    })
    await expect(incidents.act(id, { kind: 'resolve', by: 'web:ana' }, {})).rejects.toThrow('audit-gone')
    expect((await incidents.get(id))!.state).toBe('open')
  })

  test('a worker shows the change that a killed bot did not show, also in the lab, whose clock can run ahead', async () => {
    const { installation, updater, store, id } = await startWithFailedNode()
    const killed = new IncidentService({
      store,
      outbox: { put: () => Promise.reject(new Error('killed')) },
      posts: () => posts,
      audit: async () => {},
      samePerson: () => false,
      now: () => installation.now + 86_400_000,
    })
    await expect(killed.act(id, { kind: 'ack', by: 'web:ana' }, {})).rejects.toThrow('killed')
    installation.now += 10_000
    await updater.refresh()
    expect((await installation.cards.get(keysOf(id)[0]!))!.message.state).toBe('failed')
  })

  test('changes are listed in order, each incident once; a notification is recorded once', async () => {
    const installation = new WatchedInstallation()
    const { updater, incidents } = installation.process()
    await installation.report(
      failover[0]!,
      ['storage.lost', { storage: 'nas', node: 'pve2' }],
      ['maintenance.on', { node: 'pve9' }],
    )
    await updater.processEvents()
    const first = await incidents.changed(0, 10)
    expect(first.incidents.map(({ subject }) => subject)).toEqual(['node pve1', 'storage nas'])
    const id = first.incidents[0]!.id
    const notification = { how: 'pager', to: 'the pager', result: 'delivered', once: 'a1' } as const
    expect(await incidents.recordNotification(id, notification)).toBe(true)
    expect(await incidents.recordNotification(id, notification)).toBe(true)
    expect(await incidents.recordNotification('i-none', notification)).toBe(false)
    const second = await incidents.changed(first.seq, 10)
    expect(second.incidents).toMatchObject([{ id, version: 2 }])
    expect(await incidents.changed(second.seq, 10)).toEqual({ seq: second.seq, incidents: [] })
    expect((await installation.shownCards())[`${keysOf(id)[0]}.2`]).toBe('info Notified the pager')
  })
})

describe('somebody who can write to Redis', () => {
  test('cannot begin or end an incident, or choose which events are read', async () => {
    const { installation, updater, incidents, store, id } = await startWithFailedNode()
    const { redis, prefix } = installation.keyspace
    const base = `${prefix}:incidents`
    const sealed = (await redis.hget(`${base}:one:${id}`, 'sealed'))!
    await redis.hset(`${base}:one:${id}`, 'sealed', sealed.replace('"open"', '"resolved"'))
    expect(await incidents.get(id)).toBeUndefined()
    await redis.hset(`${base}:one:i-other`, 'sealed', sealed, 'version', 1)
    await redis.sadd(`${base}:live:main`, 'i-other')
    expect(await store.recent('main', installation.now)).toEqual([])
    await redis.hset(`${base}:one:${id}`, 'sealed', sealed)
    await redis.set(`${base}:cursor:main`, 'x.{"cursor":0}')
    await updater.processEvents()
    expect(installation.audited).toMatchObject([{ kind: 'forged', result: 'forged-incident-cursor' }])
    expect(await store.readPosition('main')).toMatchObject({ cursor: 1 })
    await redis.del(`${base}:cursor:main`)
    await updater.processEvents()
    expect((await incidents.list({ limit: 5 })).map(({ version }) => version)).toEqual([1])
  })
})

test('while the cluster cannot be read its cards say so, and no incident is resolved', async () => {
  const installation = new WatchedInstallation()
  installation.guests = []
  const { updater, incidents } = installation.process()
  await installation.report(['node.lost', { node: 'pve1' }], ['guest.frozen', { guest: 'vm:5', node: 'pve2' }])
  await updater.processEvents()
  const lease = (await installation.log.acquireLease('watcher', 60_000))!
  const since = new Date(installation.now).toISOString()
  await installation.log.recordPoll(lease, { at: installation.now, watchedMs: 0, view: { state: 'unseen', since } })
  installation.now += 3_600_000
  await updater.refresh()
  const [one, two] = await incidents.list({ limit: 5 })
  for (const incident of [one!, two!]) {
    expect(incident).toMatchObject({ state: 'open', staleSince: since })
    expect((await installation.cards.get(keysOf(incident.id)[0]!))!.message.state).toBe('stale')
  }
  await installation.log.recordPoll(lease, {
    at: installation.now,
    watchedMs: 0,
    view: { state: 'fresh', since, clock: new Date(installation.now).toISOString() },
  })
  await updater.refresh()
  expect((await incidents.list({ limit: 5 })).map(({ staleSince }) => staleSince)).toEqual([undefined, undefined])
})

test.each(['problems', 'affected', 'timeline'])(
  'an incident with damaged %s does not stop the others',
  async (list) => {
    const { installation, updater, store, id } = await startWithFailedNode()
    const before = (await store.get(id))!
    await store.commit('main', [{ before, after: { ...before, version: before.version + 1, [list]: [null] } }])
    await installation.report(['node.lost', { node: 'pve2' }])
    await updater.processEvents()
    expect(Object.values(await installation.shownCards())).toContain('failed Node pve2 offline')
  },
)

describe('a failure is shown as out of date', () => {
  test.each([
    ['the watcher has stopped', 'fresh', 30_000, 'failed'],
    ['the watcher has stopped', 'fresh', 30_001, 'stale'],
    ['quorum has been missing', 'stale', 8000, 'failed'],
    ['quorum has been missing', 'stale', 8001, 'stale'],
  ] as const)('or not, when %s (%s) for %i ms: %s', async (_, view, ms, expected) => {
    const { installation, updater, id } = await startWithFailedNode()
    await installation.recordPoll()
    installation.now += ms
    if (view === 'stale') await installation.recordPoll(view, installation.now - ms)
    await updater.refresh()
    expect((await installation.cards.get(keysOf(id)[0]!))!.message.state).toBe(expected)
  })
})

describe('the events of a running job', () => {
  /** An installation with a job that expects the loss of pve1, and its return within two minutes. */
  function startWithJob(more: Partial<ExpectedChange> = {}) {
    const installation = new WatchedInstallation()
    const { now } = installation
    const expectation: Expectation = {
      job: 'reboot',
      cluster: 'main',
      changes: [{ kinds: ['node.lost', 'node.back'], nodes: ['pve1'], ...more }],
      shown: { card: 'c', target: 'web:general', thread: 'c', language: 'en' },
      from: now,
      until: now + 60_000,
      overBy: now + 120_000,
    }
    const job = { isRunning: true, showExpected: vi.fn(async (_: Expectation, __: ClusterEvent) => {}) }
    const { updater, incidents } = installation.process(undefined, {
      expectations: async () => (job.isRunning ? [expectation] : []),
      showExpected: job.showExpected,
      // In the lab, the incidents' clock differs from the real one, on which jobs have their deadlines.
      incidentNow: () => installation.now + 600_000,
    })
    const listShown = () => job.showExpected.mock.calls.map(([of, { kind, node }]) => `${of.job} ${kind} ${node}`)
    const listOpen = async () => (await incidents.list({ live: true, limit: 5 })).map(({ subject }) => subject).sort()
    return { installation, job, updater, incidents, listShown, listOpen }
  }

  test('are shown in its thread, and only open an incident if their problem outlasts it', async () => {
    const { installation, updater, incidents, listShown, listOpen } = startWithJob()
    await installation.report(['node.lost', { node: 'pve1' }], ['node.lost', { node: 'pve2' }])
    await updater.processEvents()
    installation.now += 119_999
    await updater.refresh()
    expect(await listOpen()).toEqual(['node pve2'])

    installation.now += 1
    await updater.refresh()
    expect(await listOpen()).toEqual(['node pve1', 'node pve2'])
    expect(await incidents.listExpectedProblems('main')).toEqual([])
    expect(listShown()).toEqual(['reboot node.lost pve1'])
    const [late] = await incidents.list({ limit: 1 })
    expect(late).toMatchObject({ learntAt: '2026-01-01T00:12:00.000Z', openedAt: '2026-01-01T00:00:00.000Z' })
    expect((await installation.cards.get(keysOf(late!.id)[0]!))!.message.text).toBe(
      'Job reboot caused this on purpose. It lasts longer than predicted.',
    )
  })

  test('are not shown if the job shuts down the whole cluster', async () => {
    const { installation, updater, listShown, listOpen } = startWithJob({ wholeCluster: 'stays-down' })
    await installation.report(['node.lost', { node: 'pve1' }])
    await updater.processEvents()
    expect([listShown(), await listOpen()]).toEqual([[], []])
  })

  test('are shown again if that has failed', async () => {
    const { installation, updater, job, listShown } = startWithJob()
    job.showExpected.mockRejectedValueOnce(new Error('killed'))
    await installation.report(['node.lost', { node: 'pve1' }])
    await expect(updater.processEvents()).rejects.toThrow('killed')
    await updater.processEvents()
    expect(listShown()).toHaveLength(2)
  })

  test('still end the problem of an incident', async () => {
    const { installation, updater, job, listOpen } = startWithJob()
    job.isRunning = false
    await installation.report(['node.lost', { node: 'pve1' }])
    await updater.processEvents()
    job.isRunning = true
    await installation.report(['node.back', { node: 'pve1' }])
    await updater.processEvents()
    expect(await listOpen()).toEqual([])
  })
})

describe('an incident', () => {
  test('has the configured severity, the window that covers it, and what depends on a lost storage', async () => {
    const installation = new WatchedInstallation()
    const window = { cluster: 'main', from: installation.now, until: installation.now + 60_000, by: 'web:ana' }
    let windows = [{ ...window, id: 'mute-of-a-replaced-guest', node: 'pve1' }]
    const dependents = { neighbours: ['nas'], assumedGroups: [], guests: [], hasUnreadGuests: false }
    const { updater, incidents } = installation.process(undefined, {
      severities: { 'storage.lost': 'critical' },
      maintenanceWindows: async () => windows,
      async endMaintenanceOfReplacedGuests() {
        await installation.log.lastPoll()
        windows = [{ ...window, id: 'w1', node: 'pve1' }]
      },
      addStorageDependents: async (events) => events.map((event) => ({ ...event, dependents })),
    })
    const read = async () => (await incidents.list({ limit: 1 }))[0]!
    await installation.report(['storage.lost', { storage: 'nas', node: 'pve1' }])
    await updater.processEvents()
    expect(await read()).toMatchObject({ severity: 'critical', announced: { id: 'w1' }, problems: [{ dependents }] })

    await updater.refresh()
    expect((await read()).announced?.id).toBe('w1')
    installation.now += 60_000
    await updater.refresh()
    expect((await read()).announced).toBeUndefined()
  })

  test('of a node learns who must power it on, and that HA or Ceph has failed since', async () => {
    const installation = new WatchedInstallation()
    const power = { refresh: async () => {}, listManualNodes: async (nodes: readonly string[]) => [...nodes] }
    const { updater, incidents } = installation.process(undefined, { power })
    await installation.report(failover[0]!, ['ha.disarmed', {}])
    installation.now += 600_000
    await installation.report(['ceph.unavailable', {}], ['lrm.dead', { node: 'pve3' }])
    await updater.processEvents()
    await updater.refresh()
    expect((await incidents.list({ limit: 5 })).find(({ node }) => node === 'pve1')).toMatchObject({
      manualPowerNodes: ['pve1', 'pve3'],
      haGap: 'disarmed',
      deadLrmNodes: ['pve3'],
      cephOutage: { kind: 'ceph.unavailable' },
    })
  })

  test('names the guests that the watcher knew, even if the cluster cannot be read', async () => {
    const installation = new WatchedInstallation()
    const inventory = new CopyOnWriteTable<KnownGuest>(emptyTable)
    inventory.set('vm:100', { name: 'web', node: 'pve1', isRunning: true })
    inventory.set('vm:101', { name: 'archive', node: 'pve1', isRunning: false })
    inventory.set('vm:102', { name: 'db', node: 'pve2', isRunning: true })
    await installation.report(failover[0]!, ['backup.failed', { guest: 'vm:102', node: 'pve2' }])
    const { log } = installation
    await log.append(
      (await log.acquireLease('watcher', 60_000))!,
      await log.loadState(),
      { inventory: inventory.value },
      [],
    )

    await installation
      .process(undefined, { readCluster: () => Promise.reject(new Error('timeout')) })
      .updater.processEvents()
    expect(Object.values(await installation.shownCards())).toEqual(
      expect.arrayContaining([
        'failed Node pve1 offline: 1 VM affected',
        'warning Backup of VM 102 (db) failed on pve2',
      ]),
    )
  })

  test.each([
    ['the cluster is read', 'readCluster', 1],
    ['the windows are read', 'windows', 2],
  ])('keeps an acknowledgement that arrives while %s', async (_, slowStep, attempts) => {
    const { installation, incidents, id } = await startWithFailedNode()
    const read = async <Result>(step: string, result: Result) => {
      if (step === slowStep) await incidents.act(id, { kind: 'ack', by: 'web:ana', once: 'click' }, {})
      return result
    }
    const readCluster = vi.fn(() => read('readCluster', { isQuorate: true, isSplit: false, nodes: [], guests: [] }))
    const { updater } = installation.process(undefined, { readCluster, maintenanceWindows: () => read('windows', []) })
    const at = new Date(installation.now).toISOString()
    await updater.report([{ kind: 'node.fenced', cluster: 'main', node: 'pve1', key: 'own', severity: 'warning', at }])

    const { state, timeline } = (await incidents.get(id))!
    expect([state, timeline.at(-1)?.event?.key]).toEqual(['acknowledged', 'own'])
    expect(readCluster).toHaveBeenCalledTimes(attempts)
  })

  test("gets a job's own event after the watcher's earlier ones, also if another worker interferes", async () => {
    const installation = new WatchedInstallation()
    const { updater, incidents, store } = installation.process()
    vi.spyOn(store, 'commit').mockResolvedValueOnce(false)
    await installation.report(failover[0]!)
    const at = new Date(installation.now).toISOString()
    await updater.report([{ kind: 'node.back', cluster: 'main', node: 'pve1', key: 'own', severity: 'info', at }])
    expect(await incidents.list({ limit: 5 })).toMatchObject([{ state: 'resolved' }])
  })

  test('is not opened again when its events are replayed long after its end', async () => {
    const { installation, updater, incidents, store } = await startWithFailedNode()
    await installation.report(['node.back', { node: 'pve1' }])
    await updater.processEvents()
    const before = await incidents.list({ limit: 5 })
    installation.now += 30 * 60_000
    expect(await store.recent('main', installation.now)).toHaveLength(1)
    installation.now += 1
    expect(await store.recent('main', installation.now)).toEqual([])

    await installation.keyspace.redis.del(`${installation.keyspace.prefix}:incidents:cursor:main`)
    const commit = store.commit.bind(store)
    // A conflict would be retried forever.
    vi.spyOn(store, 'commit').mockImplementation(async (...args) => (await commit(...args)) || expect.unreachable())
    await updater.processEvents()
    expect(await incidents.list({ limit: 5 })).toEqual(before)
  })

  test('about a dead guest is diagnosed once', async () => {
    const installation = new WatchedInstallation()
    const diagnose = vi.fn(async () => new Map())
    const { updater } = installation.process(undefined, { diagnose })
    await installation.report(['guest.died', { guest: 'vm:100', node: 'pve2' }], failover[0]!)
    await updater.processEvents()
    for (let round = 0; round < 2; round++) {
      await updater.refresh()
      await updater.diagnoseFaults()
    }
    expect(diagnose.mock.calls).toMatchObject([[[{ key: 'died vm:100' }], { aborted: false }]])
  })
})

describe('posting', () => {
  /** An installation whose outbox records what is put into it, and rejects the cards for which `fails` holds. */
  function startRecording(fails = (_: Card) => false) {
    const installation = new WatchedInstallation()
    const put: Card[] = []
    const outbox = { put: async (card: Card) => (fails(card) ? Promise.reject(new Error('full')) : put.push(card) > 0) }
    const log = { error: vi.fn() }
    const { updater } = installation.process(undefined, { outbox, log })
    /** Applies events, and returns what that has posted to a channel, without the incident's ID in the keys. */
    async function post(target: string, ...events: [EventKind, Partial<ClusterEvent>][]) {
      put.length = 0
      await installation.report(...events)
      await updater.processEvents()
      const cards = put.filter((card) => card.target === target)
      return JSON.parse(JSON.stringify(cards).replaceAll(/i-[a-z0-9]{8}/g, 'ID')) as Card[]
    }
    return { installation, updater, put, log, post }
  }

  test('puts the card before its replies, each change with a later stage, and no reply twice', async () => {
    const { post } = startRecording()
    const reply = { thread: 'ID.web.general' }
    const first = await post('web:general', failover[0]!)
    expect(first).toMatchObject([
      { key: 'ID.web.general', stage: 1 },
      { key: 'ID.web.general.1', ...reply },
    ])
    expect(first[0]).not.toHaveProperty('cluster')
    expect(await post('web:general', failover[1]!)).toMatchObject([{ stage: 2 }, { key: 'ID.web.general.2', ...reply }])
  })

  test('in Slack, the end of a step edits the reply about its beginning, and an implied event is left out', async () => {
    const { post } = startRecording()
    const [, , fencing] = await post('slack:C1', failover[0]!, failover[1]!)
    const margin = (spare: number): [EventKind, object] => ['quorum.margin', { values: { margin: spare } }]
    const [, ...replies] = await post(
      'slack:C1',
      margin(0),
      ['node.fenced', { node: 'pve1' }],
      failover[2]!,
      ['guest.running', { guest: 'vm:100', node: 'pve2' }],
      ['node.back', { node: 'pve1' }],
      margin(1),
    )
    expect([fencing!, ...replies].map(({ key }) => key)).toEqual(
      [2, 3, 2, 5, 5, 7].map((line) => `ID.slack.C1.${line}`),
    )
    expect(replies[1]!.stage).toBeGreaterThan(fencing!.stage)
  })

  test.each([
    [8, 8, 'HA restarts VM 7 on pve2'],
    [9, 1, 'HA restarts 9 guests on other nodes'],
  ])('%i recoveries at once get %i replies', async (count, replyCount, lastTitle) => {
    const { post } = startRecording()
    await post('web:general', failover[0]!)
    const recoveries = Array.from({ length: count }, (_, i): [EventKind, object] => [
      'guest.recovered',
      { guest: `vm:${i}`, from: 'pve1', to: 'pve2' },
    ])
    const [, ...replies] = await post('web:general', ...recoveries)
    expect([replies.length, replies.at(-1)?.message.title]).toEqual([replyCount, lastTitle])
  })

  test("the card of a power cut has its cluster, which the UPS rule's buttons need", async () => {
    expect((await startRecording().post('web:general', ['ups.on-battery', {}]))[0]).toMatchObject({ cluster: 'main' })
  })

  test('a card that fails holds up no other, and its own cluster posts it after five seconds', async () => {
    let failingNode = 'pve1'
    const { installation, updater, put, log, post } = startRecording(
      ({ message }) => message.event?.node === failingNode,
    )
    expect(await post('web:general', failover[0]!, ['node.lost', { node: 'pve2' }])).toHaveLength(2)
    expect(log.error).toHaveBeenCalledOnce()
    installation.now += 4999
    await updater.refresh()
    installation.now += 1
    await expect(updater.refresh()).rejects.toThrow('full')

    failingNode = 'none'
    put.length = 0
    await installation.process(undefined, { cluster: 'other' }).updater.refresh()
    await updater.refresh()
    await updater.refresh()
    expect(put.map(({ message }) => message.event?.node)).toEqual(['pve1', 'pve1', 'pve1', 'pve1'])
  })
})
