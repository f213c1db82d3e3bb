import { expect, onTestFinished, test } from 'vitest'
import { parseRedisUrl } from '../../src/config.ts'
import { connect } from '../../src/engine/store/redis.ts'
import { TestInstallation } from '../fixtures/test-installation.ts'

test('a maintenance window that is deleted from Redis is reported to each channel in its language, and audited', async () => {
  const installation = await TestInstallation.start({ speed: 0 })
  onTestFinished(() => installation.close())
  const redis = connect(parseRedisUrl(installation.redis.url)!, 'queue', () => {})
  onTestFinished(() => redis.disconnect())
  const chat = await installation.bot('lost', {
    channels: [
      { cluster: 'main', post: ['web:alerts'] },
      { cluster: 'main', post: ['web:alertas'], language: 'es' },
    ],
  })
  await chat.say('admin', 'oncall maintenance pve2 for:2h')
  await chat.card(({ state }) => state === 'ok', 'the window')

  await redis.del('lost:oncall:window')

  const noticeIn = async (channel: string) =>
    (await chat.card(({ state }) => state === 'warning', 'the notice', channel)).message.text
  expect(await noticeIn('alerts')).toMatch(/Maintenance windows: `.*oncall maintenance`/)
  expect(await noticeIn('alertas')).toContain('Ventanas de mantenimiento')
  await chat.say('admin', 'audit list')
  await chat.card((message) => JSON.stringify(message).includes('maintenance-window-missing'), 'the audit entry')
})
