import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { TestInstallation } from '../fixtures/test-installation.ts'

test('a bot that cannot read its TLS certificate warns each channel in its language, and still answers', async () => {
  const installation = await TestInstallation.start({ speed: 0 })
  onTestFinished(() => installation.close())
  const missing = join(installation.folder, 'missing.pem')
  const chat = await installation.bot('tls', {
    http: { listen: '127.0.0.1:0', tls: { cert: missing, key: missing } },
    channels: [
      { cluster: 'main', post: ['web:alerts'] },
      { cluster: 'main', post: ['web:alertas'], language: 'es' },
    ],
  })

  const warningIn = async (channel: string) =>
    (await chat.card(({ title }) => title.includes('TLS'), 'the warning', channel)).message
  expect(await warningIn('alerts')).toMatchObject({ state: 'warning', text: expect.stringMatching(/`doctor`.*ENOENT/) })
  expect((await warningIn('alertas')).title).toBe('Quorum no puede usar su certificado TLS')
  expect(JSON.stringify(await chat.answerTo('admin', 'doctor'))).toContain('http.tls.cert')
})
