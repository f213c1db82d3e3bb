/** What follows from the readings of a UPS: one incident and one shutdown. Each test has its own Redis prefix. */

import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { openIncidents } from '../../../../src/app/features/incidents/incidents.ts'
import { startOutageReporter } from '../../../../src/app/features/power/ups.ts'
import { localMembership } from '../../../../src/app/membership.ts'
import { openJobService, openRuntime, strings } from '../../../../src/app/runtime.ts'
import { loadConfig, readEnvironment } from '../../../../src/config.ts'
import type { Language } from '../../../../src/core/language.ts'
import { splitTimestamps } from '../../../../src/core/time.ts'
import { applyEvents } from '../../../../src/features/incidents/apply-events.ts'
import { incidentCard } from '../../../../src/features/incidents/cards/incident-card.ts'
import type { OncallMaintenanceWindow } from '../../../../src/features/incidents/oncall/oncall.ts'
import { pagerDue } from '../../../../src/features/incidents/oncall/pager-sync.ts'
import { pagesDue } from '../../../../src/features/incidents/oncall/paging.ts'
import { readIncidentSubject } from '../../../../src/features/incidents/oncall/push/incident-subject.ts'
import { UpsObserver } from '../../../../src/features/power/nut/observer.ts'
import type { ShutdownRecord } from '../../../../src/features/power/shutdown-record.ts'
import type { UpsPoll } from '../../../../src/features/power/ups/outage.ts'
import { OutageReporter } from '../../../../src/features/power/ups/outage-reporter.ts'
import { RuleJobs } from '../../../../src/features/power/ups/rule-jobs.ts'
import { UpsMonitor } from '../../../../src/features/power/ups/ups-monitor.ts'
import { UpsStore } from '../../../../src/features/power/ups/ups-store.ts'
import { MemoryPower } from '../../../commands/fixtures/memory-power.ts'
import { TestInstallation, until } from '../../../fixtures/test-installation.ts'
import { createDirectory } from '../../incidents/oncall/directory.ts'
import { PowerFailure, readings, rule } from './power-failure.ts'

let installation: TestInstallation
let siteCount = 0

beforeAll(async () => {
  installation = await TestInstallation.start({ speed: 0 })
})
afterAll(() => installation.close())

const readerIn = (language: Language) => ({ strings: strings[language], language, tz: 'UTC', nameOf: String })

/**
 * The test is the UPS and the clock. Each poll is followed by two new reporters at once, like workers that were just
 * started.
 */
async function openSite(oncall: object = {}) {
  const prefix = `site-${++siteCount}`
  const env = await installation.environment(prefix, {
    channels: [{ post: ['web:ops'] }],
    people: [{ name: 'Ana', ids: ['web:ana'] }],
    oncall: { rotation: { everyone: ['Ana'], handoff: 'mon 09:00' }, ...oncall },
  })
  let nowMs = Date.UTC(2026, 11, 17, 3, 12)
  const runtime = await openRuntime({
    name: 'test',
    config: loadConfig({ role: 'worker', env }),
    environment: readEnvironment({ ...env, QUORUM_DATA: `${env.QUORUM_DATA}/${prefix}`, LOG_LEVEL: 'silent' }),
    key: Buffer.from(env.QUORUM_KEY!, 'hex'),
    membership: localMembership(false),
    labTime: () => nowMs,
  })
  onTestFinished(() => runtime.close())

  const { recordCrypto, outbox, now, config } = runtime
  const { store, posts, incidents } = openIncidents(runtime, false)
  const ups = new UpsStore(runtime.queueRedis, prefix, recordCrypto)
  const power = new MemoryPower()
  power.rule = { ...rule, stableForMs: 90_000 }

  const hash = (value: unknown) => recordCrypto.name(value)
  const shared = { cluster: 'main', power, outbox, posts: posts('main'), hash, now, toCardTime: (ms: number) => ms }
  const findNothing = async () => undefined
  const jobs = { idOf: () => 'j-1', read: findNothing, findRunningJob: findNothing, queue: findNothing }
  const monitor = new UpsMonitor({
    ...shared,
    store: ups,
    jobs,
    observer: new UpsObserver(now),
    readClusterSeenAtMs: findNothing,
  })
  const report = () =>
    new OutageReporter({ ...shared, ups, incidents: store, severities: config.oncall.severity, readerIn }).report()

  const windows: OncallMaintenanceWindow[] = []
  const pages = new Set<string>()
  const list = () => incidents.list({ limit: 10 })
  const readContext = () => ({ now: nowMs, plan: config.oncall, swaps: [], windows })

  async function reads(name: keyof typeof readings, seconds = 2, { isReported = true } = {}) {
    power.ups = readings[name]
    for (let passed = 0; passed < seconds; passed += 2) {
      nowMs += 2000
      await monitor.poll()
      if (isReported) await Promise.all([report(), report()])
      for (const { id } of (await list()).flatMap((incident) => pagesDue(incident, readContext(), ['Ana'])))
        pages.add(id)
    }
    return (await list())[0]!
  }
  return { runtime, ups, power, incidents, windows, pages, list, reads, readContext }
}

