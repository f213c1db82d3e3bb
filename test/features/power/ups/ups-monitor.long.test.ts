import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { openIncidents } from '../../../../src/app/features/incidents/incidents.ts'
import { localMembership } from '../../../../src/app/membership.ts'
import { openJobService, openRuntime } from '../../../../src/app/runtime.ts'
import { loadConfig, readEnvironment } from '../../../../src/config.ts'
import type { PagerEvent } from '../../../../src/features/incidents/oncall/pagerduty.ts'
import { UpsObserver } from '../../../../src/features/power/nut/observer.ts'
import { resolveFormerPagerAlert } from '../../../../src/features/power/ups/former-pager-alert.ts'
import type { UpsPoll } from '../../../../src/features/power/ups/outage.ts'
import { RuleJobs } from '../../../../src/features/power/ups/rule-jobs.ts'
import { UpsMonitor } from '../../../../src/features/power/ups/ups-monitor.ts'
import { UpsStore } from '../../../../src/features/power/ups/ups-store.ts'
import { TestInstallation } from '../../../fixtures/test-installation.ts'
import { readings, rule } from './power-failure.ts'

let installation: TestInstallation
const closers: (() => Promise<void>)[] = []

beforeAll(async () => {
  installation = await TestInstallation.start({ speed: 0 })
})

afterAll(async () => {
  for (const close of closers) await close()
  await installation.close()
})

class Killed extends Error {}

/** Monitors on a real store, queue, outbox and audit trail. The test is their UPS and their clock, and no job is run. */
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
  closers.push(
    () => jobService.close(),
    () => runtime.close(),
  )

  const { runs, locks, audit, recordCrypto, queueRedis } = runtime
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
        runs,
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

  it('resolves the pager alert of an earlier release after its outage, once the pager can be reached', async () => {
    const { world, store, poll } = await openMonitors('pager')
    const events: PagerEvent[] = []
    const parts = { cluster: 'main', store, send: async (event: PagerEvent) => void events.push(event), onRefused() {} }

    await poll(2)
    const outageBeganAtMs = (await store.read('main')).outage!.beganAtMs
    await store.update('main', (state) => ({ ...state, pagerAlert: { outageBeganAtMs, isAccepted: true } }))
    await resolveFormerPagerAlert(parts)
    expect(events).toEqual([])

    world.reading = readings.mains
    await poll(3)
    const unreachable = { ...parts, send: () => Promise.reject(new Error('not reached')) }
    await expect(resolveFormerPagerAlert(unreachable)).rejects.toThrow()
    await resolveFormerPagerAlert(parts)
    await resolveFormerPagerAlert(parts)

    expect(events).toMatchObject([{ action: 'resolve', dedupKey: `quorum-ups-main-${outageBeganAtMs}` }])
  })
})
