import { expect, onTestFinished, test } from 'vitest'
import { startUps } from '../../../../src/simulator/ups/nut-server.ts'
import { listOfferedLines } from '../../../card-text.ts'
import { TestInstallation } from '../../../fixtures/test-installation.ts'

test('typed words acknowledge and abort a countdown, and the recap tells of it', async () => {
  const installation = await TestInstallation.start({ speed: 1 })
  const { sim, folder } = installation
  const ups = await startUps(sim.cluster, { pace: 'real' })
  onTestFinished(async () => {
    await installation.close()
    await ups.close()
  })

  const cluster = {
    name: 'main',
    endpoints: sim.endpoints,
    tokens: { read: sim.readToken, act: sim.token },
    tls: { ca: `${folder}/ca.pem` },
    ups: {
      address: `127.0.0.1:${ups.address.port}`,
      shutdown: { runtimeLeft: '10m', countdown: '5m', stableFor: '1s' },
    },
  }
  const settings = { clusters: [cluster], channels: [{ post: ['web:general'] }] }
  const chat = await installation.both(await installation.environment('words', settings))

  const usualAnswer = await chat.answerTo('operator', 'abort')
  expect(listOfferedLines(usualAnswer)[0]).toBe('job cancel')

  ups.change({ mains: 'off', runtimeSeconds: 550 })
  await chat.card(({ countdownEndsAt, incident }) => Boolean(countdownEndsAt && incident), 'the countdown')
  expect((await chat.answerTo('viewer', 'status')).text).toMatch(/^Quorum shuts the cluster down in/)
  for (const line of ['abort, the generator is on', 'cancela el apagado que ya viene la luz', 'abort?']) {
    expect((await chat.answerTo('operator', line)).actions?.[0]?.line).toMatch(/^cluster abort(?:ar)?$/)
  }
  expect((await chat.answerTo('viewer', 'stop')).error?.code).toBe('not-allowed')
  expect((await chat.answerTo('operator', 'ack')).incidentState).toBe('acknowledged')
  expect((await chat.answerTo('operator', '¡no apagues!')).state).toBe('ok')
  expect((await chat.answerTo('viewer', 'down')).text).toContain('The shutdown was aborted')
  expect((await chat.answerTo('operator', 'abort')).title).toMatch(/already/)

  ups.change({ mains: 'on' })
  await chat.card(({ incidentState }) => incidentState === 'resolved', 'the end of the incident')
  expect((await chat.answerTo('operator', 'abort')).title).toBe(usualAnswer.title)
  const { text } = await chat.answerTo('viewer', 'recap')
  expect(text).toMatch(/Power failed for main\. It ended .+, and lasted \d/)
  expect(text).toContain('operator aborted the automatic shutdown')
})
