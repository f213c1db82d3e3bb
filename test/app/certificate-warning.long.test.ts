import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { TestInstallation } from '../fixtures/test-installation.ts'

test('a bot that cannot use its TLS certificate warns each channel in its language, and still answers', async () => {
  const installation = await TestInstallation.start({ speed: 0 })
  onTestFinished(() => installation.close())
  // The file has to exist, because a missing one is already rejected when the configuration loads.
  const damaged = join(installation.folder, 'damaged.pem')
  writeFileSync(damaged, 'not a certificate')
  const chat = await installation.bot('tls', {
    http: { listen: '127.0.0.1:0', tls: { cert: damaged, key: damaged } },
    channels: [
      { cluster: 'main', post: ['web:alerts'] },
      { cluster: 'main', post: ['web:alertas'], language: 'es' },
    ],
  })

  const warningIn = async (channel: string) =>
    (await chat.card(({ title }) => title.includes('TLS'), 'the warning', channel)).message
  expect(await warningIn('alerts')).toMatchObject({
    state: 'warning',
    text: expect.stringMatching(/`doctor`.*ERR_OSSL_PEM/),
  })
  expect((await warningIn('alertas')).title).toBe('Quorum no puede usar su certificado TLS')
  expect(JSON.stringify(await chat.answerTo('admin', 'doctor'))).toContain('http.tls.cert')
})
