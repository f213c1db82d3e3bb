import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { LoopMonitor } from '../../src/app/features/watch/loop-health.ts'
import { strings } from '../../src/app/runtime.ts'
import { parseRedisUrl } from '../../src/config.ts'
import type { Card } from '../../src/core/cards/outbox.ts'
import { connectOnce } from '../../src/engine/store/redis.ts'
import { TestInstallation } from '../fixtures/test-installation.ts'

let installation: TestInstallation
beforeAll(async () => {
  installation = await TestInstallation.start()
})
afterAll(() => installation.close())

test('/readyz and /metrics answer on the main listener only where no proxy leads to it', async () => {
  const http = { listen: '127.0.0.1:0', monitoring: { listen: '127.0.0.1:0' } }
  const local = await installation.bot('local')
  const proxied = await installation.bot('proxied', { http: { ...http, publicUrl: 'https://quorum.example.com' } })
  for (const path of ['/readyz', '/metrics']) {
    expect((await fetch(local.http + path)).status).toBe(200)
    expect((await fetch(local.http + path, { headers: { 'x-forwarded-for': '192.0.2.1' } })).status).toBe(404)
    expect((await fetch(proxied.http + path)).status).toBe(404)
  }
})

test('dead workers are announced on one card, which only a new poll takes back', async () => {
  const redis = await connectOnce(parseRedisUrl(installation.redis.url))
  onTestFinished(() => redis.disconnect())
  const cards = new Map<string, Card>()
  const titles = () => [...cards.values()].map(({ message }) => message.title)
  let polledAt = 1
  const startMonitor = () =>
    new LoopMonitor({
      redis,
      prefix: 'silent',
      cluster: 'main',
      pollMs: 2000,
      checkIntervalMs: 30_000,
      lastPolledAt: async () => polledAt,
      outbox: { put: async (card) => Boolean(cards.set(card.key, card)) },
      posts: [
        { target: 'web:alertas', renderContext: { strings: strings.es, language: 'es', tz: 'UTC', nameOf: String } },
      ],
    })
  const monitor = startMonitor()
  await monitor.check()
  await monitor.check()
  expect(monitor.failing).toEqual([])
  await monitor.check()
  await monitor.check()
  expect(monitor.failing).toEqual(['watcher'])
  await startMonitor().check()
  expect(titles()).toEqual(['Quorum no está vigilando main'])
  polledAt = 2
  await monitor.check()
  expect(monitor.failing).toEqual([])
  expect(titles()).toEqual(['Quorum vuelve a vigilar main'])
})
