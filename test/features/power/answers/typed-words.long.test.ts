import { expect, onTestFinished, test } from 'vitest'
import type { Message } from '../../../../src/core/message.ts'
import { startUps } from '../../../../src/simulator/ups/nut-server.ts'
import { TestInstallation, until } from '../../../fixtures/test-installation.ts'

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

  async function ask(who: string, line: string): Promise<Message> {
    const listAnswers = async () => (await chat.messages()).filter(({ id }) => id.startsWith('c-'))
    const earlierIds = (await listAnswers()).map(({ id }) => id)
    await chat.say(who, line)

    const findAnswer = async () =>
      (await listAnswers()).find(({ id, message }) => !earlierIds.includes(id) && message.state !== 'running')
    const { message } = await until(findAnswer, `the answer to ${line}`)
    return message
  }

  const usualAnswer = await ask('operator', 'abort')
  expect(usualAnswer.actions?.[0]?.line).toBe('job cancel')

  ups.change({ mains: 'off', runtimeSeconds: 550 })
  await chat.card(({ countdownEndsAt, incident }) => Boolean(countdownEndsAt && incident), 'the countdown')
  expect((await ask('viewer', 'status')).text).toMatch(/^Quorum shuts the cluster down in/)
  for (const line of ['abort, the generator is on', 'cancela el apagado que ya viene la luz', 'abort?']) {
    expect((await ask('operator', line)).actions?.[0]?.line).toMatch(/^cluster abort(?:ar)?$/)
  }
  expect((await ask('viewer', 'stop')).error?.code).toBe('not-allowed')
  expect((await ask('operator', 'ack')).incidentState).toBe('acknowledged')
  expect((await ask('operator', '¡no apagues!')).state).toBe('ok')
  expect((await ask('viewer', 'down')).text).toContain('The shutdown was aborted')
  expect((await ask('operator', 'abort')).title).toMatch(/already/)

  ups.change({ mains: 'on' })
  await chat.card(({ incidentState }) => incidentState === 'resolved', 'the end of the incident')
  expect((await ask('operator', 'abort')).title).toBe(usualAnswer.title)
  const { text } = await ask('viewer', 'recap')
  expect(text).toMatch(/Power failed for main\. It ended .+, and lasted \d/)
  expect(text).toContain('operator aborted the automatic shutdown')
})