describe('the incident of a power cut', () => {
  it('wakes nobody for flickers, which share it', async () => {
    const { reads, pages, list } = await openSite()
    for (const mainsSeconds of [2, 2, 14, 80, 14]) {
      expect((await reads('battery', 16)).state).toBe('open')
      await reads('mains', mainsSeconds)
    }
    expect(await list()).toMatchObject([{ kind: 'ups.on-battery', state: 'resolved' }])
    expect(pages.size).toBe(0)
  })

  it('notifies after 30 s without a rule, in a maintenance window, and with a policy of channels only', async () => {
    const { reads, pages, power, windows } = await openSite({
      policy: { critical: [{ after: '0s', notify: ['channel'] }] },
    })
    power.rule = undefined
    windows.push({ id: 'w', cluster: 'main', from: 0, until: Infinity, by: 'web:ana' })

    await reads('battery', 30)
    expect(pages.size).toBe(0)
    await reads('battery', 10)
    expect([...pages]).toEqual([expect.stringMatching(/Ana$/)])
  })

  it.each(['ack', 'resolve'] as const)('notifies again at the countdown after an %s', async (kind) => {
    const { reads, pages, incidents } = await openSite()
    const { id } = await reads('battery', 32)
    await incidents.act(id, { kind, by: 'web:ana' }, {})
    expect((await reads('battery')).state).not.toBe('open')

    const incident = await reads('critical', 10)
    expect([incident.id, incident.state, pages.size]).toEqual([id, 'open', 2])

    const renderContextOf = async () => ({ ...readerIn('en'), tz: 'America/Lima' })
    const push = await readIncidentSubject(
      { ...incident, person: 'Ana' },
      incidents,
      {
        renderContextOf,
        identityOf: String,
        directory: createDirectory([], [{ name: 'Ana', ids: [] }]),
      },
      { windows: async () => [], now: Date.now },
    )
    expect((await push?.write())?.text).toMatch(/22:13:38 GMT-5.*cluster abort/)
  })

  it('waits for the countdown if its severity was lowered, and then skips the delay of the pager', async () => {
    const { reads, pages, readContext } = await openSite({ severity: { 'ups.on-battery': 'info' } })
    expect([(await reads('battery', 40)).state, pages.size]).toEqual(['open', 0])

    const incident = await reads('critical', 4)
    const { plan, ...context } = readContext()
    const policy = { ...plan.policy, critical: [{ afterMs: 600_000, notify: ['pager' as const] }] }
    expect(pagerDue(incident, undefined, { ...context, plan: { ...plan, policy } })?.action).toBe('trigger')
    expect(pages.size).toBe(1)
  })

  it.each([rule, undefined])(
    'notifies once when the UPS falls silent on battery, and is not resolved by silence',
    async (given) => {
      const { reads, pages, power } = await openSite()
      power.rule = given
      await reads('battery')
      await reads('stale', 26)
      expect(pages.size).toBe(1)

      await reads('mains')
      expect((await reads('stale', 100)).state).toBe('open')
      expect((await reads('mains', 12)).state).toBe('resolved')
    },
  )

  it('stays open until a cluster that a person has shut down is started', async () => {
    const { reads, power, runtime, list } = await openSite()
    await reads('battery')
    const shutdown: Partial<ShutdownRecord> = {
      phase: 'down',
      orderedBy: 'person',
      nodes: [],
      beganAtMs: runtime.now(),
    }
    await power.saveShutdown('main', shutdown as ShutdownRecord)
    await reads('mains', 100)
    await reads('battery', 4)
    expect((await reads('mains', 100)).state).toBe('open')

    power.shutdowns.get('main')!.phase = 'started'
    const { state, actions } = incidentCard(await reads('mains'), readerIn('en'))
    expect([state, actions]).toEqual(['ok', undefined])
    expect(await list()).toMatchObject([{ state: 'resolved' }])
  })

  it('is resolved although no reporter saw the end, and the next outage has its own', async () => {
    const { reads, list } = await openSite()
    await reads('battery')
    await reads('mains', 100, { isReported: false })
    await reads('battery', 4)
    expect(await list()).toMatchObject([{ state: 'open' }, { state: 'resolved' }])
  })

  it.each(['node.lost', 'cluster.unseen', 'storage.lost'] as const)('does not absorb %s', async (kind) => {
    const cut = await (await openSite()).reads('battery')
    const event = { kind, cluster: 'main', key: 'k', severity: 'critical', at: cut.lastAt, node: 'pve1' } as const
    expect(applyEvents([cut], [event], { now: 0, severities: {}, makeId: () => 'other' })).toMatchObject([
      { id: 'i-other' },
    ])
  })

  it("shows its deadline on the lab's clock", async () => {
    const { runtime, ups, list } = await openSite()
    const failure = new PowerFailure()
    failure.facts.nowMs = Date.now()
    await ups.update('main', () => failure.reads('critical', 4).state)

    const reporter = startOutageReporter(runtime, { cluster: 'main', lab: true })
    const incident = await until(async () => (await list())[0], 'the incident').finally(reporter.stop)

    const { text = '', countdownEndsAt } = incidentCard(incident, readerIn('en'))
    expect(splitTimestamps(text)[1]).toMatchObject({ text: expect.stringMatching(/^17 Dec, 03:1/) })
    expect(countdownEndsAt).toBe(new Date(failure.facts.nowMs + rule.countdownMs).toISOString())
  })
})

