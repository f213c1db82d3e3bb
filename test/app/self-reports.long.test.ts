import { Redis } from 'ioredis'
import { expect, onTestFinished, test } from 'vitest'
import { configOf } from '../features/health/healthy-cluster.ts'
import { TestInstallation } from '../fixtures/test-installation.ts'

test('two workers that start after three hours tell once of the gap and of an expired token', async () => {
  const installation = await TestInstallation.start({ speed: 1 })
  onTestFinished(() => installation.close())
  configOf(installation.sim.cluster).access.users.get('quorum@pve')!.tokens.get('bot')!.expire = 1

  const settings = { channels: [{ post: ['web:ops'] }] }
  const chat = await installation.bot('away', settings)

  const redis = new Redis(installation.redis.url)
  const at = Date.now() - 3 * 3600_000
  const lastPoll = { at, watchedMs: 0, view: { state: 'fresh', since: new Date(at).toISOString() } }
  await redis.set('away:watch:main:beat', installation.recordCrypto.wrap('watch-beat', 'away:watch:main', lastPoll))
  redis.disconnect()

  await Promise.all([installation.localWorker('away', settings), installation.localWorker('away', settings)])
  const cardWith = (title: RegExp) => chat.card((card) => title.test(card.title), String(title), 'ops', 100_000)
  await cardWith(/^Quorum was not watching cluster main for 3 h/)
  await cardWith(/^The token "act" of cluster main does not work/)

  await chat.say('operator', 'recap since:12h', 'ops')
  const { message } = await cardWith(/some of it is unknown/)
  expect(JSON.stringify(message.fields)).toContain('Quorum was not watching from')

  const reports = (await chat.messages('ops')).filter(({ id }) => /^(unwatched|token)-/.test(id))
  expect(reports).toHaveLength(2)
})