class Killed extends Error {}

/**
 * Monitors on a real store, queue, outbox and audit trail. The test is their UPS and their clock, and no job is run.
 */
async function openMonitors(prefix: string) {
  const env = await installation.environment(prefix, { channels: [{ post: ['web:ops'] }] })
  const runtime = await openRuntime({
    name: 'test',
    config: loadConfig({ role: 'worker', env }),
    environment: readEnvironment({ ...env, QUORUM_DATA: `${env.QUORUM_DATA}/${prefix}`, LOG_LEVEL: 'silent' }),
    key: Buffer.from(env.QUORUM_KEY!, 'hex'),
    membership: localMembership(false),
  })
  const jobService = openJobService(runtime, { get: () => expect.unreachable('Proxmox was asked') })
  onTestFinished(async () => {
    await jobService.close()
    await runtime.close()
  })

  const { jobStore, locks, audit, recordCrypto, queueRedis } = runtime
  const store = new UpsStore(queueRedis, prefix, recordCrypto)
  const world = {
    nowMs: Date.now() - 3600_000,
    reading: readings.critical as UpsPoll['reading'],
    writesLeft: Infinity,
  }

  /** The process dies right after this write, if it was its last. */
  const mortal =
    <A extends unknown[], R>(write: (...args: A) => Promise<R>) =>
    async (...args: A): Promise<R> => {
      if (world.writesLeft <= 0) throw new Killed()
      world.writesLeft -= 1
      return write(...args)
    }

  const shared = {
    cluster: 'main',
    hash: (value: unknown) => recordCrypto.name(value),
    outbox: { put: mortal(runtime.outbox.put.bind(runtime.outbox)) },
  }
  const createMonitor = () =>
    new UpsMonitor({
      ...shared,
      store: { read: (cluster) => store.read(cluster), update: mortal(store.update.bind(store)) },
      observer: new UpsObserver(() => world.nowMs),
      power: {
        readRawUps: async () => world.reading,
        readShutdown: async () => undefined,
        findUpsRule: () => ({ ...rule, countdownMs: 2000, stableForMs: 2000 }),
      },
      jobs: new RuleJobs({
        ...shared,
        jobStore,
        locks,
        trail: audit.trail,
        audit: mortal(audit.log.append),
        enqueue: mortal(jobService.enqueue),
        findPlace: () => ({ target: 'web:ops', language: 'en', tz: 'UTC' }),
      }),
      posts: openIncidents(runtime, false).posts('main'),
      toCardTime: (ms) => ms,
      readClusterSeenAtMs: async () => undefined,
      now: () => world.nowMs,
    })

  async function poll(times: number, monitorCount = 1): Promise<void> {
    for (let polled = 0; polled < times; polled++) {
      world.nowMs += 2000
      const polls = Array.from({ length: monitorCount }, () => createMonitor().poll())
      await Promise.all(polls).catch((error) => {
        if (!(error instanceof Killed)) throw error
        world.writesLeft = Infinity
      })
    }
  }

  const count = async () => ({
    queued: await jobService.queue.getWaitingCount(),
    audited: (await audit.trail.list(({ kind }) => kind === 'ordered', 10)).length,
    cards: (await queueRedis.keys(`${prefix}:card:*`)).length,
  })
  return { world, store, poll, count }
}

describe('the UPS monitor', () => {
  /** The cards are those of the countdown's beginning and of the job. */
  const once = { queued: 1, audited: 1, cards: 2 }

  it('orders one shutdown if three workers poll at once', async () => {
    const { poll, count } = await openMonitors('three')
    await poll(6, 3)
    expect(await count()).toEqual(once)
  })

  it.each(Array.from({ length: 12 }, (_, index) => index))(
    'orders one shutdown if it is killed after %i writes',
    async (writes) => {
      const { world, poll, count } = await openMonitors(`killed-${writes}`)
      world.writesLeft = writes
      await poll(6)
      expect([world.writesLeft, await count()]).toEqual([Infinity, once])
    },
  )
})
